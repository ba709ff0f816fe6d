//! Edge lists follow the tables' rules, and options reduce them to simple networks.

use kit_files::axis;
use kit_files::network::{Network, NetworkOptions};

const PATH: [[&str; 2]; 3] = [
    ["Old Mill", "hub"],
    ["hub", "Town Hall"],
    ["Town Hall", "Site 2"],
];

/// Returns the edges by name, sorted.
fn edges(network: &Network) -> Vec<[&str; 2]> {
    let names = |(a, b): &(usize, usize)| [&*network.names[*a.min(b)], &*network.names[*a.max(b)]];
    let mut edges: Vec<[&str; 2]> = network.edges.iter().map(names).collect();
    edges.sort_unstable();
    edges
}

#[test]
fn separators_quotes_titles_and_comments_change_nothing() {
    let mut expected = PATH;
    expected.sort_unstable();
    for separator in [",", ", ", ";", "\t", "|", " "] {
        for quote in ["", "\""].into_iter().skip(usize::from(separator == " ")) {
            let line =
                |[a, b]: [&str; 2]| format!("{quote}{a}{quote}{separator}{quote}{b}{quote}\n");
            let (list, header) = (PATH.map(line).concat(), line(["Source", "Target"]));
            for above in [
                String::new(),
                header.clone(),
                format!("sep=,\n{header}"),
                format!("Lab network\n\n{header}"),
                "Links of the lab in 2021\n".to_owned(),
                "% a \"comment, too\n# x;y\n".to_owned(),
            ] {
                let text = above + &list.replacen('\n', " # first\n", 1);
                assert_eq!(
                    edges(&Network::read(&text).expect(&text)),
                    expected,
                    "{text}"
                );
            }
        }
    }
}

#[test]
fn a_space_in_a_name_is_no_separator() {
    let network = Network::read("Gate 1,north\nGate 2,north\n").expect("a star");
    assert_eq!(network.names, ["Gate 1", "north", "Gate 2"]);
    let either = Network::read("Li,A Wu,B\nLi,A Xu,C\n").expect_err("two readings");
    assert!(either.contains(":separator=spaces"), "{either}");
}

#[test]
fn the_node_columns_are_found_by_name() {
    for text in [
        "id,source,target\n7,a,b\n9,b,c\n",
        "kind,from,to\nroad,a,b\nroad,b,c\n",
        "\"from\" \"to\"\n\"1\" \"a\" \"b\"\n\"2\" \"b\" \"c\"\n",
        "\tsource\ttarget\n0\ta\tb\n1\tb\tc\n",
        "left,right,length\na,b,1\nb,c,1\n",
        "a b\t1\nb c\t1\n",
        "a b {'x': 1, 'y': 2}\nb c {'x': 1, 'y': 2}\n",
    ] {
        let network = Network::read(text).expect(text);
        assert_eq!(edges(&network), [["a", "b"], ["b", "c"]], "{text}");
    }
}

#[test]
fn one_message_gives_the_options_for_a_simple_network() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("a:b.txt").display().to_string();
    std::fs::write(&path, "8 9 1\n1 2 0.5\n2 2 1\n2 3 4\n2 1 7\n5 5 1\n").expect("a file");
    let refused = axis::network(&path).expect_err("four obstacles");
    let file = format!("{path}:weights=ignore:loops=drop:duplicates=merge:components=largest");
    assert!(refused.ends_with(&format!("file:{file}")), "{refused}");
    assert!(refused.contains("3 nodes and 2 edges"), "{refused}");
    let network = axis::network(&file).expect("the second try");
    assert_eq!(edges(&network), [["1", "2"], ["2", "3"]]);
    assert_eq!(axis::path_of(&file), path);
    assert!(NetworkOptions::parse("loops=keep").is_err_and(|why| why.contains("loops=drop")));
}

#[test]
fn other_formats_are_named() {
    for (text, name) in [
        (
            "<?xml version=\"1.0\"?>\n<graphml>\n<graph/>\n</graphml>\n",
            "GraphML",
        ),
        ("<gexf version=\"1.2\">\n</gexf>\n", "GEXF"),
        ("Creator \"me\"\ngraph\n[\n node [ id 0 ]\n]\n", "GML"),
        ("*Vertices 2\n1 \"a\"\n2 \"b\"\n*Edges\n1 2\n", "Pajek"),
        ("graph G {\n a -- b;\n}\n", "DOT"),
        ("c small\np edge 2 1\ne 1 2\n", "DIMACS"),
        ("{\n \"nodes\": []\n}\n", "JSON"),
        ("0 1 1\n1 0 0\n1 0 0\n", "adjacency matrix"),
        ("1 2 3 4\n2 3\n3 4 5\n", "adjacency list"),
    ] {
        let refused = Network::read(text).expect_err(name);
        assert!(refused.contains(name), "{refused}");
    }
}

