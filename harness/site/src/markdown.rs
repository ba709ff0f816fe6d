//! Converts one page from Markdown to HTML.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use harness_core::Size;
use harness_core::markdown::{Tags, escape_dollars, inline, parser, rewrite};
use pulldown_cmark::{
    CodeBlockKind, CowStr, Event, HeadingLevel, LinkType, Tag, TagEnd, TextMergeStream, html,
};

use crate::html::{attribute, escaped, image, name, pieces, sanitise, strip_attributes};
use crate::links::{self, LinkTarget};
use crate::tables::Tables;
use crate::{Pictures, code, formula, marks, quotes};

/// A converted page.
#[derive(Debug, Default)]
pub(crate) struct Page {
    /// The text of its first heading.
    pub(crate) title: String,
    pub(crate) html: String,
    /// The repository files that it links to or embeds.
    pub(crate) links: BTreeSet<String>,
}

impl Page {
    /// Returns whether it needs the font for formulas.
    pub(crate) fn has_formula(&self) -> bool {
        self.html.contains("<math")
    }
}

/// Converts the text of the page at `path`.
pub(crate) fn convert(root: &Path, path: &str, text: &str, pictures: &Pictures) -> Page {
    let text = escape_dollars(text, Tags::Html);
    let events: Vec<Event<'_>> = TextMergeStream::new(parser(&text)).collect();
    let mut converter = Converter {
        root,
        path,
        pictures,
        page: Page::default(),
        anchors: BTreeMap::new(),
        open_links: Vec::new(),
        pending_html: String::new(),
        is_captioned: false,
        tables: Tables::default(),
        block: String::new(),
        language: None,
    };

    let mut out = Vec::with_capacity(events.len());
    for (index, event) in events.iter().enumerate() {
        converter.event(event.clone(), &events[index + 1..], &mut out);
    }
    out.push(raw(converter.pending_html));

    let mut page = converter.page;
    html::push_html(&mut page.html, out.into_iter());
    page
}

/// Converts one line of Markdown to HTML, without a paragraph element or links.
pub(crate) fn line(text: &str) -> String {
    let text = escape_dollars(&rewrite(text, inline), Tags::Html);
    let inner = parser(&text).filter_map(|event| match event {
        Event::Start(Tag::Paragraph | Tag::Link { .. } | Tag::Image { .. })
        | Event::End(TagEnd::Paragraph | TagEnd::Link | TagEnd::Image) => None,
        Event::Html(html) | Event::InlineHtml(html) => Some(raw(sanitise(&html))),
        Event::InlineMath(latex) | Event::DisplayMath(latex) => {
            Some(raw(formula::in_text(&latex, false)))
        }
        other => Some(other),
    });
    let mut line = String::new();
    html::push_html(&mut line, inner);
    line
}

struct Converter<'a> {
    root: &'a Path,
    path: &'a str,
    pictures: &'a Pictures,
    page: Page,
    /// The number of uses of each heading anchor.
    anchors: BTreeMap<String, usize>,
    /// For each open link, whether its target exists.
    open_links: Vec<bool>,
    /// The HTML that follows a figure and its caption.
    pending_html: String,
    /// Whether the paragraph of that figure has ended, so that the next one is its caption.
    is_captioned: bool,
    tables: Tables,
    /// The current block of HTML or code, which arrives line by line.
    block: String,
    /// The language of the current code block; `None` outside one.
    language: Option<String>,
}

