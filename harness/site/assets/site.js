// Search and filters for papers, claims and figures, and interactive charts of each figure's data.
"use strict";

// ---- The papers, the list of all claims and the page of all figures

/** Splits text into normalised words. This and the next two functions mirror harness/report/src/search.rs. */
function words(text, replacements) {
  const normalised = replacements.reduce((text, [from, to]) => text.replaceAll(from, to), text.toLowerCase());
  return normalised.split(/[^\p{Alphabetic}\p{N}-]/u).map(word => word.replace(/^-+|-+$/g, "")).filter(Boolean);
}

/** Indexes words, and a hyphenated one both split and joined. */
const terms = words => words.map(word => ` ${word.replaceAll("-", " ")} ${word.replaceAll("-", "")}`).join("");

class Query {
  constructor(text, replacements) {
    this.replacements = replacements;
    this.isBlank = text.trim() === "";
    this.stems = words(text, replacements).map(word => word.length > 4 ? word.replace(/(?<!s)s$/, "") : word);
  }

  static has(terms, stem) {
    return [" ", ""].some(hyphen => terms.includes(` ${stem.replaceAll("-", hyphen)}`));
  }

  /** Tests indexed terms. A blank query matches everything, and one of only punctuation matches nothing. */
  matches(terms) {
    return this.isBlank || this.stems.length > 0 && this.stems.every(stem => Query.has(terms, stem));
  }

  /** Returns the stems of the query that a text contains. */
  stemsIn(text) {
    const indexed = terms(words(text, this.replacements));
    return this.stems.filter(stem => Query.has(indexed, stem));
  }
}

/** Calls `show` with a form's values and its query, now and after each change. The URL keeps the values. */
function watch(form, show) {
  const replacements = form.dataset.replacements.split(" ").map(rule => rule.split("="));
  const update = () => {
    const asked = Object.fromEntries(new FormData(form));
    show(asked, new Query(asked.text, replacements));
    const query = new URLSearchParams(Object.entries(asked).filter(([, value]) => value));
    history.replaceState(null, "", `${location.pathname}?${query}${location.hash}`);
  };

  for (const [name, value] of new URLSearchParams(location.search)) {
    const field = form.elements.namedItem(name);
    if (field?.type === "checkbox") field.checked = true;
    else if (field) field.value = value;
  }
  form.addEventListener("input", update);
  form.addEventListener("reset", () => setTimeout(update));
  form.addEventListener("submit", event => event.preventDefault());
  form.hidden = false;
  update();
}

/** Highlights the words of an element that match a query. */
function highlight(element, query) {
  for (const node of [...element.childNodes]) {
    if (node instanceof HTMLElement) highlight(node, query);
    if (!(node instanceof Text) || query.stemsIn(node.data).length === 0) continue;
    node.replaceWith(...node.data.split(/([\p{Alphabetic}\p{N}–-]+)/u).map(word =>
      query.stemsIn(word).length ? Object.assign(document.createElement("mark"), { textContent: word }) : word));
  }
}

/** Returns a copy of a card that shows every word of the query, by adding the passages that have the missing ones. */
function explained(card, query) {
  const copy = card.cloneNode(true);
  const passages = copy.querySelector("template");
  passages.remove();
  const shown = new Set(query.stemsIn(copy.textContent));
  for (const passage of [...passages.content.children]) {
    if (query.stems.every(stem => shown.has(stem))) break;
    const added = query.stemsIn(passage.textContent).filter(stem => !shown.has(stem));
    if (added.length) copy.append(passage);
    for (const stem of added) shown.add(stem);
  }
  highlight(copy, query);
  return copy;
}

