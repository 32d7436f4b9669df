/**
 * Goal: help is read on any terminal: it names all commands, and all that a command takes, in lines
 * that fit. Method: the pages of all commands are made for a narrow terminal.
 */
import { beforeAll, expect, test } from "vitest";

import { commandGroups, commands, subcommands } from "../../../../src/cli/command-table.ts";
import { renderCommands, renderHelp } from "../../../../src/cli/outline/help.ts";
import { outlineAt, type Outlines } from "../../../../src/cli/outline/outline.ts";
import { readOutlines } from "../../../../src/cli/outline/read-outlines.ts";
import { renderOverview, renderShortHelp } from "../../../../src/cli/outline/short-help.ts";

let outlines: Outlines;
beforeAll(async () => {
  outlines = await readOutlines();
});

test("the complete overview has a description, three examples, and every command in one group", () => {
  const [description, examples = "", ...rest] = renderCommands(outlines, 80).split("\n\n");
  expect(description).toMatch(/^Blanket .+\.$/);
  expect(examples).toMatch(/^EXAMPLES(?:\n {2}blanket .+){3}$/);
  const groups = rest.slice(0, -1).map((group) => group.split("\n"));
  expect(groups.map(([heading]) => heading)).toEqual([
    "RUN TASKS",
    "WORK INSIDE A TASK",
    "INSPECT",
    "CONNECT",
    "MANAGE THE CLUSTER",
  ]);
  // A summary that wraps onto a second line also fails here.
  const listed = groups.map(([, ...rows]) => rows.map((row) => /^ {2}(\w+) +[A-Z]/.exec(row)?.[1]));
  expect(listed).toEqual(Object.values(commandGroups).map((group) => Object.keys(group)));
  expect(listed.flat()).toEqual(Object.keys(commands));
});

test.each(Object.keys(commands))("%s is explained in lines of 60 columns", (id) => {
  const outline = outlines[id];
  if (outline === undefined) throw new Error(`${id} has no outline`);
  const page = renderHelp(outline, 60);
  for (const { name } of outline.flags) expect(page).toContain(`--${name}`);
  const [text = "", examples] = page.split("\nEXAMPLES\n");
  expect(examples).toContain(`blanket ${id}`);
  const tooLong = text.split("\n").filter((line) => line.length > 60 && !line.startsWith("    "));
  expect(tooLong).toEqual([]);
});

test("a page shows what a command takes, what each flag does, and how to use it", () => {
  const page = renderHelp({ ...(outlines["get"] as Outlines[string]), flags: [] }, undefined);
  expect(page).toBe(`Download a task's files.

Downloads the task's directory, including its logs, from the node that has it. A
sleeping machine with wake_on_lan is woken first. If the download fails, the
partial files are removed. Anything that is left out is named on stderr, and the
exit code is 1 if that includes an unreadable file, a link outside a virtual
environment, or part of a log. A group gets a folder for each member: DIR/INDEX,
DIR/STEP or DIR/STEP/INDEX. DIR/items.tsv lists the folder, state and item of
each member of an array. DIR/blanket.items.csv adds the columns, and is safe for
spreadsheets.

USAGE
  blanket get ID [DIR]

ARGUMENTS
  ID     Task id, or a unique prefix, name or key. A name means your newest task
         with that name, or a schedule's newest run. \`last\` is your newest task.
  [DIR]  A new or empty directory, a FILE.tar.gz, or - to write a tarball to
         stdout. Default: a directory named after the short task id.

EXAMPLES
  blanket get 0e4f
  blanket get last results/frogs
  blanket get last out --changed
  blanket get last sent --inputs
  blanket get 0e4f frogs.tar.gz
  blanket get 0e4f - | tar tz
  blanket get last --file out/report.csv -o -
  blanket get nightly results --outputs
  blanket get nightly --step report --file report.pdf
`);
});

/** A long example takes several rows of a terminal. */
const rowsOf = (page) =>
  page
    .trimEnd()
    .split("\n")
    .reduce((sum, line) => sum + Math.max(Math.ceil(line.length / 80), 1), 0);

test("the short overview fits in 45 lines, and has each command once", () => {
  const page = renderOverview(outlines, 80);
  expect(rowsOf(page)).toBeLessThanOrEqual(45);
  const [, , usual, others] = page.split("\n\n");
  const described = usual.match(/(?<=^ {2})\w+(?= +[A-Z])/gm);
  const named = others.match(/(?<=\S {2,}|, |^ {4,})[a-z]+/gm);
  expect(described).toContain("run");
  const listed: string[] = [...described, ...named];
  expect(listed.toSorted()).toEqual(Object.keys(commands).toSorted());
});

test.each(Object.keys({ ...commands, ...subcommands }))(
  "the short help of %s fits in 60 lines, starts with examples and has every flag",
  (id) => {
    const outline = outlineAt(outlines, id);
    const page = renderShortHelp(id, outline, 80);
    expect(rowsOf(page)).toBeLessThanOrEqual(60);
    expect(page.split("\n\n")[1]).toMatch(/^EXAMPLES\n/);
    const names = outline.flags.map(({ name }) => name);
    expect(names).toEqual(expect.arrayContaining(Object.values(outline.usualFlags ?? {}).flat()));
    const described = page.match(/(?<=^ {2}(?:-\w, | {4})--)[\w-]+/gm) ?? [];
    const named = /^OTHER FLAGS\n(.+?)\n\n/ms.exec(page)?.[1].match(/(?<=--)\S+/g) ?? [];
    expect([...described, ...named].toSorted()).toEqual(names.toSorted());
  },
);
