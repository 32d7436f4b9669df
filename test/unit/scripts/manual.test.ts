/**
 * Goal: the build turns the manual into a tree that the web UI can show safely, or fails.
 * Method: small manuals are built from strings.
 */
import { expect, test } from "vitest";

import { buildManual } from "../../../scripts/manual/manual.ts";
import { findTags, parseDocument } from "../../../scripts/manual/markdown.ts";

function build(pages: Record<string, string>) {
  const files = Object.entries({ "docs/README.md": "# Index", ...pages });
  const documents = new Map(files.map(([file, text]) => [file, parseDocument(file, text)]));
  const others = ["LICENSE", "docs/decisions", "docs/images/a.png"];
  const exists = (path: string) => documents.has(path) || others.includes(path);
  return buildManual({ documents, exists }, (file) => ({ src: `assets/${file}` }));
}

function bodyOf(markdown: string, others = {}) {
  const { pages } = build({ "docs/a.md": `# A\n\n${markdown}`, ...others });
  return pages.find(({ path }) => path === "manual/a")?.body ?? [];
}

const attributesIn = (body, ...names) => findTags(body, names).map((tag) => tag.attributes);

test.for([
  ["[x](gone.md)", "docs/gone.md"],
  ["[x](README.md#gone)", "docs/README.md#gone"],
  ["[x](#gone)", "docs/a.md#gone"],
  ["```sh\n# comment\n```\n[x](#comment)", "docs/a.md#comment"],
  ["![x](images/gone.png)", "docs/images/gone.png"],
  ["[x][ref]\n\n[ref]: gone.md", "docs/gone.md"],
  ["[x](//example.com)", "docs/example.com"],
])("a broken link fails the build: %j", ([markdown, target]) => {
  expect(() => bodyOf(markdown)).toThrow(`docs/a.md links to ${target}`);
});

test("a page without a title fails the build", () => {
  expect(() => build({ "docs/a.md": "Text" })).toThrow("docs/a.md has no title");
});

test("headings get GitHub's anchors", () => {
  const body = bodyOf("## The `on_lost` key: [why](#a)?\n## Größe & 0.3.0\n## A\n## A");
  const ids = attributesIn(body, "h2").map((attributes) => attributes?.["id"]);
  expect(ids).toEqual(["the-on_lost-key-why", "größe--030", "a-1", "a-2"]);
});

test("HTML stays text, and comments are dropped", () => {
  const body = bodyOf(
    "<script>run()</script>\n\n<!-- one\n\ntwo -->\n\nA <b>b</b><!-- c --> `<!-- d -->` [e](javascript:run())",
  );
  const code = { name: "code", children: ["<!-- d -->"] };
  expect(body).toEqual([
    { name: "p", children: ["<script>run()</script>"] },
    { name: "p", children: ["A ", "<b>", "b", "</b>", " ", code, " [e](javascript:run())"] },
  ]);
});

test("a table is aligned by class", () => {
  const body = bodyOf("| a | b |\n|---|--:|\n| 1 | 2 |");
  expect(attributesIn(body, "td")).toEqual([undefined, { class: "align-right" }]);
});

test("links stay in the UI, open another site in a new tab, or become text", () => {
  const body = bodyOf(
    "[1](README.md) [2](#a) [3](../README.md) [4](decisions/b.md#b) [5](https://example.com) [6](../LICENSE) ![7](images/a.png)",
    { "README.md": "# Blanket", "docs/decisions/b.md": "# B" },
  );
  expect(attributesIn(body, "a", "span", "img")).toEqual([
    { href: "manual" },
    { href: "manual/a#a" },
    { href: "manual/readme" },
    { href: "manual/decisions-b#b" },
    { href: "https://example.com", target: "_blank", rel: "noreferrer" },
    { title: "LICENSE in the repository" },
    { src: "assets/docs/images/a.png", alt: "7" },
  ]);
});

test("the index becomes the navigation, and the folder of decisions a list", () => {
  const { chapters, pages } = build({
    "docs/README.md":
      "# Index\n[Intro](a.md)\n## Use\n| page | contents |\n|---|---|\n| [First](a.md) | [why](decisions) |",
    "docs/a.md": "# A",
    "docs/decisions/b.md": "# B",
  });
  expect(chapters).toEqual([{ title: "Use", links: [{ label: "First", path: "manual/a" }] }]);
  const list = pages.find(({ path }) => path === "manual/decisions");
  expect(attributesIn(list?.body, "a")).toEqual([{ href: "manual/decisions-b" }]);
});
