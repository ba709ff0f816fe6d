// The site as a reader uses it, from the disk: nothing may come from elsewhere.
"use strict";
const assert = require("node:assert/strict");
const { existsSync, readFileSync, readdirSync } = require("node:fs");
const { dirname, join, resolve } = require("node:path");
const { after, before, test } = require("node:test");
const { pathToFileURL } = require("node:url");
const { chromium } = require("playwright-core");

const SITE = resolve(process.env.SITE);
const FRONT = "index.html";
const CLAIMS = "site-claims.html";
const PAPER = "reports/paper/sparsified-sgd/index.html";
const EVIDENCE = "reports/paper/sparsified-sgd/evidence.html";
const CLAIM = "reports/paper/sparsified-sgd/claims/C1.html";
const EXPERIMENT = "reports/paper/sparsified-sgd/experiments/text-methods.html";
const REPEATED_FIGURE = "reports/paper/sgd-max-margin/experiments/figure-2.html";
const DENSE_FIGURE = "reports/paper/d-ladmm/experiments/figure-2.html";
const FIGURES = "reports/figures.html";
const PHONE = { width: 360, height: 780 };
const DESK = { width: 1280, height: 900 };

let browser;
const problems = [];
before(async () => {
  const isRoot = process.getuid() === 0;
  browser = await chromium.launch({ executablePath: process.env.BROWSER, args: isRoot ? ["--no-sandbox"] : [] });
});
after(async () => {
  await browser?.close();
  assert.deepEqual(problems, [], "errors in the console, or requests to other places");
});

async function open(path, options = {}) {
  const page = await browser.newPage({ viewport: DESK, ...options });
  page.setDefaultTimeout(30_000);
  page.on("console", message => message.type() === "error" && problems.push(`${path}: ${message.text()}`));
  page.on("pageerror", error => problems.push(`${path}: ${error.message}`));
  page.on("request", request => /^(file|data|blob):/.test(request.url()) || problems.push(`${path} asks for ${request.url()}`));
  await page.goto(pathToFileURL(join(SITE, path)).href);
  return page;
}

/** How many claims or papers the page says that it has found. */
const found = async page => Number((await page.locator(".count").textContent()).split(" ")[0]);

/** The slugs of the visible cards, in order. */
const shownPapers = page => page.locator(".cards li:visible").evaluateAll(list => list.map(card => card.dataset.paper));

/** The visible claims in order, as in `d-ladmm D7`, after checking that the page counts exactly those. */
async function shownClaims(page) {
  await page.locator(".filters").waitFor();
  const claims = await page.locator(".claims > li:visible").evaluateAll(rows =>
    rows.map(row => `${row.dataset.paper} ${row.querySelector("strong").textContent}`));
  assert.equal(await found(page), claims.length);
  return claims;
}

test("a filtered list shows every claim that it counts, with the standing failures first", async () => {
  const page = await open(PAPER);
  await page.getByRole("navigation").getByRole("link", { name: "Claims" }).click();
  assert.equal((await shownClaims(page)).length, await page.locator(".claims > li").count());
  await page.getByLabel("Verdict").selectOption("not reproduced");
  const rows = page.locator(".claims > li:visible");
  const failed = await page.locator(".claims > li:has([data-verdict='not reproduced'])").count();
  assert.ok(failed > 25, `${failed} claims failed`);
  assert.equal((await shownClaims(page)).length, failed);
  const [filters, first] = await tops(page, [".filters", ".claims > li:visible"]);
  assert.ok(filters < first && first < DESK.height, "the filters and the list share a screen");

  const texts = await rows.allTextContents();
  assert.ok(texts.some(text => /d-ladmm[^]*D7 Misread\. Withdrawn\./.test(text)));
  assert.ok(texts.some(text => /sparsified-sgd[^]*N9 Superseded by R4\./.test(text)));
  const isReplaced = texts.map(text => /Withdrawn\.|Superseded by/.test(text));
  assert.deepEqual(isReplaced, [...isReplaced].sort(), "the standing failures come first");
});

