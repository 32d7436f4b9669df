/**
 * Goal: a walk never reads outside the task's directory, and holds at most one descriptor.
 * Method: a real directory, which is changed between two steps of the walk. No turn of the event
 * loop is needed in between, so the directory is usually still pinned.
 */
import * as fs from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";

import { expect, it } from "vitest";

import { archiveEntries } from "../../../../src/adapters/files-disk/archive-entries.ts";
import { createTaskTree } from "../../../../src/adapters/files-disk/task-tree.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

async function arrange() {
  const base = fs.realpathSync(await tempDirectory());
  const at = (path: string) => join(base, path);
  for (const top of ["task", "outside"]) {
    fs.mkdirSync(at(`${top}/a/sub`), { recursive: true });
    for (const name of ["a/1", "a/2", "a/sub/3"]) fs.writeFileSync(at(`${top}/${name}`), top);
  }
  const entries = () => archiveEntries({ tree: createTaskTree(at("task")), omit: () => undefined });
  const heldOpen = () =>
    fs.readdirSync("/proc/self/fd").filter((file) => {
      const link = `/proc/self/fd/${file}`;
      return fs.existsSync(link) && fs.readlinkSync(link).startsWith(base);
    }).length;
  return { at, entries, heldOpen };
}

type At = (path: string) => string;

function swap(at: At, path: string): void {
  fs.renameSync(at(`task${path}`), at("moved"));
  fs.symlinkSync(at(`outside${path}`), at(`task${path}`));
}

it.each<[string, (at: At) => void]>([
  ["its directory becomes a link", (at) => swap(at, "/a")],
  ["the task's directory becomes a link", (at) => swap(at, "")],
  ["the next file becomes a link", (at) => swap(at, "/a/2")],
  ["the next directory becomes a link", (at) => swap(at, "/a/sub")],
  [
    "its directory is moved out, and gets other files there",
    (at) => {
      fs.renameSync(at("task/a"), at("moved"));
      fs.renameSync(at("outside/a/2"), at("moved/2"));
    },
  ],
])("after the first file, nothing from outside is read if %s", async (_, change) => {
  const { at, entries } = await arrange();
  const contents = new Set<string>();
  for await (const entry of entries()) {
    if (entry.kind === "file") contents.add(await text(entry.read()));
    if (entry.path === "a/1") change(at);
  }
  expect([...contents]).toEqual(["task"]);
});

it("a deep tree takes one descriptor, and a reader that stalls keeps none", async () => {
  const { at, entries, heldOpen } = await arrange();
  fs.mkdirSync(at(`task/${"d/".repeat(50)}`), { recursive: true });
  const counts = await Array.fromAsync(entries(), heldOpen);
  expect(counts).toHaveLength(55);
  expect(Math.max(...counts)).toBeLessThanOrEqual(1);
  await entries().next();
  await setImmediate();
  expect(heldOpen()).toBe(0);
});