/** Searches the start page's papers, and ranks them like `search` in harness/report/src/search.rs. */
function searchPapers(form) {
  const cards = [...document.querySelectorAll(".topic li")];
  const results = document.querySelector(".found");
  const [count, link] = form.querySelector(".count").children;

  watch(form, ({ text }, query) => {
    const matching = claims => claims.split("|").filter(terms => terms && query.matches(terms)).length;
    const ranked = cards.map(card => ({
      card,
      isNamed: query.matches(card.dataset.names),
      isSummarised: query.matches(card.dataset.terms),
      claims: matching(card.dataset.claims),
    }));
    ranked.sort((a, b) => b.isNamed - a.isNamed || b.isSummarised - a.isSummarised || b.claims - a.claims);
    const found = ranked.filter(paper => paper.isSummarised || paper.claims);
    const claims = found.reduce((sum, paper) => sum + paper.claims, matching(form.dataset.otherClaims));

    const isSearch = !query.isBlank;
    document.body.classList.toggle("searched", isSearch);
    results.hidden = !isSearch;
    results.firstChild.replaceChildren(...(isSearch ? found : []).map(paper => explained(paper.card, query)));
    count.textContent = `${found.length} of ${cards.length} papers.`;
    link.hidden = claims === 0;
    link.textContent = `List ${claims} ${isSearch ? "matching " : ""}${claims === 1 ? "claim" : "claims"}`;
    link.search = new URLSearchParams(isSearch ? { text } : {});
  });
  // Showing the form has moved the page.
  document.getElementById(location.hash.slice(1))?.scrollIntoView();
}

/** Filters and sorts the list of claims. Every match is shown, so the URL holds the whole state of the page. */
function filterClaims(form, list) {
  const rows = [...list.children];

  const fits = (row, asked, query) => {
    const verdicts = [...row.querySelectorAll("[data-verdict]")].map(verdict => verdict.dataset);
    return query.matches(row.dataset.terms)
      && (!asked.paper || row.dataset.paper === asked.paper)
      && (!asked.kind || row.dataset.kind === asked.kind)
      && (!asked.basis || row.dataset.basis.split(" ").includes(asked.basis))
      && (!asked.differs || "differs" in row.dataset)
      && verdicts.some(own => (asked.size ? own.size === asked.size : !("deferred" in own))
        && (!asked.verdict || own.verdict === asked.verdict)
        && (!asked.fragile || "fragile" in own));
  };

  watch(form, (asked, query) => {
    // The sort is stable, so failed claims stay first within a paper or a kind.
    const sortKey = row => asked.order ? row.dataset[asked.order] : "";
    const sorted = [...rows].sort((a, b) => (sortKey(a) > sortKey(b)) - (sortKey(a) < sortKey(b)));
    if (sorted.some((row, index) => row !== list.children[index])) list.append(...sorted);
    for (const row of rows) row.hidden = !fits(row, asked, query);
    for (const verdict of list.querySelectorAll("[data-verdict]")) {
      verdict.hidden = Boolean(asked.size) && verdict.dataset.size !== asked.size;
    }
    form.querySelector(".count").textContent = `${rows.filter(row => !row.hidden).length} of ${rows.length} claims.`;
  });
}

/** Filters the page of repeated figures. Each has a heading of level 3, below the heading of its result. */
function filterFigures(form) {
  const [introduction, figures] = [[], []];
  let result;
  for (let element = form.nextElementSibling; element; element = element.nextElementSibling) {
    if (element.localName === "h2") result = element;
    else if (element.localName === "h3") figures.push({ result, elements: [element] });
    else if (!result) introduction.push(element);
    else if (figures.at(-1)?.result === result) figures.at(-1).elements.push(element);
  }
  for (const figure of figures) {
    const texts = [figure.result, ...figure.elements].filter(element => element.matches("h2, h3, p"));
    figure.text = texts.map(element => element.textContent).join(" ");
  }

  watch(form, (_, query) => {
    const found = figures.filter(({ text }) => query.matches(terms(words(text, query.replacements))));
    // On a phone, the introduction would push the matches off the screen.
    for (const element of introduction) element.hidden = !query.isBlank;
    for (const figure of figures) {
      for (const element of figure.elements) element.hidden = !found.includes(figure);
      figure.result.hidden = !found.some(other => other.result === figure.result);
    }
    form.querySelector(".count").textContent = `${found.length} of ${figures.length} figures.`;
  });
  // Showing the form has moved the page.
  document.getElementById(location.hash.slice(1))?.scrollIntoView();
}

