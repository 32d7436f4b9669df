import { displayWidth } from "../present/width.ts";
import {
  byGroup,
  formsOf,
  labelOf,
  type Outline,
  type OutlinedFlag,
  type Outlines,
} from "./outline.ts";

/** Longer lines are hard to read, however wide the terminal is. */
const columnsMax = 100;
/** A longer label gets a line of its own. */
const labelColumnsMax = 30;

const tagline = "Blanket runs commands as tasks on a peer-to-peer cluster of your machines.";

/** These must work as typed, in this order, on a fresh install. */
const firstSteps = [
  ["blanket node", "start a node and leave it running"],
  ["blanket run --follow -- echo hello", "in another terminal, run a task"],
  ["blanket ps", "list recent tasks"],
] as const;

type Row = readonly [label: string, text: string];

export function renderIntro(columns: number | undefined): string {
  const exampleWidth = Math.max(...firstSteps.map(([line]) => line.length));
  const examples = firstSteps.map(([line, note]) => `  ${line.padEnd(exampleWidth)}  # ${note}\n`);
  return `${wrap(tagline, columns)}\n\nEXAMPLES\n${examples.join("")}`;
}

/** `blanket help --all`. */
export function renderCommands(outlines: Outlines, columns: number | undefined): string {
  // Pad every name to the same width, so that the groups line up.
  const nameWidth = Math.max(...Object.keys(outlines).map((id) => id.length));
  const groups = byGroup(outlines).map(([heading, commands]) =>
    list(
      heading.toUpperCase(),
      commands.map(([id, { summary }]) => [id.padEnd(nameWidth), summary]),
      columns,
    ),
  );
  return [
    renderIntro(columns),
    ...groups,
    `${wrap("Run `blanket help COMMAND` for a command's flags and examples.", columns)}\n`,
  ].join("\n");
}

/** `blanket help COMMAND`. */
export function renderHelp(outline: Outline, columns: number | undefined): string {
  const { summary, usage, flags, description, examples } = outline;
  const paragraphs = description.split("\n\n").map((paragraph) => wrap(paragraph, columns));
  return [
    `${wrap(summary, columns)}\n`,
    description === "" ? "" : `${paragraphs.join("\n\n")}\n`,
    `USAGE\n  blanket ${usage}\n`,
    subcommandList(outline, columns),
    argumentList(outline, columns),
    list("FLAGS", flags.map(flagRow), columns),
    `EXAMPLES\n${examples.map((example) => `  ${example}\n`).join("")}`,
  ]
    .filter((part) => part !== "")
    .join("\n");
}

export function subcommandList({ subcommands = {} }: Outline, columns: number | undefined): string {
  const rows = Object.entries(subcommands).map(([word, { summary }]): Row => [word, summary]);
  return list("SUBCOMMANDS", rows, columns);
}

export function argumentList({ args }: Outline, columns: number | undefined): string {
  const rows = args.map((argument): Row => [labelOf(argument), argument.summary]);
  return list("ARGUMENTS", rows, columns);
}

export function flagRow(flag: OutlinedFlag): Row {
  return [`${flag.char === undefined ? "    " : ""}${formsOf(flag)}`, flag.summary];
}

export function list(heading: string, rows: readonly Row[], columns: number | undefined): string {
  if (rows.length === 0) return "";
  const widths = rows.map(([label]) => displayWidth(label));
  const width = Math.max(...widths.filter((one) => one <= labelColumnsMax), 0);
  const indent = " ".repeat(width + 4);
  const lines = rows.map(([label, text]) => {
    const own =
      displayWidth(label) > width ? `  ${label}\n${indent}` : `  ${label.padEnd(width)}  `;
    return `${own}${wrap(text, columns, indent)}\n`;
  });
  return `${heading}\n${lines.join("")}`;
}

/** Wraps at spaces. Text indented by four spaces is code and is left unchanged. */
export function wrap(text: string, columns = 80, indent = ""): string {
  if (text.startsWith("    ")) return text;
  const width = Math.max(Math.min(columns, columnsMax) - indent.length, 20);
  const lines: string[] = [];
  let line = "";
  for (const word of text.split(" ")) {
    if (line !== "" && displayWidth(line) + 1 + displayWidth(word) > width) {
      lines.push(line);
      line = word;
    } else {
      line = line === "" ? word : `${line} ${word}`;
    }
  }
  return [...lines, line].join(`\n${indent}`);
}
