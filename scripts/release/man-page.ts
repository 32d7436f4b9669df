/** blanket(1), from the same outlines as `blanket help` and docs/cli.md. */
import {
  byGroup,
  formsOf,
  labelOf,
  type Outline,
  type Outlines,
} from "../../src/cli/outline/outline.ts";

export function manPage(outlines: Outlines, version: string, day: string): string {
  const sections = byGroup(outlines).flatMap(([heading, commands]) => [
    `.SH ${escape(heading.toUpperCase())}`,
    ...commands.flatMap(([id, outline]) => command(id, outline)),
  ]);
  return [
    `.TH BLANKET 1 ${day} "Blanket ${version}"`,
    ".SH NAME",
    "blanket \\- run commands as tasks on a cluster of your machines",
    ".SH SYNOPSIS",
    "\\fBblanket\\fR COMMAND [ARGUMENTS] [FLAGS]",
    ...sections,
    ".SH SEE ALSO",
    "The manual starts at docs/README.md in Blanket's directory.\n",
  ].join("\n");
}

function command(id: string, outline: Outline): readonly string[] {
  const { usage, summary, description, args, flags, examples, subcommands = {} } = outline;
  const paragraphs = [summary, ...description.split("\n\n")].filter((text) => text !== "");
  return [
    `.SS blanket ${escape(id)}`,
    `\\fBblanket ${escape(usage)}\\fR`,
    ...paragraphs.map((text) => (text.startsWith("    ") ? code(text) : `.PP\n${escape(text)}`)),
    ...args.map((argument) => item(labelOf(argument), argument.summary)),
    ...flags.map((flag) => item(formsOf(flag), flag.summary)),
    ...(examples.length === 0 ? [] : [code(examples.map((line) => `    ${line}`).join("\n"))]),
    ...Object.entries(subcommands).flatMap(([word, each]) => command(`${id} ${word}`, each)),
  ];
}

function item(label: string, text: string): string {
  return `.TP\n\\fB${escape(label)}\\fR\n${escape(text)}`;
}

function code(text: string): string {
  return `.PP\n.nf\n${escape(text)}\n.fi`;
}

/** Keeps hyphens and quotes as typed, so that examples can be pasted into a shell. */
function escape(text: string): string {
  return text
    .replaceAll("\\", "\\e")
    .replaceAll("-", "\\-")
    .replaceAll("'", "\\(aq")
    .replaceAll("`", "\\(ga")
    .replaceAll(/^\./gm, "\\&.")
    .replaceAll(/\P{ASCII}/gu, (char) => {
      const hex = (char.codePointAt(0) ?? 0).toString(16).toUpperCase();
      return `\\[u${hex.padStart(4, "0")}]`;
    });
}