impl Converter<'_> {
    /// Appends the conversion of an event to `out`. `rest` holds the events after it.
    fn event<'e>(&mut self, event: Event<'e>, rest: &[Event<'e>], out: &mut Vec<Event<'e>>) {
        let is_block = matches!(
            event,
            Event::Start(Tag::Heading { .. } | Tag::Table(_) | Tag::List(_) | Tag::HtmlBlock)
        );
        if is_block && !self.pending_html.is_empty() {
            self.is_captioned = false;
            out.push(raw(std::mem::take(&mut self.pending_html)));
        }

        let Some(event) = self.tables.event(event, rest, out) else {
            return;
        };

        match event {
            Event::Start(Tag::Heading { level, .. }) => {
                out.push(raw(self.open_heading(level, &text_until_end(rest))));
            }

            Event::Start(Tag::Link {
                link_type,
                dest_url,
                ..
            }) => {
                let scheme = if link_type == LinkType::Email {
                    "mailto:"
                } else {
                    ""
                };
                let href = self.resolve_link(&format!("{scheme}{dest_url}"));
                self.open_links.push(href.is_some());
                out.extend(href.map(|href| raw(format!("<a href=\"{}\">", escaped(&href)))));
            }
            Event::End(TagEnd::Link) => {
                let has_target = self.open_links.pop().unwrap_or_default();
                if has_target {
                    out.push(raw("</a>".to_owned()));
                }
            }

            Event::Start(Tag::Image { dest_url, .. }) => {
                let svg = self.figure(&dest_url, &text_until_end(rest));
                out.push(raw(svg));
            }
            Event::End(TagEnd::Image) => {}

            Event::Html(html) => self.block.push_str(&html),
            Event::End(TagEnd::HtmlBlock) => {
                let block = std::mem::take(&mut self.block);
                out.push(raw(self.html(&block)));
            }
            Event::InlineHtml(html) => out.push(raw(self.html(&html))),

            Event::Start(Tag::CodeBlock(kind)) => {
                self.language = Some(match kind {
                    CodeBlockKind::Fenced(language) => language.into_string(),
                    CodeBlockKind::Indented => String::new(),
                });
            }
            Event::Text(text) if self.language.is_some() => self.block.push_str(&text),
            Event::End(TagEnd::CodeBlock) => out.push(raw(self.close_code_block())),

            Event::Start(Tag::BlockQuote(kind)) => out.push(raw(quotes::opening(kind, rest))),
            // The name of a file beside the page becomes a link to it.
            Event::Code(ref name) if self.open_links.is_empty() && self.is_sibling_file(name) => {
                let href = self.resolve_link(name).unwrap_or_default();
                out.extend([
                    raw(format!("<a href=\"{}\">", escaped(&href))),
                    event,
                    raw("</a>".to_owned()),
                ]);
            }
            Event::End(TagEnd::Paragraph) if self.pending_html.is_empty() => out.push(event),
            Event::End(TagEnd::Paragraph) => {
                out.push(event);
                if self.is_captioned {
                    out.push(raw(std::mem::take(&mut self.pending_html)));
                }
                self.is_captioned = !self.is_captioned;
            }

            Event::Text(_) | Event::Code(_) | Event::InlineMath(_) if is_in_image(rest) => {}
            Event::InlineMath(latex) => out.push(raw(formula::in_text(&latex, false))),
            Event::DisplayMath(latex) => out.push(raw(formula::in_text(&latex, true))),
            Event::Text(text) => {
                for (words, sign) in marks::pieces(&text) {
                    out.push(Event::Text(formula::unbreakable(words).into()));
                    out.extend(sign.map(|sign| raw(marks::icon(sign))));
                }
            }
            _ => out.push(event),
        }
    }

    /// Returns the opening tag of a heading. The first heading is also the page's title.
    fn open_heading(&mut self, level: HeadingLevel, text: &str) -> String {
        if self.page.title.is_empty() {
            self.page.title = marks::strip_signs(text);
        }
        format!("<{level} id=\"{}\">", self.anchor(text))
    }

    /// Returns the HTML of the code or the formula that has just ended.
    fn close_code_block(&mut self) -> String {
        let text = std::mem::take(&mut self.block);
        let language = self.language.take().unwrap_or_default();
        if language == "math" {
            formula::typeset(&text)
        } else {
            code::block(&language, &text)
        }
    }

    /// Returns GitHub's anchor for a heading. It is in lower case, and the site's own ids never are.
    fn anchor(&mut self, heading: &str) -> String {
        let name: String = heading
            .to_lowercase()
            .replace(' ', "-")
            .chars()
            .filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_'))
            .collect();

        let uses = self.anchors.entry(name.clone()).or_default();
        *uses += 1;
        match *uses {
            1 => name,
            uses => format!("{name}-{}", uses - 1),
        }
    }

    /// Returns the site URL of a link's target; `None` if the site does not have it.
    fn resolve_link(&mut self, link: &str) -> Option<String> {
        match links::target(self.root, self.path, link) {
            LinkTarget::Verbatim => Some(link.to_owned()),
            LinkTarget::Missing => None,
            LinkTarget::File(path, anchor) => {
                let href = format!(
                    "{}{}{anchor}",
                    links::path_to_root(self.path),
                    links::html(&path)
                );
                self.page.links.insert(path);
                Some(href)
            }
        }
    }

    fn is_sibling_file(&self, name: &str) -> bool {
        let is_name = name.contains('.') && !name.contains(['/', '#']);
        is_name
            && matches!(
                links::target(self.root, self.path, name),
                LinkTarget::File(..)
            )
    }

    /// Converts the page's inline HTML, mapping its images to their site paths.
    fn html(&mut self, html: &str) -> String {
        let mut result = String::new();
        for (text, tag) in pieces(html) {
            result.push_str(text);
            if name(tag) == "img"
                && let Some(link) = attribute(tag, "src")
            {
                let alt = attribute(tag, "alt").unwrap_or_default();
                result.push_str(&self.figure(&link, &alt));
            } else {
                result.push_str(&strip_attributes(tag));
            }
        }
        result
    }

    /// Renders a figure. One that contains links is inlined, and one with data has them below it.
    fn figure(&mut self, link: &str, alt: &str) -> String {
        let LinkTarget::File(path, _) = links::target(self.root, self.path, link) else {
            return escaped(alt);
        };
        let svg = fs::read_to_string(self.root.join(&path)).unwrap_or_default();
        if svg.contains("<a href") && self.open_links.is_empty() {
            // Links inside an `<img>` do not work.
            let svg = svg.replacen("role=\"img\"", "role=\"group\"", 1);
            return links::rewrite_svg_links(&svg).replace('\n', "");
        }

        let stem = path.trim_end_matches(".svg");
        let up = links::path_to_root(self.path);
        let numbers = self.pictures.get(stem);
        if numbers.is_some() && self.open_links.is_empty() {
            self.pending_html.push_str(&self.explorer(&path));
        }

        let mut wide = numbers.map(|numbers| numbers.wide.clone());
        if wide.is_none()
            && let Ok(svg) = fs::read_to_string(self.root.join(links::wide(&path)))
        {
            self.page.links.insert(links::wide(&path));
            wide = Some(svg);
        }

        let image = image(&up, &path, &svg, wide.as_deref(), alt);
        self.page.links.insert(path);
        image
    }

    /// Returns the folded section in which the script shows a figure's numbers.
    fn explorer(&self, path: &str) -> String {
        let stem = path.trim_end_matches(".svg");
        let up = links::path_to_root(self.path);
        let own = if stem.contains("/quick/") {
            "quick"
        } else {
            "full"
        };

        let mut plots = String::new();
        for (size, stem) in std::iter::once((own, stem.to_owned())).chain(other_size(stem)) {
            if let Some(numbers) = self.pictures.get(&stem) {
                // No label may close the element.
                let json = numbers.json.replace('<', r"\u003c");
                plots.extend([
                    r#"<script type="application/json" data-size=""#,
                    size,
                    "\">",
                ]);
                plots.extend([&json, "</script>\n"]);
            }
        }
        format!(
            "<details class=\"numbers\">\n<summary>Explore the numbers</summary>\n{plots}\
             <p>Download: <a href=\"{up}{stem}.csv\" download>CSV</a>, \
             <a href=\"{up}{path}\" download>SVG</a></p>\n</details>\n"
        )
    }
}