#[test]
fn edge_numbers_are_not_nodes() {
    let read = |text: &str, options: &str| {
        let options = NetworkOptions::parse(options).expect("options");
        let network = Network::read_with(text, &options).map_err(|error| error.to_string())?;
        Ok::<_, String>((network.names.len(), network.edges.len()))
    };
    let numbers = "0,1,2\n1,1,3\n2,1,4\n3,2,3\n4,2,4\n5,3,4\n";
    for complete in [numbers, "1,p,q\n2,p,r\n3,p,s\n4,q,r\n5,q,s\n6,r,s\n"] {
        for header in ["LINK,A,B\n", "edge_id,left,right\n", "link,from,to\n"] {
            assert_eq!(
                read(&[header, complete].concat(), ""),
                Ok((4, 6)),
                "{header}"
            );
        }
        for header in ["", "road,A,B\n", "id,A,B\n"] {
            let text = [header, complete].concat();
            let refused = read(&text, "weights=ignore").expect_err("two readings");
            assert!(refused.contains(":row-numbers=yes"), "{refused}");
            assert_eq!(read(&text, "row-numbers=yes"), Ok((4, 6)), "{header}");
        }
    }
    let as_nodes = read(&["LINK,A,B\n", numbers].concat(), "row-numbers=no");
    assert!(as_nodes.is_err_and(|why| why.contains("the nodes are `LINK` and `A`")));
    let weighted_ring = "0 1 2\n1 2 3\n2 3 1\n3 4 2\n4 0 1\n";
    assert_eq!(read(weighted_ring, "weights=ignore"), Ok((5, 5)));
}

/// Returns the refusal of a text, which must offer no option.
fn refusal_without_options(text: &str, options: &str) -> String {
    let options = NetworkOptions::parse(options).expect("options");
    let obstacles = Network::read_with(text, &options).expect_err(text);
    assert!(obstacles.options().is_empty(), "{text}\n{obstacles}");
    obstacles.to_string()
}

#[test]
fn names_that_contain_the_separator_are_not_cut_apart() {
    for text in [
        "(0, 0) (1, 0) {}\n(0, 0) (0, 1) {}\n(0, 1) (1, 1) {}\n(1, 0) (1, 1) {}\n",
        "(0, 0),(1, 0)\n(0, 0),(0, 1)\n(0, 1),(1, 1)\n(1, 0),(1, 1)\n",
        "(0, 1)\n(1, 2)\n(2, 0)\n",
        "Ann Lee E1 {}\nAnn Lee E2 {}\nBob Ray E1 {}\n",
        "Ann Lee E1 {'a': 1, 'b': 2}\nAnn Lee E2 {'a': 1, 'b': 3}\n",
    ] {
        for options in ["", "weights=ignore"] {
            let refused = refusal_without_options(text, options);
            assert!(refused.contains("contain the separator"), "{refused}");
        }
    }
    for text in [
        "(0, 0)\t(1, 0)\n(1, 0)\t(1, 1)\n",
        "\"(0, 0)\",\"(1, 0)\"\n\"(1, 0)\",\"(1, 1)\"\n",
    ] {
        let network = Network::read(text).expect(text);
        assert_eq!(network.names, ["(0, 0)", "(1, 0)", "(1, 1)"]);
    }
}