test("sorting, Back and a reload keep the filtered list and the reader's place", async () => {
  const page = await open(CLAIMS, { viewport: PHONE });
  await page.getByLabel("Verdict").selectOption("not reproduced");
  const failed = await shownClaims(page);
  await page.getByLabel("Sorted by").selectOption("paper");
  const sorted = await shownClaims(page);
  assert.notDeepEqual(sorted, failed);
  assert.deepEqual([...sorted].sort(), [...failed].sort());

  const last = page.locator(".claims > li:visible a:has(strong)").last();
  await last.click();
  await page.waitForURL(/\/claims\//);
  await page.goBack();
  assert.deepEqual(await shownClaims(page), sorted);
  const { y } = await last.boundingBox();
  assert.ok(y >= 0 && y < PHONE.height, `the claim that was opened is at ${y} px`);
  await page.reload();
  assert.deepEqual(await shownClaims(page), sorted);
  assert.equal(await page.getByLabel("Verdict").inputValue(), "not reproduced");
});

test("a failure in the second run is in the filter and in what did not hold", async () => {
  const page = await open(CLAIMS);
  await page.getByLabel("Verdict").selectOption("not reproduced");
  const failed = await shownClaims(page);
  const table = await open("reports/claims.html");
  for (const claim of ["resnet-scaling C29", "co3-compression C10"]) {
    assert.ok(failed.includes(claim), claim);
    const row = page.locator(".claims > li:visible").nth(failed.indexOf(claim));
    assert.match(await row.textContent(), /not reproduced at size full in the second run[^]*Measured: /);
    const item = table.locator("#what-did-not-hold ~ ul > li", { hasText: claim });
    assert.equal(await item.locator(".sign").first().textContent(), "not reproduced");
    assert.match(await item.textContent(), /First run: inconclusive\.[^]*Second run: not reproduced\. Measured: /);
  }
});

test("a claim that runs only at full size is not untested, and its sizes do not disagree", async () => {
  const page = await open(CLAIMS);
  const verdicts = () => page.locator(".claims > li:visible").evaluateAll(rows => rows.map(row =>
    ["quick", "paper"].map(size => row.querySelector(`[data-size=${size}]`).dataset.verdict)));
  const all = await verdicts();
  const count = async () => (await shownClaims(page)).length;

  await page.getByLabel("sizes disagree").check();
  assert.equal(await count(), all.filter(([quick, full]) => quick !== "untested" && quick !== full).length);
  await page.getByLabel("sizes disagree").uncheck();
  await page.getByLabel("Verdict").selectOption("untested");
  const untested = await count();
  assert.equal(untested, all.filter(([, full]) => full === "untested").length);
  await page.getByLabel("At size").selectOption("quick");
  assert.ok(await count() > untested);
});

test("claims are searched and filtered, and the address keeps the choice", async () => {
  const page = await open(CLAIMS);
  const all = await found(page);
  assert.ok(all > 100, `${all} claims`);
  await page.keyboard.press("/");
  await page.keyboard.type("sparse text TopK");
  const some = await found(page);
  assert.ok(some > 0 && some < all, `${some} of ${all}`);
  for (const claim of await page.locator(".claims > li:visible").allTextContents()) assert.match(claim, /top-?k/i);
  await page.getByRole("button", { name: "Clear" }).click();
  await page.waitForFunction(all => document.querySelector(".count").textContent.startsWith(`${all} of`), all);
  await page.getByLabel("Verdict").selectOption("not reproduced");
  await page.getByLabel("At size").selectOption("paper");
  const failed = await found(page);
  assert.ok(failed > 0 && failed < all, `${failed} of ${all}`);
  const verdicts = await page.locator(".claims [data-verdict]:visible").evaluateAll(list => list.map(own => ({ ...own.dataset })));
  assert.ok(verdicts.every(own => own.size === "paper"));
  assert.equal(verdicts.filter(own => own.verdict === "not reproduced").length, failed);
  await page.reload();
  assert.equal(await found(page), failed);
  await page.getByLabel("Sorted by").selectOption("paper");
  const sorted = await page.locator(".claims > li:visible").evaluateAll(list => list.map(row => row.dataset.paper));
  assert.deepEqual(sorted, [...sorted].sort());
});

test("a search needs no accents and no Greek keyboard", async () => {
  const page = await open(CLAIMS);
  const search = async text => {
    await page.getByRole("searchbox").fill(text);
    return found(page);
  };
  const all = await found(page);
  for (const [written, typed] of [["κ", "kappa"], ["Lanczos", "LANCZOS"]]) {
    const some = await search(written);
    assert.ok(some > 0 && some < all, `${some} of ${all} for ${written}`);
    assert.equal(await search(typed), some);
  }
});

test("papers are found by keyword, author and claim, in either spelling", async () => {
  const page = await open(FRONT);
  for (const [slug, queries] of [
    ["sparsified-sgd", ["communication", "top-k", "error feedback", "quantization", "quantisation", "Alistarh", "sparse text TopK"]],
    ["sparsified-sgd", ["1809.10505", "arXiv:1809.10505"]],
    ["adagrad-norm", ["learning rate", "parameter-free"]],
  ]) {
    for (const query of queries) {
      await page.getByRole("searchbox").fill(query);
      const shown = await shownPapers(page);
      assert.ok(shown.includes(slug) && !shown.includes("gnn-scm"), `${query}: ${shown}`);
    }
  }
});

test("punctuation alone finds nothing", async () => {
  for (const path of [FRONT, CLAIMS]) {
    const page = await open(path);
    await page.getByRole("searchbox").fill("???");
    assert.equal(await found(page), 0);
    assert.equal(await page.locator(".cards li:visible, .claims > li:visible").count(), 0);
  }
});

test("every card that a search finds shows why it matches", async () => {
  const page = await open(FRONT);
  for (const [query, patterns] of [["momentum", [/momentum/i]], ["Alistarh quantization", [/Alistarh/, /quanti[sz]ation/i]]]) {
    await page.getByRole("searchbox").fill(query);
    const cards = await page.locator(".cards li:visible").all();
    assert.ok(cards.length > 0, query);
    for (const card of cards) {
      const marked = await card.locator("mark:visible").allTextContents();
      for (const pattern of patterns) assert.match(marked.join(" "), pattern);
    }
  }
});

test("every page's search leads to the best paper first, and on to the claims", async () => {
  const page = await open(PAPER);
  await page.getByRole("searchbox").fill("momentum");
  await page.keyboard.press("Enter");
  await page.waitForURL(/index\.html\?text=momentum/);
  const shown = await shownPapers(page);
  assert.deepEqual([shown[0], shown.length], ["nag-deep-linear", await found(page)]);

  const link = page.locator(".count a");
  const [, claims] = (await link.textContent()).match(/^List (\d+) matching claims$/);
  await link.click();
  await page.waitForURL(/claims\.html\?text=momentum/);
  assert.equal(await found(page), Number(claims));
});

test("an inconclusive row leads to an inconclusive test", async () => {
  const page = await open("reports/paper/resnet-scaling/index.html");
  await page.locator("tr", { hasText: "Inconclusive." }).getByRole("link", { name: "1", exact: true }).click();
  assert.match(await page.title(), /inconclusive in the second/);
});

test("a claim's numbers: methods, scales, values, the other size, a file", async () => {
  const page = await open(CLAIM);
  const view = page.locator("details.numbers").first();
  await view.locator("summary").click();
  const chart = view.locator("svg.chart");
  const marks = () => chart.locator("path[transform]").count();
  await chart.waitFor();
  const all = await marks();
  await view.getByLabel(/control/).first().uncheck();
  assert.ok(await marks() > 0 && await marks() < all, "a method was taken away");
  const before = await chart.innerHTML();
  await view.getByLabel("log y").check();
  assert.notEqual(await chart.innerHTML(), before);
  await chart.hover();
  assert.match(await view.locator("output").textContent(), /: [−\d.]\S* at replicate \d/);
  await chart.focus();
  const value = await view.locator("output").textContent();
  await page.keyboard.press("ArrowLeft");
  assert.notEqual(await view.locator("output").textContent(), value);
  const own = await marks();
  await view.getByLabel(/beside size quick/).check();
  await page.waitForFunction(own => document.querySelectorAll("svg.chart path[transform]").length > own, own);
  const [download] = await Promise.all([page.waitForEvent("download"), view.getByRole("button").click()]);
  const saved = readFileSync(await download.path(), "utf8");
  assert.match(saved, /^<svg xmlns=[^]*>as claimed<[^]*>pale: size quick</, "the file has a legend");
  assert.equal(download.suggestedFilename(), "C1-view.svg");
  const csv = await view.getByRole("link", { name: "CSV" }).getAttribute("href");
  assert.match(readFileSync(join(SITE, dirname(CLAIM), csv), "utf8"), /^claim,.*\nC1,/);
});

/** Opens the first chart of a page. */
async function firstChart(path, options) {
  const page = await open(path, options);
  const view = page.locator("details.numbers").first();
  await view.locator("summary").click();
  const chart = view.locator("svg.chart");
  await chart.waitFor();
  return { page, view, chart };
}

test("no marker of ours covers a published point, and either kind can be shown alone", async () => {
  const { view, chart } = await firstChart(REPEATED_FIGURE, { viewport: PHONE });
  const counts = () => Promise.all([".open", ".mark", ".line"].map(kind => chart.locator(kind).count()));
  const file = readFileSync(join(__dirname, "../../../papers/sgd-max-margin/published/figure-2-loss.csv"), "utf8");
  const points = file.trim().split("\n").length - 1;
  const lines = await chart.locator(".line").count();
  assert.ok(lines > 0);
  assert.deepEqual(await counts(), [points, 0, lines]);
  const csv = await view.getByRole("link", { name: "CSV" }).getAttribute("href");
  assert.equal(readFileSync(join(SITE, dirname(REPEATED_FIGURE), csv), "utf8").match(/,published,/g).length, points);

  await view.getByLabel("published").uncheck();
  assert.deepEqual(await counts(), [0, 0, lines]);
  for (const box of await view.getByRole("group", { name: "Shown" }).getByRole("checkbox").all()) await box.uncheck();
  assert.equal(await chart.count(), 0);
  assert.match(await view.locator("output").textContent(), /^Nothing to show/);
  await view.getByLabel("published").check();
  assert.deepEqual(await counts(), [points, 0, 0]);
});

test("a chart has the lines and dashes of its figure, and is redrawn when the phone is turned", async () => {
  const { page, view, chart } = await firstChart(DENSE_FIGURE, { viewport: PHONE });
  const file = await view.getByRole("link", { name: "SVG" }).getAttribute("href");
  const looks = svg => [...new Set([...svg.matchAll(/<path class="((?:line|law|theirs) [^"]*[cd]\d)"([^>]*)>/g)].map(([, kind, rest]) =>
    kind + rest.match(/ (?:fill|stroke)[-a-z]*="[^"]*"/g).join("")))].sort();
  const drawn = looks(await chart.innerHTML());
  assert.ok(drawn.some(look => /^theirs.*dasharray/.test(look)), drawn.join("\n"));
  assert.deepEqual(drawn, looks(readFileSync(join(SITE, dirname(DENSE_FIGURE), file), "utf8")));

  await page.setViewportSize({ width: PHONE.height, height: PHONE.width });
  await page.waitForFunction(width => document.querySelector("svg.chart").width.baseVal.value > width, 1.5 * PHONE.width);
});

test("an axis of a chart has at least two ticks, in one notation", async () => {
  const page = await open(PAPER);
  const labels = (low, high, log) => page.evaluate(([low, high, log]) => {
    const values = ticks([low, high], log);
    return values.map(tickLabel(values)).join(" ");
  }, [low, high, log]);
  assert.equal(await labels(1e-8, 2e-3, true), "10⁻⁸ 10⁻⁷ 10⁻⁶ 10⁻⁵ 10⁻⁴ 10⁻³");
  assert.equal(await labels(0, 2e9, false), "0 5×10⁸ 10⁹ 1.5×10⁹ 2×10⁹");
  assert.equal(await labels(2.1, 9, true), "4 6 8");
  assert.equal(await labels(100.001, 100.0039, false), "100.001 100.002 100.003");
});

test("the page of figures is filtered by text, and the address keeps the choice", async () => {
  const page = await open(FIGURES, { viewport: PHONE });
  const shown = selector => page.locator(`main ${selector}:visible`).allTextContents();
  const all = await shown("h3");
  assert.ok(all.length > 20 && all.length === await found(page), `${all.length} figures`);
  await page.keyboard.press("/");
  await page.keyboard.type("bn-gd-ols");
  const own = all.filter(heading => heading.includes("bn-gd-ols"));
  assert.deepEqual(await shown("h3"), own);
  assert.ok(own.length > 0 && (await shown("img")).length <= own.length);
  assert.ok((await tops(page, ["main h3:visible"]))[0] < PHONE.height, "the first match is on the first screen");
  await page.reload();
  assert.equal(await found(page), own.length);

  await page.getByLabel("Filter the figures").fill("no-such-paper");
  assert.deepEqual(await shown(":is(h2, h3, img, details)"), []);
});

test("the mark of an unread paper can be searched", async () => {
  const page = await open(FRONT);
  const marked = await page.locator(".topic li", { has: page.locator(".says", { hasText: "(text not read)" }) }).evaluateAll(all => all.map(card => card.dataset.paper));
  await page.getByRole("searchbox").fill("text not read");
  assert.ok(marked.length > 0);
  assert.deepEqual((await shownPapers(page)).slice(0, marked.length).sort(), marked.sort());
});

test("no label runs past the edge of a chart on a phone", async () => {
  for (const path of [PAPER, EXPERIMENT]) {
    const page = await open(path, { viewport: PHONE });
    const views = await page.locator("details.numbers").all();
    assert.ok(views.length > 0, `${path} has charts`);
    for (const view of views) {
      await view.locator("summary").click();
      const cutOff = await view.locator("svg.chart").evaluate(chart => [...chart.querySelectorAll("text")]
        .filter(text => text.getBBox().x < 0 || text.getBBox().x + text.getBBox().width > chart.width.baseVal.value)
        .map(text => text.textContent));
      assert.deepEqual(cutOff, [], path);
    }
    await page.close();
  }
});

test("a tap on a chart shows a value", async () => {
  const page = await open(PAPER, { viewport: PHONE, hasTouch: true });
  const view = page.locator("details.numbers").first();
  await view.locator("summary").tap();
  await view.locator("svg.chart").tap();
  assert.match(await view.locator("output").textContent(), /: [−\d.]+.* at /);
});

test("pages fit a phone and a desk, light and dark", async () => {
  for (const path of [FRONT, CLAIMS, PAPER, EVIDENCE, CLAIM, EXPERIMENT]) {
    for (const viewport of [PHONE, DESK]) {
      for (const [colorScheme, expected] of [["light", "rgb(255, 255, 255)"], ["dark", "rgb(13, 17, 23)"]]) {
        const page = await open(path, { viewport, colorScheme });
        for (const closed of await page.locator("details.numbers > summary").all()) await closed.click();
        const [width, colour] = await page.evaluate(() => [document.documentElement.scrollWidth, getComputedStyle(document.body).backgroundColor]);
        assert.equal(width, viewport.width, `${path} is as wide as the screen`);
        assert.equal(colour, expected);
        await page.close();
      }
    }
  }
});

/** The vertical position of each selector's first match. */
const tops = (page, selectors) => Promise.all(selectors.map(async part => (await page.locator(part).first().boundingBox()).y));

/** All papers' pages at their largest size. */
const papers = async page => page.locator(".topic a").evaluateAll(links => links.map(link => link.getAttribute("href")));

test("the start page opens with a published figure and the papers, and the rest of the README follows", async () => {
  const page = await open(FRONT);
  const lead = await page.locator("main picture img").first().boundingBox();
  assert.ok(lead.y < DESK.height - 200, `the published figure starts at ${lead.y} px`);
  const cards = page.locator(".cards li");
  assert.ok(await cards.count() >= 13);
  for (const card of await cards.all()) {
    assert.match(await card.textContent(), /The paper says: [^]*Does it hold\? [a-z ]+ (Yes|Partly|No|Undecided)/);
  }
  const figures = await page.locator(".cards img").evaluateAll(all => all.map(image => image.naturalWidth > 0 || !image.complete));
  assert.deepEqual(figures, Array(5).fill(true), "each core paper has a figure");
  assert.ok(await page.evaluate(() => document.documentElement.scrollHeight) < 10_000);
  const order = await tops(page, ["pre.commands", "#a-published-figure-repeated", "#results", ".filters", ".cards", "#an-example", "#design"]);
  assert.deepEqual(order, [...order].sort((a, b) => a - b));
  for (const card of await page.locator(".cards .featured li").all()) {
    const numbers = await card.locator(".measured").boundingBox();
    const summary = await card.locator(".says").boundingBox();
    assert.ok(summary.y < numbers.y, "a core paper's summary precedes its numbers");
    assert.equal(await card.locator(".sign").count(), 1);
  }
  const unread = await page.locator(".cards .featured li", { hasText: "(text not read)" }).evaluateAll(all => all.map(card => card.dataset.paper));
  assert.deepEqual(unread, ["lpi-gd", "resnet-scaling"]);
  assert.match(await page.locator(".shortcuts").textContent(), /compression, decentralised, networks, optimisers/);
  await page.getByRole("navigation").getByRole("link", { name: "Performance" }).click();
  await page.waitForURL(/reports\/performance/);
});

test("no two links of the navigation look alike", async () => {
  const page = await open(PAPER);
  const names = await page.locator("nav a").allTextContents();
  assert.deepEqual(names, ["Home", "Papers", "Claims", "Races", "Manual", "Performance", "Methodology", "Glossary"]);
});

test("a paper's first screen has its answer and the start of a full-size figure, and the method follows", async () => {
  const paths = await papers(await open(FRONT));
  assert.ok(paths.length >= 30);
  const page = await open(PAPER);
  for (const path of paths) {
    await page.goto(pathToFileURL(join(SITE, path)).href);
    const lead = await page.locator("main img").first().boundingBox();
    const order = await tops(page, ["main .answer", "main img", "main pre", "main table"]);
    assert.deepEqual(order, [...order].sort((a, b) => a - b), path);
    assert.ok(lead.y < DESK.height, `${path}: the figure starts at ${lead.y} px`);
    const height = await page.locator("main picture source").first().getAttribute("height");
    assert.ok(lead.height >= Number(height) - 1, `${path}: the figure is shrunk from ${height} to ${lead.height} px`);
    assert.ok(lead.width >= 900 && lead.height >= 280, `${path}: the figure is ${lead.width} × ${lead.height} px`);
    const [answer, body] = await Promise.all([".answer", "body"].map(part =>
      page.locator(part).evaluate(element => getComputedStyle(element).backgroundColor)));
    assert.notEqual(answer, body);
    assert.match(await page.locator(".answer strong").first().textContent(), /^Does it hold\?/);
  }
});

test("every paper's page leads to the source of its algorithm", async () => {
  const page = await open(FRONT);
  for (const path of await papers(page)) {
    await page.goto(pathToFileURL(join(SITE, path)).href);
    await page.locator("main a[href$='.rs.html']").first().click();
    assert.match(await page.locator("main pre").textContent(), /fn /, path);
  }
});

test("nothing is cut off or too small to read on a phone", async () => {
  const summaries = await papers(await open(FRONT));
  const races = ["compression", "decentralised", "networks", "optimisers"].map(race => `reports/paper/${race}/index.html`);
  const evidence = summaries.map(path => path.replace("index.html", "evidence.html"));
  const others = [FRONT, CLAIMS, FIGURES, CLAIM, EXPERIMENT, "reports/index.html", "reports/performance/index.html", "reports/performance/history.html"];
  const page = await open(PAPER, { viewport: PHONE });
  const cut = [];
  for (const path of [...summaries, ...evidence, ...races, ...others]) {
    await page.goto(pathToFileURL(join(SITE, path)).href);
    const found = await page.evaluate(async () => {
      for (const details of document.querySelectorAll("details:not(.numbers)")) details.open = true;
      await document.fonts.ready;
      await Promise.all([...document.querySelectorAll("details.numbers")].map(details => new Promise(resolve => {
        details.addEventListener("toggle", resolve);
        details.open = true;
      })));

      const all = selector => [...document.querySelectorAll(selector)];
      const isOutside = label => {
        const [own, chart] = [label, label.ownerSVGElement].map(element => element.getBoundingClientRect());
        return own.left < chart.left - 1 || own.right > chart.right + 1;
      };
      return [
        ...all("html, pre:not(.aligned), .wide, .formula").filter(box => box.scrollWidth > box.clientWidth + 1),
        ...all(".chart text").filter(isOutside),
        // Two thirds of a formula's font size are 12 pixels.
        ...all(".formula math").filter(math => Number(math.style.zoom || 1) < 2 / 3),
      ].map(element => element.textContent.trim().slice(0, 40));
    });
    cut.push(...found.map(text => `${path}: ${text}`));
  }
  assert.deepEqual(cut, []);
});

test("a search shows the numbers of the passages that it finds", async () => {
  const page = await open(FRONT);
  const passages = await page.locator(".topic template").evaluateAll(all =>
    all.flatMap(template => [...template.content.children].map(passage => passage.textContent)));
  const evidence = passages.filter(text => text.startsWith("Evidence: "));
  assert.ok(evidence.filter(text => /\d/.test(text)).length > 30, `${evidence.length} passages`);
  assert.deepEqual(evidence.filter(text => text.includes("…")), []);
  await page.getByRole("searchbox").fill("momentum");
  assert.doesNotMatch(await page.locator(".found").textContent(), /\^…|\{/);
});

test("a performance chart's file has no interval of zero width", async () => {
  const page = await open("reports/performance/history.html");
  const links = await page.locator("details.numbers a[href$='.csv']").evaluateAll(all => all.map(link => link.getAttribute("href")));
  assert.ok(links.length >= 5);
  for (const link of links) {
    const [header, ...rows] = readFileSync(join(SITE, "reports/performance", link), "utf8").trim().split("\n");
    assert.match(header, /,ratio,low,high$/);
    for (const [low, high] of rows.map(row => row.split(",").slice(-2))) assert.ok(low + high === "" || Number(low) < Number(high), link);
  }
});

test("the list of claims has those of the races", async () => {
  const page = await open(FRONT);
  const [, count] = (await page.locator(".count a").textContent()).match(/^List (\d+) claims$/);
  await page.locator(".count a").click();
  await page.waitForURL(/site-claims/);
  assert.equal((await shownClaims(page)).length, Number(count));
  await page.getByLabel("Verdict").selectOption("not reproduced");
  assert.ok((await shownClaims(page)).includes("networks P5"));
  await page.locator(".claims > li[data-paper=networks]:visible").getByRole("link", { name: "P5" }).click();
  await page.waitForURL(/networks\/claims\/P5/);
});

test("a regression leads to its own paper's newest slowdown, with its release", async () => {
  const front = "reports/performance/index.html";
  const links = await (await open(front)).locator("td a[href*='regressions.html#']").evaluateAll(all =>
    all.map(link => [link.closest("tr").cells[0].textContent, link.href]));
  const page = await open(front);
  for (const [paper, address] of links) {
    await page.goto(address);
    assert.equal(await page.locator(":target").textContent(), paper);
    const rows = await page.locator(":target + * tbody tr").evaluateAll(all => all.map(row => [...row.cells].map(cell => cell.textContent)));
    assert.ok(rows.length > 0 && rows.every(([name]) => name.startsWith(`${paper}/`)), paper);
    assert.match(rows[0][1], /^(\d+\.\d+\S*|None yet) \(\d{4}-\d\d-\d\d\)$/);
    assert.ok(rows.every(row => row[1].slice(-12) <= rows[0][1].slice(-12)), "the newest is first");
  }
  await page.goto(pathToFileURL(join(SITE, front)).href);
  assert.equal(await page.locator("td a[href$='regressions.html']", { hasText: "Yes" }).count(), 0);
});

test("the performance page leads to LPI-GD's times, whose stacked table names every column and unit", async () => {
  for (const width of [390, 360]) {
    const page = await open("reports/performance/index.html", { viewport: { ...PHONE, width } });
    await page.getByRole("link", { name: "LPI-GD in seconds" }).click();
    await page.waitForURL(/measurements/);
    const cells = await page.locator(":target ~ .stacked tbody tr").first().locator("td").evaluateAll(all =>
      all.map(cell => getComputedStyle(cell, "::before").content.replaceAll('"', "") + cell.textContent));
    assert.match(cells[0], /^Samples ?: 1,000$/);
    for (const cell of cells.slice(1)) assert.match(cell, /, ms ?: \d/);
  }
});

test("terminal output scrolls on a phone, and pseudo-code wraps", async () => {
  const size = (page, text) => page.locator("pre", { hasText: text }).first().evaluate(block =>
    ({ lines: new Set([...block.querySelector("code").getClientRects()].map(box => Math.round(box.top))).size, written: block.textContent.trimEnd().split("\n").length, scrolls: block.scrollWidth > block.clientWidth }));
  const output = await size(await open(FRONT, { viewport: PHONE }), "$ just reproduce");
  assert.deepEqual(output, { ...output, lines: output.written, scrolls: true });
  assert.equal((await size(await open(PAPER, { viewport: PHONE }), "←")).scrolls, false);
});

test("no two labels of a chart's x axis overlap on a phone", async () => {
  const paths = [...await papers(await open(FRONT)), "reports/performance/history.html"];
  const page = await open(FRONT, { viewport: PHONE });
  let charts = 0;
  for (const path of paths) {
    await page.goto(pathToFileURL(join(SITE, path)).href);
    const overlaps = await page.evaluate(async () => {
      await Promise.all([...document.querySelectorAll("details.numbers")].map(details => new Promise(resolve => {
        details.addEventListener("toggle", resolve);
        details.open = true;
      })));
      return [...document.querySelectorAll("svg.chart")].map(chart => {
        const labels = [...chart.querySelectorAll(".grid + text[text-anchor=middle]")];
        const boxes = labels.map(label => label.getBoundingClientRect());
        return labels.filter((_, index) => index > 0 && boxes[index].left < boxes[index - 1].right).map(label => label.textContent);
      });
    });
    charts += overlaps.length;
    assert.deepEqual(overlaps.flat(), [], path);
  }
  assert.ok(charts > 30, `${charts} charts`);
});

test("a test's page has its rows in numeric order", async () => {
  const page = await open("reports/paper/sparsified-sgd/claims/N2.html");
  const names = await page.locator("#numbers ~ div").first().locator("tbody td:first-child").allTextContents();
  const accuracies = names.filter(name => /^one coordinate, 1/.test(name)).map(name => Number(name.split(/=\s/)[1]));
  assert.deepEqual(accuracies, [16, 64, 256]);
});

test("formulas are typeset with the font of the site", async () => {
  const page = await open(EVIDENCE);
  const formula = page.locator("math").first();
  assert.ok((await formula.boundingBox()).height > 30);
  await page.evaluate(() => document.fonts.ready);
  assert.ok(await page.evaluate(() => document.fonts.check("16px 'Latin Modern Math'") && document.fonts.size > 0));
});

test("a bracket with an exponent is as tall as its partner", async () => {
  const page = await open("reports/paper/sgd-max-margin/index.html");
  await page.evaluate(() => document.fonts.ready);
  const heights = await page.locator("mo[minsize]").evaluateAll(list => list.map(bracket => bracket.getBoundingClientRect().height));
  assert.deepEqual(heights, [heights[0], heights[0]]);
});

test("exponents are superscripts", async () => {
  const page = await open("reports/paper/mspd/index.html");
  assert.ok(await page.locator("main table sup").count() > 0);
  assert.doesNotMatch(await page.locator("main").textContent(), /<sup>/);
});

test("without scripts everything can be read", async () => {
  const context = await browser.newContext({ javaScriptEnabled: false });
  const page = await context.newPage();
  await page.goto(pathToFileURL(join(SITE, FRONT)).href);
  assert.ok(await page.locator(".cards li:visible").count() > 10);
  await page.getByRole("navigation").getByRole("link", { name: "Claims" }).click();
  await page.waitForURL(/site-claims/);
  assert.ok(await page.locator(".claims > li:visible").count() > 100);
  assert.equal(await page.locator(".filters").isVisible(), false);
  await page.locator(".claims a[href*='/claims/']").first().click();
  await page.waitForURL(/\/claims\//);
  assert.ok(await page.locator("main img").first().isVisible());
  await context.close();
});

test("no barrier of WCAG level A or AA", async () => {
  const axe = readFileSync(require.resolve("axe-core/axe.min.js"), "utf8");
  for (const path of [FRONT, CLAIMS, PAPER, EVIDENCE, CLAIM, EXPERIMENT]) {
    for (const [colorScheme, viewport] of [["light", DESK], ["dark", PHONE]]) {
      const page = await open(path, { colorScheme, viewport });
      if (path === CLAIM) await page.locator("details.numbers > summary").first().click();
      await page.evaluate(axe);
      const tags = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"];
      const { violations, passes } = await page.evaluate(values => window.axe.run({ preload: false, runOnly: { type: "tag", values } }), tags);
      const found = violations.map(({ id, nodes }) => `${id}: ${nodes.slice(0, 3).map(node => node.html).join(" ")}`);
      assert.deepEqual(found, [], `${path}, ${colorScheme}`);
      assert.ok(passes.length > 10);
      await page.close();
    }
  }
});

test("no link is dead", () => {
  const pages = readdirSync(SITE, { recursive: true }).filter(name => name.endsWith(".html"));
  const texts = new Map(pages.map(page => [page, readFileSync(join(SITE, page), "utf8")]));
  let links = 0;
  const dead = [];
  for (const [page, text] of texts) {
    for (const [, written] of text.matchAll(/ (?:href|src|srcset)="([^"]+)"/g)) {
      const link = written.replaceAll("&#x2f;", "/");
      if (/^(https?|data|mailto):/.test(link)) continue;
      links += 1;
      const [file, place] = link.split("#");
      const target = file ? join(dirname(page), file) : page;
      const leads = texts.has(target) ? !place || texts.get(target).includes(` id="${place}"`) : existsSync(join(SITE, target));
      if (!leads) dead.push(`${page} → ${link}`);
    }
  }
  assert.ok(links > 10_000, `${links} links`);
  assert.deepEqual(dead, []);
});
