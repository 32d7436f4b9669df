/** Goal: a node does not start with data that is needlessly open to other users. */
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { execa } from "execa";
import { expect, onTestFinished, test } from "vitest";

import { needsRoot } from "../../support/needs.ts";

needsRoot();

const users = { node: 54_321, other: 54_322 };
const module = new URL("../../../src/node/data-directory.ts", import.meta.url).href;
const script = `const { closeNodeEntries } = await import(${JSON.stringify(module)});
  process.setgid(${users.node});
  process.setuid(${users.node});
  const log = { warn: () => console.log("warning") };
  await closeNodeEntries(log, ".").catch(({ code }) => console.log(code));`;

function makeDirectory(path: string, owner: number, mode: number): void {
  fs.mkdirSync(path, { recursive: true });
  fs.chownSync(path, owner, owner);
  fs.chmodSync(path, mode);
}

test.each([
  ["its own open entry", 0o755, users.node, 0o755, ""],
  ["root's entry, which all can write", 0o755, 0, 0o777, "STORE_UNREADABLE"],
  ["another user's entry", 0o755, users.other, 0o777, "STORE_UNREADABLE"],
  ["a sticky entry", 0o755, users.node, 0o1777, "STORE_UNREADABLE"],
  ["root's entry in a closed directory", 0o700, 0, 0o777, ""],
  ["root's entry, which it cannot write", 0o755, 0, 0o755, "warning"],
])("a node that finds %s", { tags: "smoke" }, async (_name, dataMode, owner, mode, printed) => {
  const data = fs.mkdtempSync(join(tmpdir(), "blanket-data-"));
  onTestFinished(() => fs.rmSync(data, { recursive: true }));
  makeDirectory(data, users.node, dataMode);
  makeDirectory(join(data, "lost+found"), 0, 0o755);
  makeDirectory(join(data, "blobs"), owner, mode);
  const args = ["--input-type=module", "-e", script];
  expect(await execa(process.execPath, args, { cwd: data })).toMatchObject({ stdout: printed });
});
