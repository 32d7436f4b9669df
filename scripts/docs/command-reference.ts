import {
  connectionFlags,
  filterFlags,
  flagSentence,
  jsonFlag,
  type FlagTable,
} from "../../src/cli/flags/flag-table.ts";
import { nodeFlags } from "../../src/cli/flags/node-flags.ts";
import { makeOutlines } from "../../src/cli/outline/make-outlines.ts";
import {
  byGroup,
  formsOf,
  labelOf,
  outlineAt,
  type Outline,
  type OutlinedFlag,
  type Outlines,
} from "../../src/cli/outline/outline.ts";

/** Flags that are described once, under their own heading. */
interface FlagGroup {
  readonly heading: string;
  readonly flags: readonly OutlinedFlag[];
}

/** A row of a table of flags or arguments. */
type Row = readonly [label: string, text: string];

/** Each of these groups has the flags that its commands share, and that no earlier group has. */
const commandsByGroup = {
  "Task flags": ["run", "submit", "edit"],
  "Waiting flags": ["run", "submit", "schedule run"],
  "Submission flags": ["run", "submit"],
  "Edit flags": ["edit", "retry", "schedule edit"],
  "Schedule flags": ["schedule add", "schedule edit"],
};

/** A shorter description is repeated, because reading it takes less time than following a link. */
const linkedWordsMin = 13;

const jsonFlags = outlined(jsonFlag);

const sharedIntroduction =
  "Each command names the groups that it accepts. If it lists a flag of the same name itself, its own description applies.";

/** The generated part of docs/cli.md: the shared flags, then every command under its group. */
export async function renderCommandReference(): Promise<string> {
  const outlines = await makeOutlines();
  const groups = flagGroups(outlines);
  const describeOnce = createDescriber();
  const shared = groups.map(({ heading, flags }) => {
    const rows = describeOnce(heading, flags.map(rowOf));
    return `### ${heading}\n\n${table("flag", rows)}`;
  });
  const render = (id: string, outline: Outline) => renderSection(id, outline, groups, describeOnce);
  const sections = byGroup(outlines).flatMap(([heading, commands]) => [
    `## ${heading}`,
    ...commands.flatMap(([id, outline]) => [
      render(id, outline),
      ...Object.entries(outline.subcommands ?? {}).map(([word, subcommand]) =>
        render(`${id} ${word}`, subcommand),
      ),
    ]),
  ]);
  return `${["## Shared flags", sharedIntroduction, ...shared, ...sections].join("\n\n")}\n`;
}

function flagGroups(outlines: Outlines): readonly FlagGroup[] {
  const groups: FlagGroup[] = [
    { heading: "Connection flags", flags: outlined(connectionFlags) },
    { heading: "Filter flags", flags: outlined(filterFlags) },
    { heading: "Node flags", flags: outlined(nodeFlags) },
  ];
  for (const [heading, ids] of Object.entries(commandsByGroup)) {
    const [first = [], ...others] = ids.map((id) => outlineAt(outlines, id)?.flags ?? []);
    const taken = [...jsonFlags, ...groups.flatMap(({ flags }) => flags)];
    const common = first.filter((flag) => others.every((flags) => hasFlag(flags, flag)));
    groups.push({ heading, flags: common.filter((flag) => !hasFlag(taken, flag)) });
  }
  return groups;
}

function outlined(flags: FlagTable): readonly OutlinedFlag[] {
  return Object.entries(flags).map(([name, row]) => ({ name, ...row, summary: flagSentence(row) }));
}

function hasFlag(flags: readonly OutlinedFlag[], wanted: OutlinedFlag): boolean {
  return flags.some((flag) => formsOf(flag) === formsOf(wanted) && flag.summary === wanted.summary);
}

function rowOf(flag: OutlinedFlag): Row {
  return [formsOf(flag), flag.summary];
}

type Describer = (heading: string, rows: readonly Row[]) => readonly Row[];

/** Replaces a long description that an earlier section has with a link to that section. */
function createDescriber(): Describer {
  const firstHeadings = new Map<string, string>();
  return (heading, rows) =>
    rows.map(([label, text]) => {
      if (text.split(" ").length < linkedWordsMin) return [label, text];
      const key = `${label} ${text}`;
      const first = firstHeadings.get(key);
      if (first !== undefined) return [label, `As in ${linkTo(first)}.`];
      firstHeadings.set(key, heading);
      return [label, text];
    });
}

function renderSection(
  id: string,
  { usage, args, flags, ...texts }: Outline,
  groups: readonly FlagGroup[],
  describeOnce: Describer,
): string {
  const heading = `blanket ${id}`;
  const accepted = groups.filter(
    (group) => group.flags.filter((flag) => hasFlag(flags, flag)).length > group.flags.length / 2,
  );
  const shared = [...jsonFlags, ...accepted.flatMap((group) => group.flags)];
  const own = flags.filter((flag) => !hasFlag(shared, flag));
  const argumentRows = args.map((argument): Row => [labelOf(argument), argument.summary]);
  const examples = texts.examples.filter((example) => example !== `blanket ${usage}`);
  const parts = [
    `### ${heading}`,
    `    blanket ${usage}`,
    asMarkdown(texts.summary),
    asMarkdown(texts.description),
    table("argument", describeOnce(heading, argumentRows)),
    table("flag", describeOnce(heading, own.map(rowOf))),
    sharedSentence(flags, own, accepted),
    examples.map((example) => `    ${example}`).join("\n"),
  ];
  return parts.filter((part) => part !== "").join("\n\n");
}

/** Links to the groups that a command accepts, and names the flags in them that it lacks. */
function sharedSentence(
  flags: readonly OutlinedFlag[],
  own: readonly OutlinedFlag[],
  accepted: readonly FlagGroup[],
): string {
  const ownNames = new Set(own.map(({ name }) => name));
  const links = accepted.map((group) => {
    const lacking = group.flags.filter((flag) => !hasFlag(flags, flag) && !ownNames.has(flag.name));
    const exceptions = lacking.map(({ name }) => `\`--${name}\``).join(", ");
    return `${linkTo(group.heading)}${lacking.length === 0 ? "" : ` (except ${exceptions})`}`;
  });
  if (flags.some((flag) => hasFlag(jsonFlags, flag))) links.push("[`--json`](#output)");
  return links.length === 0 ? "" : `Shared flags: ${links.join(", ")}.`;
}

function linkTo(heading: string): string {
  const text = heading.toLowerCase();
  return `[${text}](#${text.replaceAll(" ", "-")})`;
}

function table(heading: string, rows: readonly Row[]): string {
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
      /\bdocs\/([a-z-]+)\.md(#[a-z\d-]+)?/g,
      (_all, page: string, place = "") => `[${page}.md](${page}.md${place})`,
    )
    .replaceAll(
      /(?<![`\w$-])(?:--[a-z][\w-]*|\$[A-Z_]+(?:=1|\/\w+)?)(?![`\w])/g,
      (code) => `\`${code}\``,
    );
}
