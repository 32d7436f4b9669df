/**
 * Goal: every command is in the table, and the table has no other; each explains itself.
 * Method: the table is held against the files of the commands' folder, which help reads. A shell
 * reads the examples, and each command's own parser what the shell makes of them.
 */
import { readdirSync } from "node:fs";

import { expect, test } from "vitest";

import { aliases } from "../../../src/cli/command-aliases.ts";
import { commands, subcommands } from "../../../src/cli/command-table.ts";
import { commandLines, parseLine } from "../../support/command-lines.ts";

const folder = new URL("../../../src/cli/commands", import.meta.url);
const all = { ...commands, ...subcommands };

test("the table has the commands of the folder", () => {
  const files = readdirSync(folder).map((file) => file.replace(/\.ts$/, ""));
  expect(Object.keys(commands).toSorted()).toEqual(files.toSorted());
  expect(Object.keys(commands)).toEqual(expect.arrayContaining(Object.values(aliases)));
});

test.each(Object.entries(all))(
  "%s has a summary, and so has each of its flags and arguments",
  async (id, load) => {
    const { summary, flags, args } = await load();
    expect([id, summary]).toEqual([id, expect.stringMatching(/^[A-Z].*[.]$/)]);
    const texts = [
      ...Object.entries(flags).map(([name, flag]) => [name, flag.summary]),
      ...Object.entries(args).map(([name, argument]) => [name, argument.description]),
    ];
    for (const [name, text] of texts) {
      expect([name, text]).toEqual([name, expect.stringMatching(/.+[.]$/)]);
    }
  },
);

test.each(Object.entries(all))("%s has examples that it takes", async (id, load) => {
  const examples = ((await load()).examples ?? []).map(String);
  const lines = await Promise.all(examples.map(commandLines));
  const names = lines.map((words) => words.map(([name = ""]) => aliases[name] ?? name));
  for (const [index, example] of examples.entries()) {
    expect([example, names[index]]).toEqual([example, expect.arrayContaining([id.split(" ")[0]])]);
  }
  expect(examples).not.toEqual([]);
  for (const words of lines.flat()) {
    await expect(parseLine(words), words.join(" ")).resolves.toBeDefined();
  }
});
