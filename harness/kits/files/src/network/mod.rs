//! Networks as edge lists: two node names per line.

mod edge_list;
mod edge_numbers;
mod layouts;
mod line;
mod node_columns;
mod options;
mod preamble;
mod separator;

use std::collections::{BTreeMap, BTreeSet};

pub use options::NetworkOptions;

use self::edge_list::Edge;
use self::line::integer;
use crate::layout::Tally;
use crate::obstacles::Obstacles;

/// An undirected network without loops or parallel edges.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Network {
    /// The node names: in numeric order if all are integers, otherwise in order of appearance.
    pub names: Vec<String>,
    /// The two indices into `names` of each edge.
    pub edges: Vec<(usize, usize)>,
    /// Notes for the user on how the file was read.
    pub remarks: Vec<String>,
}

impl Network {
    /// Reads an edge list without options.
    ///
    /// # Errors
    /// Every problem, with its line.
    pub fn read(text: &str) -> Result<Self, String> {
        Self::read_with(text, &NetworkOptions::default()).map_err(|error| error.to_string())
    }

    /// Reads an edge list.
    ///
    /// # Errors
    /// Every problem, with the options that resolve them.
    pub fn read_with(text: &str, options: &NetworkOptions) -> Result<Self, Obstacles> {
        let mut remarks = Vec::new();
        let (mut edges, weights) = edge_list::read(text, options, &mut remarks)?;

        let mut loops = Tally::default();
        for edge in edges.iter().filter(|edge| edge.is_loop()) {
            loops.add(edge.line);
        }
        edges.retain(|edge| !edge.is_loop());
        if edges.is_empty() {
            return Err("there is no edge between two different nodes"
                .to_owned()
                .into());
        }
        let (pairs, duplicates) = distinct_pairs(&edges, &mut remarks);
        let first_edge = edges[0].describe();
        if options.ignore_weights {
            remarks.push(format!("the first edge joins {first_edge}"));
        }

        // Each simplification needs its option.
        let mut obstacles = Obstacles::default();
        for (affected, is_allowed, verb, option) in [
            (
                weights.describe("weighted or annotated edge"),
                options.ignore_weights,
                "used only the nodes of",
                "weights=ignore",
            ),
            (
                loops.describe("self-loop"),
                options.drop_loops,
                "dropped",
                "loops=drop",
            ),
            (
                duplicates.describe("duplicate edge"),
                options.merge_duplicates,
                "merged",
                "duplicates=merge",
            ),
        ] {
            match affected {
                Some(edges) if is_allowed => remarks.push(format!("{verb} {edges}")),
                Some(edges) => obstacles.add(format!("found {edges}"), [option]),
                None => {}
            }
        }

        let mut network = Self::from_pairs(&edges, &pairs, remarks);
        let suggests_component = !obstacles.is_empty() && network.unreachable().is_some();
        if suggests_component && !options.largest_component {
            let problem = "the network is not connected".to_owned();
            obstacles.add(problem, ["components=largest"]);
        }
        if suggests_component || options.largest_component {
            network.keep_largest_component();
        }

        if obstacles.is_empty() {
            Ok(network)
        } else {
            Err(obstacles.with_note(network.describe(&first_edge)))
        }
    }

    /// Describes the network that the suggested options would give.
    fn describe(&self, first_edge: &str) -> String {
        let nodes = self.names.len();
        let edges = self.edges.len();
        let header = self
            .remarks
            .iter()
            .find(|remark| remark.contains(preamble::HEADER))
            .map(|remark| format!(" ({remark})"))
            .unwrap_or_default();
        format!(
            "The simple undirected network has {nodes} nodes and {edges} edges{header}. The first edge \
             joins {first_edge}."
        )
    }

    /// Returns the first node that no path joins to node 0.
    pub fn unreachable(&self) -> Option<usize> {
        self.components().iter().position(|first| *first != 0)
    }

    /// Returns the first node of each node's connected component.
    fn components(&self) -> Vec<usize> {
        fn root(parents: &mut [usize], mut node: usize) -> usize {
            while parents[node] != node {
                parents[node] = parents[parents[node]];
                node = parents[node];
            }
            node
        }

        let mut parents: Vec<usize> = (0..self.names.len()).collect();
        for (a, b) in &self.edges {
            let (a, b) = (root(&mut parents, *a), root(&mut parents, *b));
            parents[a.max(b)] = a.min(b);
        }
        (0..parents.len())
            .map(|node| root(&mut parents, node))
            .collect()
    }

    /// Keeps the component with the most nodes; the first one in a tie.
    fn keep_largest_component(&mut self) {
        let components = self.components();
        let mut sizes = vec![0; components.len()];
        for first in &components {
            sizes[*first] += 1;
        }
        let largest = (0..sizes.len()).rev().max_by_key(|first| sizes[*first]);

        let is_kept = |node: usize| Some(components[node]) == largest;
        let kept: Vec<usize> = (0..components.len())
            .filter(|node| is_kept(*node))
            .collect();
        let dropped = components.len() - kept.len();
        if dropped == 0 {
            return;
        }

        let index = |node: usize| kept.partition_point(|other| *other < node);
        let edges = self.edges.iter().filter(|(a, _)| is_kept(*a));
        self.edges = edges.map(|(a, b)| (index(*a), index(*b))).collect();
        crate::table::retain(&mut self.names, is_kept);
        let remark = format!("dropped {dropped} nodes outside the largest component");
        self.remarks.push(remark);
    }

