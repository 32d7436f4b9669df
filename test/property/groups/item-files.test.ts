/**
 * Goal: an item of a pack finds and leaves the same files as a task with a directory of its own.
 * Method: random shell lines run in both, with the runner's directories and the disk adapter.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { buffer } from "node:stream/consumers";

import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";

import { createDiskFiles } from "../../../src/adapters/files-disk/files-disk.ts";
import { unpackArchive } from "../../../src/archive/unpack.ts";
import { changesLine, changesOf } from "../../../src/core/pack/changes.ts";
import { createDirectories } from "../../../src/keeper/pack/directories.ts";
import { createManualClock } from "../../doubles/manual-clock.ts";
import { createSilentLog } from "../../doubles/silent-log.ts";
import { fileChanges, makeProject, snapshotOf } from "../../support/file-changes.ts";
import { needs } from "../../support/needs.ts";
import { taskIdAt } from "../../support/stored.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const turn = fc.record({
  lines: fc.array(fc.constantFrom(...fileChanges), { maxLength: 3 }),
  isRetry: fc.boolean(),
});

test("items see no earlier change, and are served whole", { tags: "smoke" }, async () => {
  needs("tar");
  const start = process.cwd();
  onTestFinished(() => process.chdir(start));
  const scratch = await tempDirectory();
  const ports = { log: createSilentLog(), clock: createManualClock(Date.now()) };
  const files = createDiskFiles(ports, { dataDirectory: await tempDirectory() });
  const tar = execFileSync("tar", ["-c", "."], { cwd: await makeProject() });
  const upload = { path: ".", unpack: true, ...(await files.storeBlob([tar], tar.length)) };
  let count = 0;

  async function prepare(fields = {}) {
    const id = taskIdAt((count += 1));
    await files.prepare({
      id,
      attempt: 1,
      files: [upload],
      include: [],
      includeFrom: "/",
      ...fields,
    });
    return id;
  }
  async function served(id, prefix, part = {}) {
    const found = [];
    for (const changed of [false, true]) {
      const place = `${scratch}/${(count += 1)}`;
      await unpackArchive(await files.pack(id, 1, { ...part, changed }), place);
      found.push(snapshotOf(place));
    }
    for (const path of ["", "a", "to-a", "best", "lib", "lib/b", "current/c", "climb", "outer"]) {
      const node = await files.open(id, prefix + path);
      if (node?.kind === "file") found.push(String(await buffer(node.read())));
      else found.push(node?.entries.map(({ name, kind, sizeBytes }) => [name, kind, sizeBytes]));
    }
    return found;
  }

  async function check(turns, outputs) {
    const pack = await prepare({ manifest: { name: "manifest", text: "" } });
    const manifest = { outputs, optionalOutputs: outputs };
    const directories = createDirectories(files.directoryOf(pack), manifest, []);
    const twins = [];
    let attempt = 0;
    for (const { lines, isRetry } of turns) {
      attempt = isRetry && twins.pop() ? attempt + 1 : 1;
      const twin = await prepare();
      const directory = directories.open(twins.push(twin), attempt);
      expect(snapshotOf(directory)).toEqual(snapshotOf(files.directoryOf(twin)));
      for (const cwd of [directory, files.directoryOf(twin)])
        spawnSync("sh", ["-c", lines.join("; ")], { cwd });
      await directories.collect(directory, { kind: "success" });
    }
    directories.close();
    process.chdir(start);
    for (const [at, twin] of twins.entries()) {
      const item = { index: at + 1, stdout: [0, 0], stderr: [0, 0] };
      expect(await served(pack, `${item.index}/`, { item })).toEqual(await served(twin, ""));
    }
  }

  const each = fileChanges.map((line) => ({ lines: [line], isRetry: false }));
  const outputs = fc.subarray(["a", "lib/deep", "best", "empty"]);
  const property = fc.property(fc.array(turn, { minLength: 2, maxLength: 5 }), outputs, check);
  await fc.assert(property, { numRuns: 30, examples: [[each, []]] });
});

test("the last line of an item counts, whatever else is in the file", async () => {
  const paths = fc.array(fc.string({ unit: "binary" }));
  const changes = fc.option(fc.record({ hidden: paths, same: paths }), { nil: undefined });
  await fc.assert(
    fc.property(fc.json(), changes, changes, (junk, first, last) => {
      const lines = [changesLine(1, first), changesLine(1, last), changesLine(12, first)];
      expect(changesOf(`[1,${junk}\n${lines.join("")}`, "1")).toEqual(last);
      expect(changesOf(`[1,${junk}`, "1")).toBeUndefined();
    }),
  );
});
