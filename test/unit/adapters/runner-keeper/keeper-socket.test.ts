/**
 * Goal: a daemon that can open no more files lives on without a keeper, and says why.
 * Method: a process of its own, which may open few, takes all but one of them.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";

import { expect, it } from "vitest";

import { tempDirectory } from "../../../support/temp-directory.ts";

const module = new URL("../../../../src/adapters/runner-keeper/keeper-socket.ts", import.meta.url);

const script = `
  import { closeSync, openSync } from "node:fs";
  import { startKeeper } from "${module.href}";
  const files = [];
  try {
    for (;;) files.push(openSync("/dev/null", "r"));
  } catch {
    closeSync(files.pop());
  }
  let said = "it was started";
  try {
    const keeper = { nodeBinary: "node", keeperEntry: "/nowhere", keeperFlags: [] };
    startKeeper({ ...keeper, dataDirectory: process.argv[1] }, "keeper");
  } catch (error) {
    said = error.message;
  }
  for (const file of files) closeSync(file);
  setImmediate(() => process.stdout.write(said));
`;

it("a keeper that can't be started for want of files is refused with that reason", async () => {
  const directory = await tempDirectory();
  mkdirSync(`${directory}/keeper`);
  const command = 'ulimit -n 256; exec "$0" --input-type=module -e "$1" "$2"';
  const said = execFileSync("sh", ["-c", command, process.execPath, script, directory]);
  expect(said.toString()).toBe("too many open files");
});
