import {
  connectionFlags,
  filterFlags,
  flagSentence,
  type FlagTable,
} from "../../src/cli/flags/flag-table.ts";
import { nodeFlags } from "../../src/cli/flags/node-flags.ts";
import { makeOutlines } from "../../src/cli/outline/make-outlines.ts";
import {
  formsOf,
  labelOf,
  type Outline,
  type OutlinedFlag,
} from "../../src/cli/outline/outline.ts";

/** Flags that many commands share are described once. */
const groups = [
  { heading: "Flags that find a node", flags: outlined(connectionFlags) },
  { heading: "Flags that choose tasks", flags: outlined(filterFlags) },
  { heading: "Flags that configure a node", flags: outlined(nodeFlags) },
];

/** All commands, each with a section of its own. */
export async function renderCommandReference(): Promise<string> {
  const outlines = Object.entries(await makeOutlines());
  const shared = groups.map(({ heading, flags }) => `## ${heading}\n\n${flagTable(flags)}`);
  const sections = outlines.map(([id, outline]) => renderSection(id, outline));
  return `${[...shared, ...sections].join("\n\n")}\n`;
}

function outlined(flags: FlagTable): readonly OutlinedFlag[] {
  return Object.entries(flags).map(([name, row]) => ({ name, ...row, summary: flagSentence(row) }));
}

function renderSection(id: string, { usage, args, flags, ...texts }: Outline): string {
  const has = (wanted: OutlinedFlag) =>
    flags.some(({ name, summary }) => name === wanted.name && summary === wanted.summary);
  // One of them alone has the name by chance; one that differs is told here.
  const shared = groups.filter((group) => group.flags.filter(has).length > 1);
  const links = shared.map(({ heading }) => `[${heading.toLowerCase()}](#${anchorOf(heading)})`);
  const names = new Set(shared.flatMap((group) => group.flags.filter(has).map(({ name }) => name)));
  const own = flags.filter(({ name }) => !names.has(name));
  const parts = [
    `## blanket ${id}`,
    `    blanket ${usage}`,
    asMarkdown(texts.summary),
    asMarkdown(texts.description),
    table(
      "argument",
      args.map((argument) => [labelOf(argument), argument.summary]),
    ),
    flagTable(own),
    links.length === 0 ? "" : `It also has the ${links.join(" and the ")}.`,
    texts.examples.map((example) => `    ${example}`).join("\n"),
  ];
  return parts.filter((part) => part !== "").join("\n\n");
}

function flagTable(flags: readonly OutlinedFlag[]): string {
  return table(
    "flag",
    flags.map((flag) => [formsOf(flag), flag.summary]),
  );
}

function table(heading: string, rows: readonly (readonly [string, string])[]): string {
  if (rows.length === 0) return "";
  const escaped = rows.map(([name, text]) =>
    `| \`${name}\` | ${asMarkdown(text)} |`.replaceAll(/(?<=\S)\|(?=\S)/g, "\\|"),
  );
  return [`| ${heading} | |`, "|---|---|", ...escaped].join("\n");
}

/** Pages that the text names become links, flags and variables become code. */
function asMarkdown(text: string): string {
  return text
    .split("\n\n")
    .map((paragraph) => (paragraph.startsWith("    ") ? paragraph : linked(paragraph)))
    .join("\n\n");
}

function linked(text: string): string {
  return text
    .replaceAll(
      /\bdocs\/([a-z-]+)\.md(#[a-z-]+)?/g,
      (_all, page: string, place = "") => `[${page}](${page}.md${place})`,
    )
    .replaceAll(
      /(?<![`\w$-])(?:--[a-z][\w-]*|\$[A-Z_]+(?:=1|\/\w+)?)(?![`\w])/g,
      (code) => `\`${code}\``,
    );
}

function anchorOf(heading: string): string {
  return heading.toLowerCase().replaceAll(" ", "-");
}
