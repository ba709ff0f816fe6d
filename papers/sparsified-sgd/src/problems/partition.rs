//! Partitions of the rows across the nodes.

use kit_tables::shuffled;
use rand_chacha::ChaCha8Rng;

/// Partitions rows across nodes at random.
pub fn partition_randomly(rows: usize, nodes: usize, rng: &mut ChaCha8Rng) -> Vec<Vec<u32>> {
    cut(&shuffled(rows, rng), nodes)
}

/// Partitions rows across nodes in order of their labels, using a stable sort.
pub fn partition_by_label(labels: &[f64], nodes: usize) -> Vec<Vec<u32>> {
    let mut order: Vec<u32> = (0..labels.len() as u32).collect();
    order.sort_by(|a, b| labels[*a as usize].total_cmp(&labels[*b as usize]));
    cut(&order, nodes)
}

/// Splits `order` into consecutive partitions. The first (rows mod nodes) have one extra row.
pub fn cut(order: &[u32], nodes: usize) -> Vec<Vec<u32>> {
    let size = order.len() / nodes;
    let remainder = order.len() % nodes;

    let mut partitions = Vec::with_capacity(nodes);
    let mut rest = order;
    for node in 0..nodes {
        let (partition, tail) = rest.split_at(size + usize::from(node < remainder));
        partitions.push(partition.to_vec());
        rest = tail;
    }
    partitions
}
