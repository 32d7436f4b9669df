import { chmodSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { findCommand } from "../../src/cli/command-line.ts";
import { commands, subcommands } from "../../src/cli/command-table.ts";
import { shell } from "./shell.ts";
import { tempDirectory } from "./temp-directory.ts";

/** What a line of the documentation may start, and what stands for it here. */
const programs = {
  // Writes its arguments to a file of its own, and prints an id for whatever may read it.
  blanket: `for word; do printf '%s\\0' "$word"; done > "heard/$$"; trap '' PIPE; echo 0e4f || :`,
  "0e4f": "exit 0",
  ssh: 'shift; exec "$@"',
  crontab: "exit 0",
  jq: "cat",
  tar: "cat",
};

/** The words behind each `blanket` of a line, as bash makes them. */
export async function commandLines(line: string): Promise<readonly (readonly string[])[]> {
  const directory = await tempDirectory();
  for (const [name, script] of Object.entries(programs)) {
    writeFileSync(join(directory, name), `#!/bin/sh\n${script}\n`);
    chmodSync(join(directory, name), 0o755);
  }
  const heard = join(directory, "heard");
  mkdirSync(heard);
  mkdirSync(join(directory, "backup"));
  writeFileSync(join(directory, "backup", "tasks.jsonl"), "");
  const ended = await shell(`cd '${directory}' && PATH=$PWD:$PATH && ${line}`);
  if (ended.code !== 0) throw new Error(`${line} does not run: ${ended.err}`);
  return readdirSync(heard).map((file) =>
    readFileSync(join(heard, file), "utf8").split("\0").slice(0, -1),
  );
}

/** The flags and arguments that a command gets from these words, without running it. */
export async function parseLine(words: readonly string[]) {
  const { id = "node", argv } = findCommand(words, (one) => Object.hasOwn(subcommands, one));
  const Loaded = await { ...commands, ...subcommands }[id]();
  const { flags, args } = await new Loaded(id, argv).parse(Loaded);
  return { id, ...args, ...flags };
}