#[test]
fn other_layouts_are_told_which_one_is_needed() {
    for text in [
        // Matrices: Laplacian, mixing, with self-loops, of incidence, and with labels.
        "1 -1 0 0\n-1 2 -1 0\n0 -1 2 -1\n0 0 -1 1\n",
        "0.5 0.5 0\n0.5 0.25 0.25\n0 0.25 0.75\n",
        "1 1 0 0\n1 1 1 0\n0 1 1 1\n0 0 1 1\n",
        "1 0 0\n1 1 0\n0 1 1\n0 0 1\n",
        ",a,b,c\na,1,1,0\nb,1,1,1\nc,0,1,1\n",
        "0,1,2,3\n0,1,0,1\n1,0,1,0\n0,1,0,1\n1,0,1,0\n",
        // Two rows of indices.
        "0 1 1 2 2 3\n1 0 2 1 3 2\n",
        ",0,1,2,3,4,5\n0,0,1,1,2,2,3\n1,1,0,2,1,3,2\n",
        // Adjacency lists: of a ring, of a tree, and with a line for each neighbour.
        "0 1 4\n1 0 2\n2 1 3\n3 2 4\n4 3 0\n",
        "0 1 2\n1 3 4\n2 5 6\n",
        "0 2\n1 {}\n2 {}\n1 1\n2 {}\n2 0\n",
        "# a\nb 1\nc 2\n# b\nc 1\n",
        // A date or a relation before a node.
        "2020-01-01,a,b\n2020-01-01,b,c\n2020-01-02,c,a\n",
        "140 1 2\n140 2 3\n160 3 1\n",
        "a pp b\na pp c\nb pd c\n",
        ",head,relation,tail\n0,a,likes,b\n1,a,knows,c\n2,b,likes,c\n",
        // Names with spaces.
        "Ann Lee E1\nAnn Lee E2\nBob Ray E1\n",
        "Boston Salem\nNew York Boston\nSalem Lynn\nSalem York\n",
    ] {
        let refused = refusal_without_options(text, "");
        assert!(refused.contains("an edge list"), "{refused}");
    }

    let bipartite = refusal_without_options("% bip unweighted\n1 1\n1 2\n2 1\n", "");
    assert!(bipartite.contains("bipartite"), "{bipartite}");
    let from_array = refusal_without_options("0,1\n0,2\n2,0\n1,2\n2,1\n", "");
    assert!(from_array.contains(":header=yes"), "{from_array}");
}

#[test]
fn data_after_the_nodes_get_an_option_and_the_first_edge_is_named() {
    for text in [
        "1 2 3\n1 3 1\n2 3 2\n3 4 1\n",
        "1 2 0.5\n1 3 1\n1 4 2\n",
        "1 2 {'weight': 3}\n1 3 {'weight': 1}\n",
        "% asym positive\n1 2 1 1082040961\n1 3 2 1082155839\n2 3 1 1082414391\n",
        "1,2,2020-01-01\n2,3,2020-01-02\n",
        "date,source,relation,target\n2020,1,likes,2\n2021,2,knows,3\n",
    ] {
        let obstacles = Network::read_with(text, &NetworkOptions::default()).expect_err(text);
        assert_eq!(obstacles.options(), ["weights=ignore"], "{text}");
        let message = obstacles.to_string();
        assert!(message.ends_with("joins `1` and `2`."), "{message}");
    }
}

/// A ring of five nodes with two chords.
const RING: &str = "1 2\n2 3\n3 4\n4 5\n5 1\n1 3\n2 4\n";
const REVERSED_RING: &str = "2 1\n3 2\n4 3\n5 4\n1 5\n3 1\n4 2\n";

#[test]
fn a_line_of_counts_is_no_edge_however_the_edges_are_listed() {
    let ring = Network::read(RING).expect("a ring");
    for (counts, more, options) in [
        ("5 7", REVERSED_RING, ""),
        ("5 14", REVERSED_RING, ""),
        ("5 5 7", REVERSED_RING, ""),
        ("5 14", "", ""),
        ("5 7", "2 1\n1 2\n", "duplicates=merge"),
        ("5 7", "3 3\n", "loops=drop"),
        ("5 8", "3 3\n2 1\n", "loops=drop:duplicates=merge"),
    ] {
        let text = format!("{counts}\n{RING}{more}");
        let options = NetworkOptions::parse(options).expect("known options");
        let network = Network::read_with(&text, &options).expect(&text);

        assert_eq!(edges(&network), edges(&ring), "{text}");
        let remark = "line 1 gives the numbers of nodes and edges";
        assert_eq!(network.remarks[0], remark, "{text}");
    }
}

#[test]
fn an_edge_that_equals_the_counts_is_not_skipped() {
    let mirrored_path = "4 3\n3 4\n1 2\n2 1\n2 3\n3 2\n";
    let network = Network::read(mirrored_path).expect("a path");
    assert_eq!(network.remarks, ["every edge is listed in both directions"]);

    let mirrored_star = "4 3\n1 2\n2 1\n1 3\n3 1\n1 4\n4 1\n";
    let refusal = Network::read(mirrored_star).expect_err("two readings");
    assert!(
        refusal.starts_with("line 1: `4 3` could be an edge"),
        "{refusal}"
    );
}