// ---- Interactive charts

/** The colours, markers and dashes of the static figures. The site's builder inserts them. */
const LOOKS = CHART_LOOKS;
const FONT_FAMILY = "Helvetica,Arial,sans-serif";
const FONT_SIZE = 14;
const LINE_HEIGHT = 16;
const LABEL_GAP = 10;
const PUBLISHED = "published";
/** The name of a figure's only series, beside published points. */
const OURS = "ours";
const marker = look => LOOKS.markers[(look ?? 0) % LOOKS.markers.length];
const escaped = text => text.replace(/[&<>"]/g, sign => `&#${sign.charCodeAt(0)};`);

/** Returns a path of a kind of mark, in the colour of a style. Dashed lines take a shade of it. `at` moves the path. */
function path(kind, look, d, at) {
  const [letter, colours] = /^(law|theirs)/.test(kind) ? ["d", LOOKS.shades] : ["c", LOOKS.colours];
  const index = look % colours.length;
  const paint = look === null ? LOOKS.marks[kind] : LOOKS.marks[kind].replace(LOOKS.ink, colours[index]);
  return `<path class="${kind}${look === null ? "" : ` ${letter}${index}`}"${paint}${at ? ` transform="translate(${at})"` : ""} d="${d}"/>`;
}

/** Returns the kind of mark of a series' line, or of an overlay's. */
function lineKind({ emphasised, dashed }, series, overlay) {
  if (overlay !== null) return `law k${overlay % LOOKS.dashes}`;
  if (emphasised) return emphasised.includes(series) ? "line emphasised" : "line muted";
  return dashed?.includes(series) ? "line dashed" : "line";
}

const hasPublished = plot => plot.panels.some(panel => panel.published);
const isDense = curve => curve.points.length > LOOKS.maxPublishedMarkers;
const needsExponent = value => value !== 0 && (Math.abs(value) < 0.99e-4 || Math.abs(value) >= 1e6);

/** Formats a number with at most this many significant digits, as 0.002 or as 2×10⁻³. */
function formatted(value, digits, isScientific) {
  const rounded = Number(value.toPrecision(digits));
  if (!isScientific || rounded === 0) return String(rounded).replace("-", "−");
  const [mantissa, exponent] = rounded.toExponential().replace("+", "").split("e");
  const superscript = [...exponent].map(sign => "⁰¹²³⁴⁵⁶⁷⁸⁹"[sign] ?? "⁻").join("");
  return `${mantissa === "1" ? "" : `${mantissa.replace("-", "−")}×`}10${superscript}`;
}

const short = value => formatted(value, 4, needsExponent(value));

/** Returns the function that labels these ticks, which all get the same notation. */
const tickLabel = values => value => formatted(value, 12, values.some(needsExponent));

/** Returns at least two round tick values between two axis limits. */
function ticks([low, high], log) {
  const decades = Math.log10(high) - Math.log10(low);
  if (log && decades > 0.75) {
    const factors = decades < 2 ? [1, 2, 5] : [1];
    const step = Math.max(1, Math.round(decades / 6));
    const first = Math.floor(Math.log10(low) / step) * step;
    return Array.from({ length: Math.ceil(decades / step) + 2 }, (_, index) => 10 ** (first + index * step))
      .flatMap(power => factors.map(factor => factor * power))
      .filter(value => value >= low && value <= high);
  }
  const rough = (high - low) / 5;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = power * [1, 2, 5, 10].find(factor => factor * power >= rough);
  const first = Math.ceil(low / step - 1e-9);
  return Array.from({ length: 12 }, (_, index) => (first + index) * step).filter(value => value <= high + step * 1e-9);
}

/** Returns axis limits that contain these values. */
function range(values, log) {
  const usable = values.filter(value => Number.isFinite(value) && (!log || value > 0));
  if (usable.length === 0) return log ? [1, 10] : [0, 1];
  let [low, high] = usable.reduce(([low, high], value) => [Math.min(low, value), Math.max(high, value)], [Infinity, -Infinity]);
  if (low === high) [low, high] = log ? [low / 2, high * 2] : [low - (Math.abs(low) || 1) / 2, high + (Math.abs(high) || 1) / 2];
  const free = log ? (high / low) ** 0.04 : (high - low) * 0.04;
  return log ? [low / free, high * free] : [low - free, high + free];
}

const ruler = Object.assign(document.createElement("canvas").getContext("2d"), { font: `${FONT_SIZE}px ${FONT_FAMILY}` });

/** Returns the width of the widest of these labels. */
const widest = labels => Math.ceil(Math.max(0, ...labels.map(label => ruler.measureText(label).width)));

/** Keeps every n-th tick, counted from the last, with the smallest n at which the labels do not touch. */
function thinned(values, position, label) {
  const areApart = (one, other) =>
    Math.abs(position(one) - position(other)) >= (widest([label(one)]) + widest([label(other)])) / 2 + LABEL_GAP;
  for (let stride = 1; ; stride++) {
    const kept = values.filter((_, index) => (values.length - 1 - index) % stride === 0);
    if (kept.slice(1).every((value, index) => areApart(kept[index], value))) return kept;
  }
}

/** Breaks a label into lines of at most this width. */
function wrapped(label, width) {
  const lines = [];
  for (const word of label.split(" ")) {
    if (lines.length && widest([`${lines.at(-1)} ${word}`]) <= width) lines.push(`${lines.pop()} ${word}`);
    else lines.push(word);
  }
  return lines;
}

let drawings = 0;

/** Returns the curves that the reader has chosen, with the points that the scales can show. */
function chosenCurves(layers, chosen) {
  const own = layers[0].plot;
  const seriesName = (plot, series) => plot.series[series].name || (hasPublished(own) ? OURS : "");
  // Hiding a series hides its published points too, unless the reader wants to see only those.
  const hasOurs = own.series.some((_, series) => !chosen.without.has(seriesName(own, series)));

  const curves = layers.flatMap(({ plot, size }, layer) => {
    const panel = plot.panels.find(panel => panel.title === chosen.panel) ?? (plot.panels.length === 1 ? plot.panels[0] : { curves: [] });
    // Both sizes have the same published points.
    const published = layer ? [] : panel.published ?? [];
    return [...panel.curves, ...published].flatMap((curve, index) => {
      const { series, overlay } = curve;
      const isPublished = index >= panel.curves.length;
      const names = [...series === null ? [] : [seriesName(plot, series)], ...overlay === null ? [] : [plot.overlays[overlay]]];
      const switches = isPublished ? [PUBLISHED, ...hasOurs ? names : []] : names;
      return switches.some(name => chosen.without.has(name)) ? [] : {
        layer, overlay, isPublished,
        isPoints: isPublished ? !isDense(curve) : overlay === null && (own.is_scattered || plot.unconnected?.includes(series)),
        kind: isPublished ? "theirs" : lineKind(plot, series, overlay),
        look: series === null ? null : plot.series[series].look,
        name: isPublished ? [...names.filter(name => name !== OURS), PUBLISHED].join(", ") : names[0] + (layers.length > 1 ? `, size ${size}` : ""),
        points: curve.points.filter(([x, y]) => x !== null && y !== null && (!chosen.xLog || x > 0) && (!chosen.yLog || y > 0)),
      };
    });
  });
  return curves.filter(curve => curve.points.length);
}

/** Draws the error bars and the markers or the dashed line of published points. `x` and `y` convert values to pixels. */
function drawPublished({ points, isPoints, look }, x, y) {
  const withBars = points.filter(point => point.length > 2);
  const every = Math.ceil(withBars.length / LOOKS.maxPublishedMarkers);
  const bars = withBars.filter((_, index) => index % every === 0).map(([position, , low, high]) =>
    path("bar thin", look, `M${x(position)} ${y(low)}h4h-8h4V${y(high)}h4h-8`));
  const places = points.map(([position, value]) => `${x(position)} ${y(value)}`);
  const marks = isPoints ? places.map(at => path("open published", look, marker(look), at)) : [path("theirs", look, `M${places.join("L")}`)];
  return [...bars, ...marks].join("");
}

/** Draws one of our curves. Beside published points it has no markers, which would fill the hollow ones. */
function drawOurs({ points, isPoints, overlay, kind, look, layer }, x, y, hasMarkers) {
  const place = (position, value) => `${x(position)} ${y(value)}`;
  const line = isPoints ? "" : path(kind, look, `M${points.map(point => place(...point)).join("L")}`);
  if (overlay !== null) return line;

  const band = points.filter(point => point.length > 2 && point[2] !== null && point[3] !== null);
  const edge = [...band.map(([position, , low]) => place(position, low)), ...band.reverse().map(([position, , , high]) => place(position, high))];
  const parts = [band.length > 1 && !isPoints && !layer ? path("band", look, `M${edge.join("L")}Z`) : "", line];
  let last = -Infinity;
  for (const point of points) {
    if (!isPoints && Math.abs(x(point[0]) - last) < 14) continue;
    last = x(point[0]);
    if (hasMarkers) parts.push(path("mark", look, marker(look), place(...point)));
    else if (isPoints || points.length === 1) parts.push(path(kind, look, "M-8 0H8", place(...point)));
  }
  return parts.join("");
}

/** Draws the selected series. Returns the SVG text, which is empty if there are none, and the position and label of each point. */
function draw(layers, chosen, width) {
  const { is_scattered: scattered, x_label, y_label, x_names } = layers[0].plot;
  const curves = chosenCurves(layers, chosen);
  if (curves.length === 0) return { svg: "", dots: [] };

  // A loose bound must not flatten the curves.
  const measured = curves.filter(curve => curve.overlay === null || scattered);
  const counted = measured.length ? measured : curves;
  const xs = range(counted.flatMap(curve => curve.points.map(([x]) => x)), chosen.xLog);
  const ys = range(counted.flatMap(curve => curve.points.flatMap(point => point.slice(1, curve.isPublished ? 4 : 2))), chosen.yLog);

  // The margins leave room for the labels.
  const [xTicks, yTicks] = [ticks(xs, chosen.xLog), ticks(ys, chosen.yLog)];
  const [xText, yText] = [x_names ? value => x_names[value] : tickLabel(xTicks), tickLabel(yTicks)];
  const left = Math.max(48, widest(yTicks.map(yText)) + 8);
  const right = width - Math.max(12, widest(x_names?.slice(-1) ?? xTicks.map(xText)) / 2);
  const [xLines, yLines] = [x_label, y_label].map(label => wrapped(label, right - left));
  const top = 10 + LINE_HEIGHT * yLines.length;
  const bottom = top + Math.min(348, Math.max(208, width * 0.6 - 72));
  const height = bottom + 30 + LINE_HEIGHT * xLines.length;
  const scale = ([low, high], log, from, to) => {
    const at = log ? Math.log : value => value;
    // The end of a band or a bar that a logarithmic axis cannot show lies beyond the frame.
    return value => log && value <= 0 ? from + 10 : Number((from + (to - from) * (at(value) - at(low)) / (at(high) - at(low))).toFixed(1));
  };
  const [x, y] = [scale(xs, chosen.xLog, left, right), scale(ys, chosen.yLog, bottom, top)];

  const parts = [];
  const named = x_names?.map((_, index) => index).filter(index => index >= xs[0]);
  for (const value of thinned(named ?? xTicks, x, xText)) {
    parts.push(path("grid", null, `M${x(value)} ${top}V${bottom}`), `<text x="${x(value)}" y="${bottom + 18}" text-anchor="middle">${escaped(xText(value))}</text>`);
  }
  for (const value of yTicks) {
    parts.push(path("grid", null, `M${left} ${y(value)}H${right}`), `<text x="${left - 6}" y="${y(value) + 5}" text-anchor="end">${yText(value)}</text>`);
  }
  parts.push(...yLines.map((line, index) => `<text x="${left}" y="${14 + LINE_HEIGHT * index}">${escaped(line)}</text>`));
  parts.push(...xLines.map((line, index) => `<text x="${(left + right) / 2}" y="${bottom + 40 + LINE_HEIGHT * index}" text-anchor="middle">${escaped(line)}</text>`));
  parts.push(`<clipPath id="chartFrame${++drawings}"><path d="M${left} ${top - 5}H${right + 5}V${bottom + 5}H${left}Z"/></clipPath><g clip-path="url(#chartFrame${drawings})">`);
  for (const curve of [...curves].sort((a, b) => a.isPublished - b.isPublished)) {
    const marks = curve.isPublished ? drawPublished(curve, x, y) : drawOurs(curve, x, y, !hasPublished(layers[0].plot));
    parts.push(`<g${curve.layer ? ' opacity=".5"' : ""}>${marks}</g>`);
  }

  const dots = curves.filter(curve => curve.overlay === null).flatMap(({ name, points }) => points.map(([position, value, low, high]) => {
    const spread = low === undefined ? "" : ` (${low === null ? "…" : short(low)} to ${high === null ? "…" : short(high)})`;
    return { x: x(position), y: y(value), name, words: `${name || "value"}: ${short(value)}${spread} at ${x_label} ${x_names?.[position] ?? short(position)}` };
  }));
  const title = `${layers[0].plot.title}${chosen.panel ? `, ${chosen.panel}` : ""}`;
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" class="chart" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img" aria-label="${escaped(title)}" tabindex="0" font-family="${FONT_FAMILY}" font-size="${FONT_SIZE}" fill="${LOOKS.ink}"><style>${LOOKS.darkTheme}</style>${parts.join("")}</g><circle class="here" r="8" cx="-20" fill="none" stroke="currentColor" stroke-width="2"/></svg>`;
  return { svg, dots };
}

/** Returns the entries of a plot's legend. Each has a `name`, and a `sample` of 24 × 16 pixels. */
function legend(plot) {
  const line = (kind, look) => path(kind, look, "M0 8H24");
  const published = plot.panels.flatMap(panel => panel.published ?? []);
  const series = plot.series.map(({ name, look }, index) => {
    const isPoints = plot.is_scattered || plot.unconnected?.includes(index);
    const stroke = line(lineKind(plot, index, null), look);
    return published.length ? { name: name || OURS, sample: stroke } : { name, sample: (isPoints ? "" : stroke) + path("mark", look, marker(look), "12 8") };
  });
  const theirs = (published.some(isDense) ? line("theirs", null) : "") + (published.every(isDense) ? "" : path("open published", null, marker(0), "12 8"));
  return [
    ...series.filter(({ name }) => name),
    ...plot.overlays.map((name, index) => ({ name, sample: line(lineKind(plot, null, index), null) })),
    ...published.length ? [{ name: PUBLISHED, sample: theirs }] : [],
  ];
}

/** Returns the text of a chart with these entries of its legend below it. */
function withLegend(chart, entries) {
  const copy = chart.cloneNode(true);
  const [width, top] = [chart.width.baseVal.value, chart.height.baseVal.value + 4];
  const rows = entries.map(({ name, sample }, index) =>
    `<g class="legend" transform="translate(8 ${top + 20 * index})">${sample}<text x="30" y="13">${escaped(name)}</text></g>`);
  copy.insertAdjacentHTML("beforeend", rows.join(""));
  copy.querySelector(".here").remove();
  const height = top + 20 * entries.length;
  copy.setAttribute("height", height);
  copy.setAttribute("viewBox", `0 0 ${width} ${height}`);
  return new XMLSerializer().serializeToString(copy);
}

function explore(details) {
  // The second plot, if there is one, is the same figure at the other size.
  const sizes = [...details.querySelectorAll("script")].map(script => ({ plot: JSON.parse(script.text), size: script.dataset.size }));
  const own = sizes[0].plot;
  let layers = sizes.slice(0, 1);
  const chosen = { panel: own.panels[0].title, xLog: own.x_log, yLog: own.y_log, without: new Set() };
  const names = legend(own);
  const tick = (name, words, on) => `<label><input type="checkbox" name="${name}"${on ? " checked" : ""}> ${words}</label>`;
  const form = document.createElement("form");
  form.innerHTML = `${own.panels.length > 1 ? `<label>Part <select name="panel">${own.panels.map(({ title }) => `<option value="${escaped(title)}">${escaped(title)}</option>`).join("")}</select></label>` : ""}
    <fieldset aria-label="Shown">${names.map(({ name, sample }, index) => tick(`line${index}`, `<svg width="24" height="16" aria-hidden="true">${sample}</svg> ${escaped(name)}`, true)).join("")}</fieldset>
    <fieldset aria-label="View">${own.x_names ? "" : tick("xLog", "log x", chosen.xLog)}${tick("yLog", "log y", chosen.yLog)}
    ${sizes[1] ? tick("also", `beside size ${sizes[1].size} (pale)`, false) : ""}
    <button type="button">Save this view (SVG)</button></fieldset>`;
  const chart = document.createElement("div");
  const output = document.createElement("output");
  details.querySelector("summary").after(form, chart, output);
  // The legend needs the dark theme even while there is no chart.
  form.append(Object.assign(document.createElement("style"), { textContent: LOOKS.darkTheme }));
  const save = form.querySelector("button");
  let dots, here, width;

  const point = next => {
    if (!next) return;
    here = next;
    output.textContent = here.words;
    const circle = chart.querySelector(".here");
    circle.setAttribute("cx", here.x);
    circle.setAttribute("cy", here.y);
  };
  const show = () => {
    width = chart.clientWidth;
    const drawn = draw(layers, chosen, Math.min(860, width));
    chart.innerHTML = drawn.svg;
    dots = drawn.dots;
    here = undefined;
    save.disabled = !drawn.svg;
    const hint = dots.length ? "Point at or tap the chart, or use the arrow keys on it, to read values." : "";
    output.textContent = drawn.svg ? hint : "Nothing to show with this choice.";
  };
  const nearest = (x, y, among) => among.reduce((best, dot) => {
    const distance = Math.hypot(dot.x - x, dot.y - y);
    return !best || distance < best.distance ? { dot, distance } : best;
  }, null)?.dot;

  form.addEventListener("submit", event => event.preventDefault());
  form.addEventListener("input", () => {
    const asked = new FormData(form);
    chosen.panel = asked.get("panel") ?? chosen.panel;
    [chosen.xLog, chosen.yLog] = [asked.has("xLog"), asked.has("yLog")];
    chosen.without = new Set(names.filter((_, index) => !asked.has(`line${index}`)).map(({ name }) => name));
    layers = sizes.slice(0, asked.has("also") ? 2 : 1);
    show();
  });
  save.addEventListener("click", () => {
    const entries = names.filter(({ name }) => !chosen.without.has(name));
    if (layers[1]) entries.push({ name: `pale: size ${layers[1].size}`, sample: "" });
    const link = document.createElement("a");
    link.href = URL.createObjectURL(new Blob([withLegend(chart.firstChild, entries)], { type: "image/svg+xml" }));
    link.download = details.querySelector("a[href$='.svg']").href.split("/").pop().replace(/\.svg$/, "-view.svg");
    link.click();
    URL.revokeObjectURL(link.href);
  });
  // A tap does not move the pointer.
  for (const type of ["pointermove", "pointerdown"]) {
    chart.addEventListener(type, event => {
      const at = new DOMPoint(event.clientX, event.clientY).matrixTransform(chart.firstChild.getScreenCTM().inverse());
      point(nearest(at.x, at.y, dots));
    });
  }
  chart.addEventListener("keydown", event => {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    const turn = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step && !turn || !dots.length) return;
    event.preventDefault();
    if (!here) return point(dots[0]);
    if (step) return point(dots[dots.indexOf(here) + step]);
    const lines = [...new Set(dots.map(dot => dot.name))];
    const line = lines[(lines.indexOf(here.name) + turn + lines.length) % lines.length];
    point(nearest(here.x, here.y, dots.filter(dot => dot.name === line)));
  });
  show();
  // The width changes when a phone is turned. It is 0 while the chart is folded away or filtered out.
  const fitWidth = () => chart.clientWidth > 0 && chart.clientWidth !== width && show();
  new ResizeObserver(() => requestAnimationFrame(fitWidth)).observe(chart);
}

// ---- Formulas

/** An equation that would have to shrink further is broken into lines. */
const SMALLEST_ZOOM = 0.85;
/** The operators before which a line may break, in order of preference. */
const BREAKS = ["⟶⟹", "=≈∝<>≤≥≲≳", "+−"];

/** Returns the operator outside all brackets before which an equation is best broken, if there is one. */
function breakPoint(math) {
  const boxes = new Map([...math.children].map(child => [child, child.getBoundingClientRect()]));
  const start = boxes.get(math.firstElementChild).left;
  const middle = (start + boxes.get(math.lastElementChild).right) / 2;
  const count = (child, brackets) => child.textContent.match(brackets)?.length ?? 0;

  const operators = [];
  let depth = 0;
  for (const child of [...math.children]) {
    // The first operator of a continued line is no place for another break.
    if (depth === 0 && child.localName === "mo" && boxes.get(child).left > start + 8) operators.push(child);
    depth += count(child, /[([⟨]/g) - count(child, /[)\]⟩]/g);
  }
  const distance = operator => Math.abs(boxes.get(operator).left - middle);
  operators.sort((a, b) => distance(a) - distance(b));
  return BREAKS.flatMap(signs => operators.filter(operator => signs.includes(operator.textContent)))[0];
}

/** Fits an equation to the page, because browsers do not wrap one. */
function fit(math) {
  const ratio = math.parentElement.clientWidth / math.scrollWidth;
  const operator = ratio < SMALLEST_ZOOM && breakPoint(math);
  if (operator) {
    const children = [...math.children];
    const rest = math.cloneNode();
    // The empty identifier keeps the spacing of a binary operator.
    rest.append(document.createElementNS(math.namespaceURI, "mi"), ...children.slice(children.indexOf(operator)));
    math.after(rest);
    [math, rest].forEach(fit);
  } else if (ratio < 1) {
    math.style.zoom = 0.97 * ratio;
  }
}

const formulas = [...document.querySelectorAll(".formula")].map(formula => ({ formula, html: formula.innerHTML }));

function fitFormulas() {
  for (const { formula, html } of formulas) {
    formula.innerHTML = html;
    [...formula.children].forEach(fit);
  }
}

// ---- Start

const filters = document.querySelector(".filters");
const claimList = document.querySelector("ol.claims");
if (claimList) filterClaims(filters, claimList);
else if (filters?.matches(".figures")) filterFigures(filters);
else if (filters) searchPapers(filters);
for (const details of document.querySelectorAll("details.numbers")) {
  details.addEventListener("toggle", () => explore(details), { once: true });
}
addEventListener("load", () => document.fonts.ready.then(fitFormulas));
addEventListener("resize", fitFormulas);
document.addEventListener("keydown", event => {
  if (event.key !== "/" || event.target.closest("input, select, textarea")) return;
  event.preventDefault();
  (filters ?? document).querySelector("[type=search]").focus();
});
