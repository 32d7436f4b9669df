import {
  connectionFlags,
  filterFlags,
  flagSentence,
  type FlagTable,
} from "../../src/cli/flags/flag-table.ts";
import { nodeFlags } from "../../src/cli/flags/node-flags.ts";
import { makeOutlines } from "../../src/cli/outline/make-outlines.ts";
import {
  byGroup,
  formsOf,
  labelOf,
  type Outline,
  type OutlinedFlag,
} from "../../src/cli/outline/outline.ts";

/** Flags that many commands share are described once. */
const groups = [
  { heading: "Connection flags", flags: outlined(connectionFlags) },
  { heading: "Filter flags", flags: outlined(filterFlags) },
  { heading: "Node flags", flags: outlined(nodeFlags) },
];

/** The generated part of docs/cli.md: the shared flags, then every command under its group. */
export async function renderCommandReference(): Promise<string> {
  const shared = groups.map(({ heading, flags }) => `### ${heading}\n\n${flagTable(flags)}`);
  const sections = byGroup(await makeOutlines()).flatMap(([heading, commands]) => [
    `## ${heading}`,
    ...commands.flatMap(([id, outline]) => [
      renderSection(id, outline),
      ...Object.entries(outline.subcommands ?? {}).map(([word, subcommand]) =>
        renderSection(`${id} ${word}`, subcommand),
      ),
    ]),
  ]);
  return `${["## Shared flags", ...shared, ...sections].join("\n\n")}\n`;
}

function outlined(flags: FlagTable): readonly OutlinedFlag[] {
  return Object.entries(flags).map(([name, row]) => ({ name, ...row, summary: flagSentence(row) }));
}

function renderSection(id: string, { usage, args, flags, ...texts }: Outline): string {
  const has = (wanted: OutlinedFlag) =>
    flags.some(({ name, summary }) => name === wanted.name && summary === wanted.summary);
  // A single match may be a coincidence. A flag that differs from the shared one is listed here.
  const shared = groups.filter((group) => group.flags.filter(has).length > 1);
  const links = shared.map(({ heading }) => `[${heading.toLowerCase()}](#${anchorOf(heading)})`);
  const names = new Set(shared.flatMap((group) => group.flags.filter(has).map(({ name }) => name)));
  const own = flags.filter(({ name }) => !names.has(name));
  const parts = [
    `### blanket ${id}`,
    `    blanket ${usage}`,
    asMarkdown(texts.summary),
    asMarkdown(texts.description),
    table(
      "argument",
      args.map((argument) => [labelOf(argument), argument.summary]),
    ),
    flagTable(own),
    links.length === 0 ? "" : `Also accepts the ${links.join(" and the ")}.`,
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
  return [`| ${heading} | description |`, "|---|---|", ...escaped].join("\n");
}

/** Turns docs/ paths into links, and flags and variables into code spans. */
function asMarkdown(text: string): string {
  return text
    .split("\n\n")
    .map((paragraph) => (paragraph.startsWith("    ") ? paragraph : linked(paragraph)))
    .join("\n\n");
}

function linked(text: string): string {
  // Odd parts are already code spans.
  return text
    .split(/(`[^`]*`)/)
    .map((part, index) => (index % 2 === 1 ? part : markUp(part)))
    .join("");
}

function markUp(text: string): string {
  return text
    .replaceAll(
      /\bdocs\/([a-z-]+)\.md(#[a-z-]+)?/g,
      (_all, page: string, place = "") => `[${page}.md](${page}.md${place})`,
    )
    .replaceAll(
      /(?<![`\w$-])(?:--[a-z][\w-]*|\$[A-Z_]+(?:=1|\/\w+)?)(?![`\w])/g,
      (code) => `\`${code}\``,
    );
}

function anchorOf(heading: string): string {
  return heading.toLowerCase().replaceAll(" ", "-");
}
