/**
 * Goal: a reader finds every page of the manual, no link leads nowhere, and the changelog is short.
 * Method: the links of all pages, and the pages that the code names, are compared with the files
 * and their headings.
 */
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { expect, test } from "vitest";

import { brokenLinks, indexFile as index, isBroken } from "../../../scripts/manual/manual.ts";
import { readSources } from "../../../scripts/manual/sources.ts";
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
  expect(releases.map(({ release }) => release)).toContain("0.3.0");
  expect(releases.filter(({ words }) => words > 1000)).toEqual([]);
});
