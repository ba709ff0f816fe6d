//! Assertions that every figure must satisfy.

/// Asserts that tags nest and that every `<` and `&` in text is escaped.
pub fn assert_well_formed(svg: &str) {
    let mut open: Vec<&str> = Vec::new();
    let mut rest = svg;
    while let Some(start) = rest.find('<') {
        let text = &rest[..start];
        assert!(!text.contains('>'), "stray `>` before {}", &rest[start..]);
        let end = start + rest[start..].find('>').expect("a tag closes");
        let tag = &rest[start + 1..end];
        assert!(!tag.contains('<'), "stray `<` in {tag}");
        assert_eq!(tag.matches('"').count() % 2, 0, "quotes in {tag}");
        let name = tag.trim_matches('/').split(' ').next().expect("a name");
        if tag.starts_with('/') {
            assert_eq!(open.pop(), Some(name));
        } else if !tag.ends_with('/') {
            open.push(name);
        }
        rest = &rest[end + 1..];
    }
    assert!(open.is_empty(), "not closed: {open:?}");
    for (index, _) in svg.match_indices('&') {
        let entity = svg[index..].split(';').next().unwrap_or_default();
        assert!(
            ["&amp", "&lt", "&gt", "&quot"].contains(&entity),
            "bare `&`: {entity}"
        );
    }
}

/// The maximum width and minimum font size that give eleven-pixel text on a phone page of 356 pixels.
const WIDEST: f64 = 480.0;
const LEAST: f64 = 15.0;

/// A line of text: left, right and baseline.
#[derive(Debug)]
struct Line {
    left: f64,
    right: f64,
    baseline: f64,
    #[expect(dead_code, reason = "shown where two lines collide")]
    words: String,
}

fn attribute(tag: &str, name: &str) -> Option<f64> {
    let (_, rest) = tag.split_once(&format!(" {name}=\""))?;
    rest.split('"').next()?.parse().ok()
}

fn texts(svg: &str) -> Vec<Line> {
    let texts = svg.split("<text ").skip(1);
    texts
        .map(|rest| {
            let (tag, rest) = rest.split_once('>').expect("a tag closes");
            let tag = format!(" {tag}");
            let inside = rest.split("</text>").next().unwrap_or_default();
            let words: String = inside
                .split('<')
                .map(|piece| piece.split_once('>').map_or(piece, |(_, words)| words))
                .collect();
            let words = words
                .replace("&lt;", "<")
                .replace("&gt;", ">")
                .replace("&quot;", "\"")
                .replace("&amp;", "&");
            // A little less than half the font size is the usual width of a letter.
            let width = words.chars().count() as f64 * LEAST * 0.44;
            let x = attribute(&tag, "x").expect("a coordinate");
            let left = if tag.contains("\"middle\"") {
                x - width / 2.0
            } else if tag.contains("\"end\"") {
                x - width
            } else {
                x
            };
            Line {
                left,
                right: left + width,
                baseline: attribute(&tag, "y").expect("a coordinate"),
                words,
            }
        })
        .collect()
}

/// Asserts that nothing that is drawn lies outside the drawing, where it would be cut off.
pub fn assert_inside(svg: &str) {
    let first = svg.lines().next().unwrap_or_default();
    let size = ["width", "height"].map(|name| attribute(first, name).expect("a size"));
    for path in svg.split("<path ").skip(1) {
        let (_, data) = path.split_once(" d=\"").expect("path data");
        let data = data.split('"').next().unwrap_or_default();
        // Arcs are markers, given relative to where they begin.
        let points = data.split(['M', 'L']).filter(|point| !point.is_empty());
        for point in points {
            let point = point.split(['a', 'Z']).next().unwrap_or_default();
            let position: Vec<f64> = point
                .split(' ')
                .map(|n| n.parse().expect("a number"))
                .collect();
            let inside = position
                .iter()
                .zip(size)
                .all(|(at, size)| (0.0..=size).contains(at));
            assert!(
                inside && position.len() == 2,
                "{point} lies outside of {size:?}"
            );
        }
    }
}

/// Asserts that a figure is legible on a phone: its text is large enough, inside the figure and does not overlap.
pub fn assert_legible(svg: &str) {
    assert_clear(svg);
    let first = svg.lines().next().unwrap_or_default();
    let width = attribute(first, "width").expect("a width");
    assert!(width <= WIDEST, "{width} wide");
}

/// The same for a drawing that only a large screen shows.
pub fn assert_clear(svg: &str) {
    assert_well_formed(svg);
    assert_inside(svg);
    let first = svg.lines().next().unwrap_or_default();
    let width = attribute(first, "width").expect("a width");
    assert!(attribute(first, "font-size").is_some_and(|size| size >= LEAST));
    let texts = texts(svg);
    for (index, text) in texts.iter().enumerate() {
        assert!(
            text.left > -4.0 && text.right < width + 4.0,
            "cut off: {text:?}"
        );
        for other in &texts[index + 1..] {
            let apart = (text.baseline - other.baseline).abs() >= 0.7 * LEAST
                || text.right <= other.left
                || other.right <= text.left;
            assert!(apart, "on top of each other: {text:?} and {other:?}");
        }
    }
}
