/**
 * Goal: links to places in docs/cli.md lead there, though its headings are made, and it has every
 * name that a command can be called by, and every flag of each command.
 * Method: the links of all pages are held against the headings, and the links to shared flags are
 * followed as a reader would.
 */
import { readdirSync, readFileSync } from "node:fs";

import { expect, test } from "vitest";

import { aliases } from "../../../src/cli/command-aliases.ts";
import { makeOutlines } from "../../../src/cli/outline/make-outlines.ts";
import type { Outlines } from "../../../src/cli/outline/outline.ts";

const docs = new URL("../../../docs/", import.meta.url);
const textOf = (file: string) => readFileSync(new URL(file, docs), "utf8");
const page = textOf("cli.md");

/** A heading gives its place a name. */
const places = (page.match(/^#+ .*$/gm) ?? []).map(
  (heading) => `#${heading.replace(/^#+ /, "").toLowerCase().replaceAll(" ", "-")}`,
);

test("other names of commands are told", () => {
  for (const alias of Object.keys(aliases)) expect(page).toContain(`blanket ${alias}`);
});

test("links to places in it lead there", () => {
  const files = readdirSync(docs, { recursive: true, encoding: "utf8" });
  const pages = ["../README.md", ...files.filter((file) => file.endsWith(".md"))];
  const links = [
    ...pages.flatMap((file) => textOf(file).match(/(?<=cli\.md)#[^)]+(?=\))/g) ?? []),
    ...(page.match(/(?<=\]\()#[^)]+(?=\))/g) ?? []),
  ];
  expect(links).toContain("#blanket-progress");
  expect(places).toEqual(expect.arrayContaining(links));
});

function sectionOf(heading: string): string {
  const sections = page.split(/^#+ /m);
  return sections.find((text) => text.toLowerCase().startsWith(`${heading}\n`)) ?? "";
}

function flagsListedIn(section: string): string[] {
  return section.match(/(?<=^\| `(?:-\w, )?--)[\w-]+/gm) ?? [];
}

/** The flags in a command's own table, and in the groups that it links to. */
function flagsShownFor(id: string): string[] {
  const section = sectionOf(`blanket ${id}`);
  const [sentence = ""] = /^Shared flags: .*/m.exec(section) ?? [];
  const links = sentence.matchAll(/\[([^\]]+)\]\([^)]+\)(?: \(except ([^)]+)\))?/g);
  const shared = [...links].flatMap(([, group, exceptions = ""]) =>
    group === "`--json`"
      ? ["json"]
      : flagsListedIn(sectionOf(group)).filter((name) => !exceptions.includes(`\`--${name}\``)),
  );
  const own = flagsListedIn(section);
  return [...own, ...shared.filter((name) => !own.includes(name))].toSorted();
}

function flagsByCommand(outlines: Outlines, prefix = ""): [id: string, names: string[]][] {
  return Object.entries(outlines).flatMap(([word, { flags, subcommands = {} }]) => [
    [`${prefix}${word}`, flags.map(({ name }) => name).toSorted()],
    ...flagsByCommand(subcommands, `${prefix}${word} `),
  ]);
}

test("each command shows each of its flags once, in its table or through a link", async () => {
  const commands = flagsByCommand(await makeOutlines());
  expect(commands.map(([id]) => id)).toContain("schedule add");
  expect(commands.map(([id]) => [id, flagsShownFor(id)])).toEqual(commands);
});
