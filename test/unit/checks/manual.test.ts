/**
 * Goal: a reader finds every page of the manual, no link leads nowhere, the guides and the
 * changelog are short, and the pages describe the current release.
 * Method: the links of all pages, and the pages that the code names, are compared with the files
 * and their headings. Words are counted, and the pages are searched for earlier versions.
 */
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { expect, test } from "vitest";

import { brokenLinks, indexFile as index, isBroken } from "../../../scripts/manual/manual.ts";
import { readSources } from "../../../scripts/manual/sources.ts";
import { releaseCommits } from "../../compat/support/releases.ts";
import { checkout } from "../../support/fault-tree.ts";

const sources = readSources(checkout);
const pages = [...sources.documents.keys()];
const textOf = (file: string) => readFileSync(join(checkout, file), "utf8");
const linksOf = (page: string) => sources.documents.get(page)?.links ?? [];

test("the index lists every page", () => {
  const others = pages.filter((page) => dirname(page) === "docs" && page !== index);
  expect(others).toContain("docs/tutorial.md");
  expect(others.filter((page) => !linksOf(index).includes(page))).toEqual([]);
});

test("a link is broken if its file or its heading is missing", () => {
  const links = [index, `${index}#start`, `${index}#nowhere`, "docs/nowhere"];
  expect(links.map((link) => isBroken(link, sources))).toEqual([false, false, true, true]);
});

test("the links of every page resolve", () => {
  expect(linksOf("README.md")).toContain(index);
  expect(brokenLinks(sources)).toEqual([]);
});

test("the pages and sections that help texts and comments name exist", () => {
  const files = globSync("{src,scripts}/**/*.{ts,tsx}", { cwd: checkout });
  const links = files.flatMap((file) =>
    (textOf(file).match(/\bdocs\/[\w/-]+\.md(?:#[\w-]+)?/g) ?? []).map((link) => ({ file, link })),
  );
  expect(links.map(({ link }) => link)).toContain("docs/gangs.md");
  expect(links.filter(({ link }) => isBroken(link, sources))).toEqual([]);
});

/** People who upgrade need these sections complete, so they have no limit. */
const unlimitedSection = /^(?:Upgrading to|Changes that can affect scripts in) /;

/** The words of each release in a changelog, without the sections that have no limit. */
function wordsByRelease(changelog: string) {
  const entries = changelog.split(/^## /m).slice(1);
  return entries.map((entry) => {
    const sections = entry.split(/^### /m).filter((text) => !unlimitedSection.test(text));
    const [release, ...words] = sections.join("").trim().split(/\s+/);
    return { release, words: words.length };
  });
}

test("a release's word count leaves out only its upgrade steps and changes for scripts", () => {
  const changelog = [
    "# Log\n## 2.0\na b",
    "### Changes that can affect scripts in 2.0\nc",
    "### Upgrading to 2.0\nd",
    "### Fixed\ne",
    "## 1.0\nf",
  ].join("\n");
  expect(wordsByRelease(changelog)).toEqual([
    { release: "2.0", words: 4 },
    { release: "1.0", words: 1 },
  ]);
});

test("a release has at most 1,000 words in the changelog, besides those sections", () => {
  const releases = wordsByRelease(textOf("docs/changelog.md"));
  expect(releases.map(({ release }) => release)).toContain("0.5.0");
  expect(releases.filter(({ words }) => words > 1000)).toEqual([]);
});

/** The pages that have a row in a section of the index. */
function pagesUnder(heading: string): readonly string[] {
  const sections = textOf(index).split(/^## /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? "";
  return [...section.matchAll(/^\| \[[^\]]+\]\(([\w/-]+\.md)/gm)].map(([, page]) => `docs/${page}`);
}

test("a guide has at most 1,500 words", () => {
  const guides = [...pagesUnder("Start"), ...pagesUnder("Use")];
  expect(guides).toEqual(expect.arrayContaining(["docs/tutorial.md", "docs/how-to.md"]));
  const counts = guides.map((page) => ({ page, words: textOf(page).trim().split(/\s+/).length }));
  expect(counts.filter(({ words }) => words > 1500)).toEqual([]);
});

/** Fences, indented commands and inline code. */
const code = /^ *```[^]*?^ *```|^ {4}.*|`[^`]+`/gm;
/** After a number such as 0.3, one of these shows that it is an amount. */
const unit = /\s*(?:%|(?:m?s|seconds|[kMG]B|[CG]PUs?|cores?|times|free)\b)/;

/** Finds `0.3.0` anywhere. `0.3` is also a number, so it counts only in prose, without a unit. */
function releasesNamed(text: string, releases: readonly string[]): readonly string[] {
  const number = (version: string) => `(?<![\\d.])${version.replaceAll(".", "\\.")}(?!\\.?\\d)`;
  const prose = text.replaceAll(code, "");
  return releases.filter((release) => {
    const full = new RegExp(number(release));
    const short = new RegExp(`${number(release.replace(/\.\d+$/, ""))}(?!${unit.source})`);
    return full.test(text) || short.test(prose);
  });
}

test.each([
  ["A node of 0.3.0.", true],
  ["Run `tar xf blanket-0.3.0-linux.tar.gz`.", true],
  ["Since 0.3, it waits.", true],
  ["Version 0.3 sends none.", true],
  ["A 0.3.x node", true],
  ["It takes 0.3 s, 0.3 kB and 0.35 of a card.", false],
  ["Pass `--gpus 0.3`.\n\n    train 0.3\n\n```text\nloss 0.3\n```", false],
  ["The address 10.0.3.0, and tar 0.3.7", false],
])("%j names a release: %s", (text, isNamed) => {
  expect(releasesNamed(text, ["0.3.0"])).toEqual(isNamed ? ["0.3.0"] : []);
});

test("only the pages on upgrades and compatibility name an earlier release", () => {
  const [current] = /(?<=^## )\d+\.\d+\.\d+/m.exec(textOf("docs/changelog.md")) ?? [];
  const earlier = releaseCommits.map(({ version }) => version).filter((name) => name !== current);
  expect(earlier).toContain("0.1.0");
  const allowed = new Set([
    "docs/changelog.md",
    "docs/install.md",
    "docs/protocol.md",
    "docs/contributing.md",
  ]);
  const mentions = pages
    .filter((page) => !allowed.has(page))
    .flatMap((page) => releasesNamed(textOf(page), earlier).map((name) => `${page}: ${name}`));
  expect(mentions).toEqual([]);
});