    /// Numbers the nodes of the edges, and joins the given pairs.
    fn from_pairs(edges: &[Edge], pairs: &BTreeSet<(&str, &str)>, remarks: Vec<String>) -> Self {
        let mut seen = BTreeSet::new();
        let mut names: Vec<&str> = edges
            .iter()
            .flat_map(|edge| &edge.nodes)
            .map(String::as_str)
            .filter(|name| seen.insert(*name))
            .collect();
        if names.iter().all(|name| integer(name).is_some()) {
            names.sort_by_cached_key(|name| integer(name));
        }

        let indices: BTreeMap<&str, usize> = names.iter().copied().zip(0..).collect();
        Self {
            edges: pairs
                .iter()
                .map(|(a, b)| (indices[a], indices[b]))
                .collect(),
            names: names.into_iter().map(str::to_owned).collect(),
            remarks,
        }
    }
}

/// Returns the distinct pairs of joined nodes, and the edges that repeat one. A list that has every
/// edge in both directions has no duplicates.
fn distinct_pairs<'a>(
    edges: &'a [Edge],
    remarks: &mut Vec<String>,
) -> (BTreeSet<(&'a str, &'a str)>, Tally) {
    let mut directed = BTreeSet::new();
    let mut pairs = BTreeSet::new();
    let mut duplicates = Tally::default();
    for edge in edges {
        let [a, b] = edge.nodes.each_ref().map(String::as_str);
        directed.insert((a, b));
        if !pairs.insert((a.min(b), a.max(b))) {
            duplicates.add(edge.line);
        }
    }

    if directed.len() == 2 * pairs.len() {
        remarks.push("every edge is listed in both directions".to_owned());
        duplicates = Tally::default();
    }
    (pairs, duplicates)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> (usize, Vec<(usize, usize)>) {
        let network = Network::read(text).expect(text);
        (network.names.len(), network.edges)
    }

    #[test]
    fn edge_lists_are_read_or_refused_by_line() {
        assert_eq!(
            read("# a path\n10 2\n\n2 7  # middle\n"),
            (3, vec![(2, 0), (0, 1)])
        );
        assert_eq!(read("oslo rome\nrome bonn"), (3, vec![(2, 1), (0, 1)]));
        let message = |text| Network::read(text).expect_err("not a network");
        assert_eq!(message("1 2\n3\n"), "line 2: expected two nodes, found 1");
        assert!(message("1 2\n2 2").starts_with("found 1 self-loop (line 2)"));
        assert!(message("1 2\n2 3\n2 1").starts_with("found 1 duplicate edge (line 3)"));
        assert!(message("1 2\n2 3\n1 2").starts_with("found 1 duplicate edge (line 3)"));
        assert_eq!(message("# nothing\n"), "there are no edges");
    }

    #[test]
    fn other_tools_lists_give_the_same_network() {
        let clean = read("1 2\n2 3\n3 4\n4 1\n");
        for text in [
            "1, 2\n2, 3\n3, 4\n4, 1\n",
            "1;2\n2;3\n3;4\n4;1\n",
            "1\t2\r\n2\t3\r\n3\t4\r\n4\t1\r\n",
            "1 2 {}\n2 3 {}\n3 4 {}\n4 1 {}\n",
            "1 2 1.0\n2 3 1.0\n3 4 1.0\n4 1 1.0\n",
            "% sym unweighted\n% 4 4 4\n1 2\n2 3\n3 4\n4 1\n",
            "// made by hand\n1 2\n2 3\n3 4\n4 1\n",
            "4 4\n1 2\n2 3\n3 4\n4 1\n",
            "%%MatrixMarket matrix coordinate pattern symmetric\n4 4 4\n1 2\n2 3\n3 4\n4 1\n",
            "source,target\n1,2\n2,3\n3,4\n4,1\n",
            ",source,target\n0,1,2\n1,2,3\n2,3,4\n3,4,1\n",
            "1,2.0\n2,3.0\n3,4.0\n4,1.0\n",
            "1 2\n2 1\n2 3\n3 2\n3 4\n4 3\n4 1\n1 4\n",
            "\"1\" \"2\"\n\"2\" \"3\"\n\"3\" \"4\"\n\"4\" \"1\"\n",
        ] {
            assert_eq!(read(text), clean, "{text}");
        }
        // A name may contain a comma if spaces separate the names.
        assert_eq!(read("Li,A Wu,B\nWu,B Xu,C\n").0, 3);
    }

    #[test]
    fn a_line_that_may_be_an_edge_or_a_count_is_refused() {
        let path = "1 2\n2 3\n3 4\n4 5\n";
        let refused = Network::read(&["5 4\n", &path.replace("4 5", "1 5")].concat());
        assert!(
            refused.is_err_and(|problem| problem.starts_with("line 1: `5 4` could be an edge"))
        );
        assert_eq!(
            read(&["4 5\n", &path.replace("4 5", "1 5")].concat())
                .1
                .len(),
            5
        );
        // The list already has this edge, so the line holds the counts.
        assert_eq!(read(&["5 4\n", path].concat()).1.len(), 4);
        let weights = Network::read("1 2 0.5\n2 3 0.7\n").expect_err("weights");
        assert!(
            weights.starts_with("found 2 weighted or annotated edges (first on line 1)"),
            "{weights}"
        );
    }
}
