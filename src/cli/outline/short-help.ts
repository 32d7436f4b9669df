/** The pages of `--help`, which fit on a screen. They name whatever they do not describe. */
import { connectionFlags } from "../flags/flag-table.ts";
import { flagRow, list, renderIntro, subcommandList, wrap, argumentList } from "./help.ts";
import { byGroup, type Outline, type Outlines } from "./outline.ts";

/** In the order in which a newcomer needs them. */
const usualCommands = [
  "run",
  "submit",
  "schedule",
  "ps",
  "top",
  "show",
  "why",
  "logs",
  "get",
  "shell",
  "cancel",
  "retry",
  "node",
  "add",
  "login",
  "doctor",
];

/** At 80 columns. */
const linesMax = 60;
const examplesMax = 6;

/** `blanket --help`. */
export function renderOverview(outlines: Outlines, columns: number | undefined): string {
  const usual = usualCommands.map((id) => [id, outlines[id]?.summary ?? ""] as const);
  const others = byGroup(outlines).map(([heading, commands]) => {
    const ids = commands.map(([id]) => id).filter((id) => !usualCommands.includes(id));
    return [heading, ids.join(", ")] as const;
  });
  const more =
    "Run `blanket COMMAND --help` for examples and the usual flags, `blanket help COMMAND` for everything about it, `blanket help --all` for all commands, and `blanket help --skill` for a coding agent's skill file.";
  return [
    renderIntro(columns),
    list("COMMANDS", usual, columns),
    list("OTHER COMMANDS", others, columns),
    `${wrap(more, columns)}\n`,
  ].join("\n");
}

/** `blanket COMMAND --help`. It has as many paragraphs of the description as fit. */
export function renderShortHelp(id: string, outline: Outline, columns: number | undefined): string {
  const paragraphs = outline.description.split("\n\n").filter((text) => text !== "");
  const lines = () => renderPage(id, outline, paragraphs, 80).match(/.{1,80}\n?|\n/g)?.length ?? 0;
  while (paragraphs.length > 0 && lines() > linesMax) paragraphs.pop();
  return renderPage(id, outline, paragraphs, columns);
}

function renderPage(
  id: string,
  outline: Outline,
  paragraphs: readonly string[],
  columns: number | undefined,
): string {
  const { summary, usage, flags } = outline;
  const examples = outline.examples.slice(0, examplesMax).map((example) => `  ${example}\n`);
  const own = flags.map(({ name }) => name).filter((name) => !Object.hasOwn(connectionFlags, name));
  const usual = Object.entries(outline.usualFlags ?? { Flags: own });
  const sections = usual.map(([heading, names]) => {
    const rows = names.flatMap((name) => flags.filter((flag) => flag.name === name)).map(flagRow);
    const isCut = outline.usualFlags !== undefined;
    const shown = rows.map(([label, text]) => [label, isCut ? firstSentence(text) : text] as const);
    return list(heading.toUpperCase(), shown, columns);
  });
  const others = flags
    .filter(({ name }) => !usual.some(([, names]) => names.includes(name)))
    .map(({ name }) => `--${name}`);
  return [
    `${wrap(summary, columns)}\n`,
    `EXAMPLES\n${examples.join("")}`,
    `USAGE\n  blanket ${usage}\n`,
    ...paragraphs.map((paragraph) => `${wrap(paragraph, columns)}\n`),
    subcommandList(outline, columns),
    // The usage already says all that the row for a command after `--` would.
    usage.endsWith(`${id} -- COMMAND…`) ? "" : argumentList(outline, columns),
    ...sections,
    others.length === 0 ? "" : `OTHER FLAGS\n  ${wrap(others.join(" "), columns, "  ")}\n`,
    `${wrap(`Run \`blanket help ${id}\` for the complete help.`, columns)}\n`,
  ]
    .filter((part) => part !== "")
    .join("\n");
}

export function firstSentence(text: string): string {
  return /^.*?\w\.(?= [A-Z`-])/.exec(text)?.[0] ?? text;
}