/// Returns the name of the other size, and the same figure in its report.
fn other_size(stem: &str) -> Option<(&'static str, String)> {
    let (reports, rest) = stem.split_once('/')?;
    let (size, rest) = rest.split_once('/')?;
    let other = match size {
        "quick" => Size::Paper,
        "paper" => Size::Quick,
        _ => return None,
    };
    Some((other.word(), format!("{reports}/{other}/{rest}")))
}

pub(crate) fn raw<'e>(text: String) -> Event<'e> {
    Event::InlineHtml(CowStr::from(text))
}

/// Returns the text up to the end of the heading or image that was just opened.
fn text_until_end(events: &[Event<'_>]) -> String {
    events
        .iter()
        .take_while(|event| !matches!(event, Event::End(TagEnd::Heading(_) | TagEnd::Image)))
        .filter_map(|event| match event {
            Event::Text(text) | Event::Code(text) => Some(text.as_ref()),
            Event::InlineMath(latex) => Some(latex.trim_matches('`')),
            _ => None,
        })
        .collect()
}

/// Returns whether the text before these events is an image's alternative text.
fn is_in_image(rest: &[Event<'_>]) -> bool {
    let next_tag = rest
        .iter()
        .find(|event| matches!(event, Event::Start(_) | Event::End(_)));
    matches!(next_tag, Some(Event::End(TagEnd::Image)))
}

#[cfg(test)]
mod tests {
    use harness_report::Numbers;

    use super::*;

    const SVG: &str = "<svg width=\"480\" height=\"100\" viewBox=\"0 0 480 100\" role=\"img\">";

    /// Converts a page at `a/page.md`, beside `README.md`, `data.csv`, `plain.svg` and `linked.svg`.
    fn converted(text: &str) -> Page {
        let root = tempfile::tempdir().expect("a folder");
        let folder = root.path().join("a");
        fs::create_dir(&folder).expect("a folder");
        for name in ["README.md", "data.csv"] {
            fs::write(folder.join(name), "").expect("a file");
        }
        let linked = format!("{SVG}<a href=\"b.md\"><text>b</text></a></svg>");
        fs::write(folder.join("linked.svg"), linked).expect("a file");
        fs::write(folder.join("plain.svg"), format!("{SVG}</svg>")).expect("a file");
        let numbers = Numbers {
            json: r#"{"title":"</script>"}"#.into(),
            csv: Vec::new(),
            wide: "<svg width=\"900\" height=\"90\">".into(),
        };
        let pictures = Pictures::from([("a/plain".to_owned(), numbers)]);
        convert(root.path(), "a/page.md", text, &pictures)
    }

    #[test]
    fn links_lead_to_pages_of_the_site() {
        let page = converted("[up](README.md#x) [gone](gone.md) [out](https://a.org) `data.csv`");
        let expected = "<p><a href=\"../a/index.html#x\">up</a> gone \
            <a href=\"https://a.org\">out</a> \
            <a href=\"../a/data.csv\"><code>data.csv</code></a></p>\n";
        assert_eq!(page.html, expected);
        let links: Vec<&str> = page.links.iter().map(String::as_str).collect();
        assert_eq!(links, ["a/README.md", "a/data.csv"]);
    }

    #[test]
    fn headings_have_the_names_that_links_expect() {
        let page = converted("# Size `paper`: 1 %\n\n## Twice\n\n## Twice");
        assert_eq!(page.title, "Size paper: 1 %");
        for name in ["size-paper-1-", "twice", "twice-1"] {
            assert!(page.html.contains(&format!(" id=\"{name}\">")), "{name}");
        }
    }

    #[test]
    fn no_heading_can_take_an_id_of_the_site() {
        let sources = [
            include_str!("../templates/page.html.j2"),
            include_str!("../templates/papers.html.j2"),
            include_str!("../templates/claims.html.j2"),
            include_str!("../assets/site.js"),
        ];
        let ids = sources.iter().flat_map(|text| text.split(" id=\"").skip(1));
        let ids: Vec<&str> = ids
            .filter_map(|rest| rest.split(['"', '$']).next())
            .collect();

        assert!(ids.contains(&"mainContent"));
        for id in ids {
            let page = converted(&format!("# {id}")).html;
            assert!(!page.contains(&format!(" id=\"{id}\"")), "{page}");
        }
    }

    #[test]
    fn tables_of_sentences_can_be_broken_up() {
        let long = "a sentence that is far too long for a column on a phone";
        let page = converted(&format!(
            "| | Claim | Asked |\n|-|-|-|\n| x | {long} | 1 |\n"
        ))
        .html;
        assert!(page.contains("class=\"wide stacked\""), "{page}");
        let row = format!(
            "<tr><td>x</td><td data-label=\"Claim\">{long}</td><td data-label=\"Asked\">1</td></tr>"
        );
        assert!(page.contains(&row), "{page}");
        let numbers = format!("{}|\n{}|\n{0}|\n", "| 0.123 ".repeat(8), "|-".repeat(8));
        assert!(converted(&numbers).html.contains("stacked"));
        let page = converted("| a | b |\n|-|-|\n| 1 | 2 |\n").html;
        assert!(
            page.contains("class=\"wide\"") && !page.contains("data-label"),
            "{page}"
        );
    }

    #[test]
    fn pictures_have_their_numbers_below_and_links_work_inside() {
        let image = "<p><picture><source media=\"(min-width: 60rem)\" \
            srcset=\"../a/plain-wide.svg\" width=\"900\" height=\"90\">\
            <img src=\"../a/plain.svg\" alt=\"Words\" width=\"480\" height=\"100\"></picture></p>";
        for text in [
            "![Words](plain.svg)",
            "<picture><source srcset=\"x.svg\"><img src=\"plain.svg\" alt=\"Words\"></picture>",
        ] {
            let page = converted(text).html;
            assert!(page.starts_with(image), "{page}");
        }
        let page = converted("![Words](plain.svg)").html;
        assert!(page.contains(r#">{"title":"\u003c/script>"}</script>"#));
        let page = converted("![Words](linked.svg)").html;
        assert!(page.contains("role=\"group\"") && page.contains("<a href=\"b.html\">"));
        let page = converted("[![Words](linked.svg)](README.md)").html;
        assert!(page.contains("<a href=\"../a/index.html\"><img "));
    }

    #[test]
    fn formulas_in_running_text_are_typeset_as_on_github() {
        for text in [
            r"$\theta^T x$",
            "$`a^*`$",
            "$$a^2$$",
            "| $a^2$ |\n|-|",
            r"$\mathop{\mathrm{tr}}\nolimits^2$",
        ] {
            let page = converted(text);
            assert!(
                page.has_formula() && page.html.contains("<msup>"),
                "{}",
                page.html
            );
            assert!(!page.html.contains(['$', '`', '\\']), "{}", page.html);
        }
        assert!(line("$a^2$").contains("<msup>"));
        assert!(line("a\n```math\nb^2\n```").contains("<msup>"));

        for text in ["$5, not $10", "$5-$10", "$HOME/$USER"] {
            assert_eq!(converted(text).html, format!("<p>{text}</p>\n"));
        }
        assert_eq!(
            converted(r"$\nothing<b$").html,
            "<p><code>\\nothing&lt;b</code></p>\n"
        );
        assert!(
            !converted(r"$\operatorname{<script>}$")
                .html
                .contains("<script")
        );
    }

    #[test]
    fn addresses_in_angle_brackets_are_links() {
        let page = converted("<https://a.org> <a@b.org>").html;
        assert!(
            page.contains("href=\"https://a.org\"") && page.contains("href=\"mailto:a@b.org\""),
            "{page}"
        );
    }

    #[test]
    fn answers_and_alerts_stand_out() {
        let page = converted("> ❌ **No.**\n\n> [!IMPORTANT]\n> Read this.\n\n> Plain.").html;
        for opening in [" class=\"answer no\">", " class=\"alert\">", ">"] {
            let count = page.matches(&format!("<blockquote{opening}")).count();
            assert_eq!(count, 1, "{page}");
        }
        assert!(!page.contains("[!"), "{page}");
    }

    #[test]
    fn signs_are_drawn_formulas_typeset_and_scripts_left_out() {
        let page = converted("# ✅ C1\n\n<script>x()</script>\n\n```math\na^2\n```\n");
        assert_eq!(page.title, "C1");
        assert!(
            page.html.contains("<title>reproduced</title>"),
            "{}",
            page.html
        );
        assert!(
            page.html.contains("<msup>") && page.has_formula(),
            "{}",
            page.html
        );
        assert!(!page.html.contains("<script"), "{}", page.html);
    }
}
