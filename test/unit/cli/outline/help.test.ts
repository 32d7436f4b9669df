/**
 * Goal: help is read on any terminal: it names all commands, and all that a command takes, in lines
 * that fit. Method: the pages of all commands are made for a narrow terminal.
 */
import { beforeAll, expect, test } from "vitest";

import { commands } from "../../../../src/cli/command-table.ts";
import { renderCommands, renderHelp } from "../../../../src/cli/outline/help.ts";
import type { Outlines } from "../../../../src/cli/outline/outline.ts";
import { readOutlines } from "../../../../src/cli/outline/read-outlines.ts";

let outlines: Outlines;
beforeAll(async () => {
  outlines = await readOutlines();
});

test("the list has every command", () => {
  const lines = renderCommands(outlines, 80).split("\n");
  for (const id of Object.keys(commands)) {
    expect(lines).toContainEqual(expect.stringMatching(new RegExp(`^  ${id} +[A-Z]`)));
  }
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
  expect(page).toBe(`Fetch all files of a task, from whichever node has them.

USAGE
  blanket get ID [DIR]

ARGUMENTS
  ID     An id or its first digits; \`last\` is the newest task.
  [DIR]  A new or empty directory, a FILE.tar.gz, or - for a tar.gz on stdout.
         Default: the id's first digits.

Logs are among them. What breaks off leaves nothing behind.

EXAMPLES
  blanket get 0e4f
  blanket get last results/frogs
  blanket get 0e4f frogs.tar.gz
  blanket get 0e4f - | tar tz
`);
});
