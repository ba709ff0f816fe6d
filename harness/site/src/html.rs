//! HTML escaping and sanitising. All text from pages and manifests passes through [`escaped`], [`sanitise`] or an
//! auto-escaping template.

use crate::links;

/// The tags allowed in Markdown pages. Their attributes are removed.
const ALLOWED_TAGS: [&str; 8] = [
    "br", "details", "summary", "kbd", "sub", "sup", "strong", "em",
];

/// Escapes text for HTML content or an attribute.
pub(crate) fn escaped(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('"', "&quot;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
}

/// Sanitises inline HTML as code hosts do: keeps comments and allowed tags, and drops all other tags.
pub(crate) fn sanitise(html: &str) -> String {
    let pieces = pieces(html)
        .into_iter()
        .flat_map(|(text, tag)| [text.to_owned(), strip_attributes(tag)]);
    pieces.collect()
}

/// Splits HTML at its tags and comments into pairs of text and the following tag.
pub(crate) fn pieces(html: &str) -> Vec<(&str, &str)> {
    let mut pieces = Vec::new();
    let mut rest = html;
    while let Some(start) = rest.find('<') {
        let (text, after) = rest.split_at(start);
        let end = if after.starts_with("<!--")
            && let Some(end) = after.find("-->")
        {
            end + "-->".len()
        } else {
            after.find('>').map_or(after.len(), |end| end + 1)
        };
        let (tag, after) = after.split_at(end);
        pieces.push((text, tag));
        rest = after;
    }
    pieces.push((rest, ""));
    pieces
}

/// Returns a comment, or an allowed tag without its attributes; empty for any other tag.
pub(crate) fn strip_attributes(tag: &str) -> String {
    let name = name(tag);
    if tag.starts_with("<!--") && tag.ends_with("-->") {
        tag.to_owned()
    } else if ALLOWED_TAGS.contains(&name) && tag.ends_with('>') {
        let slash = if tag.starts_with("</") { "/" } else { "" };
        format!("<{slash}{name}>")
    } else {
        String::new()
    }
}

/// Returns the name of a tag: `img` for `<img src="…">`.
pub(crate) fn name(tag: &str) -> &str {
    let inner = tag.trim_start_matches(['<', '/']);
    let end = inner.find(|c: char| !c.is_ascii_alphanumeric());
    &inner[..end.unwrap_or(inner.len())]
}

/// Returns the unescaped value of an attribute in a tag.
pub(crate) fn attribute(tag: &str, name: &str) -> Option<String> {
    let (_, rest) = tag.split_once(&format!(" {name}=\""))?;
    let value = rest.split('"').next()?;
    Some(
        value
            .replace("&lt;", "<")
            .replace("&gt;", ">")
            .replace("&quot;", "\"")
            .replace("&amp;", "&"),
    )
}

/// Returns whether a URL is safe in a link, meaning that a browser opens it instead of executing it.
pub(crate) fn is_safe_url(link: &str) -> bool {
    let allowed = ["#", "https://", "http://", "mailto:"];
    allowed.iter().any(|begin| link.starts_with(begin))
}

/// Returns an SVG's width and height as attributes, which prevent a layout shift when it loads.
pub(crate) fn dimensions(svg: &str) -> String {
    let first = svg.lines().next().unwrap_or_default();
    let sides = ["width", "height"].into_iter().filter_map(|side| {
        let length = attribute(first, side)?;
        Some(format!(" {side}=\"{}\"", escaped(&length)))
    });
    sides.collect()
}

/// Returns the image element for a figure at this site path, with its wide version for large screens if there is
/// one.
pub(crate) fn image(up: &str, path: &str, svg: &str, wide: Option<&str>, alt: &str) -> String {
    let url = escaped(&format!("{up}{path}"));
    let alt = escaped(alt);
    let size = dimensions(svg);
    let image = format!("<img src=\"{url}\" alt=\"{alt}\"{size}>");
    let Some(wide) = wide else {
        return image;
    };

    let url = escaped(&format!("{up}{}", links::wide(path)));
    let size = dimensions(wide);
    format!(
        "<picture><source media=\"(min-width: 60rem)\" srcset=\"{url}\"{size}>{image}</picture>"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_harmless_tags_stay() {
        let text = "<details open onclick=\"x()\"><summary>a</summary></details><!-- b --><br>";
        let kept = "<details><summary>a</summary></details><!-- b --><br>";
        assert_eq!(sanitise(text), kept);
        for tag in [
            "<script>",
            "<img src=x onerror=alert(1)>",
            "<svg/onload=x>",
            "<iframe src=x>",
            "<a href=\"javascript:x\">",
        ] {
            assert_eq!(sanitise(&format!("a{tag}b")), "ab", "{tag}");
        }
    }

    #[test]
    fn script_urls_are_rejected() {
        assert!(is_safe_url("https://a.org") && is_safe_url("#b"));
        assert!(!is_safe_url("javascript://a.org/%0ax()") && !is_safe_url("data:text/html,x"));
    }

    #[test]
    fn attributes_round_trip() {
        let text = "a \"b\" <c> & d";
        let tag = format!("<img alt=\"{}\">", escaped(text));
        assert_eq!(attribute(&tag, "alt").as_deref(), Some(text));
    }
}
