import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { expect, test } from "vitest";

import { createDiskDataStore } from "../../../../../src/adapters/files-disk/data/data-store.ts";
import { omissionsPath } from "../../../../../src/adapters/files-disk/live-files.ts";
import { tempDirectory } from "../../../../support/temp-directory.ts";

/** The directory that a script has left. `../outside` is a file beside it. */
async function resultsOf(script: string) {
  const dataDirectory = await tempDirectory();
  const directory = join(dataDirectory, "task");
  mkdirSync(directory);
  writeFileSync(join(dataDirectory, "outside"), "private");
  execFileSync("sh", ["-ec", script], { cwd: directory });
  const store = createDiskDataStore({ dataDirectory });
  const list = (path = "", assertWanted = () => {}) =>
    store.listResults({ directory, path, dataPaths: ["in/cats", "base"], assertWanted });
  const paths = async (path = "") => (await list(path)).files.map((file) => file.path).toSorted();
  return { directory, list, paths };
}

test("lists files and empty directories, without Blanket's files and links to data", async () => {
  const { list, paths } = await resultsOf(`
    mkdir -p in base model/empty; echo a > base/a; echo frogs > model/run; chmod +x model/run
    ln -s ../../outside in/cats; touch blanket.stdout.log blanket.output blanket.toml
    touch "$(printf 'caf\\351')"`);
  expect(await paths()).toEqual([
    "base/a",
    "blanket.toml",
    expect.stringMatching(/^caf\0/),
    "model/empty/",
    "model/run",
  ]);
  expect(await paths("model")).toEqual(["empty/", "run"]);
  const { files, read } = await list("model/run");
  const sha256 = hash("sha256", "frogs\n");
  expect(files).toMatchObject([{ path: "run", sizeBytes: 6, isExecutable: true, sha256 }]);
  expect(await text(read(files[0], 2))).toBe("ogs\n");
});

test("takes .env and .git only if it is named", async () => {
  const { list, paths } = await resultsOf(
    "mkdir -p app/.git; touch app/.env app/.git/config model",
  );
  expect(await paths()).toEqual(["app/", "model"]);
  expect((await list()).leftOut).toEqual(["app/.env", "app/.git"]);
  expect(await paths("app/.env")).toEqual([".env"]);
});

test("follows the links that stay inside", async () => {
  const { paths } = await resultsOf(`
    mkdir -p steps/9 out; echo w > steps/9/weights; ln -s steps/9 latest
    ln -s ../latest out/model; ln -s "$PWD/latest/weights" out/absolute`);
  expect(await paths("out")).toEqual(["absolute", "model/weights"]);
  expect(await paths("latest")).toEqual(["weights"]);
});

test.each([
  ["ln -s ../../outside out/bad", "out"],
  ['ln -s "$PWD/../outside" out/bad', ""],
  ["ln -s ../.. out/bad", "out/bad"],
  ["ln -s nothing out/bad", "out"],
  ["ln -s bad out/bad", "out"],
  ["ln -s .. out/bad", "out"],
  ["mkfifo out/bad", "out"],
  ["touch blanket.stdout.log; ln -s ../blanket.stdout.log out/bad", "out"],
])("names what cannot be stored: %s", async (script, path) => {
  const { list } = await resultsOf(`mkdir out; ${script}`);
  await expect(list(path)).rejects.toMatchObject({
    code: "UPLOAD_INVALID",
    details: { path: "out/bad" },
  });
});

test("finds nothing behind a link that leaves, or in a directory that became one", async () => {
  const { list } = await resultsOf("ln -s .. up");
  for (const path of ["up/outside", "missing"])
    await expect(list(path)).rejects.toMatchObject({ code: "FILE_UNKNOWN", details: { path } });
  const replaced = await resultsOf("cd ..; rmdir task; ln -s . task");
  expect(await replaced.list()).toBeUndefined();
});

test("refuses the part of a copy that lacks a file", async () => {
  const { directory, list, paths } = await resultsOf("mkdir a b; touch a/1 b/1");
  const named = [{ path: "a/2", reason: "it is a link to /srv", isLoss: true }];
  writeFileSync(omissionsPath(directory), JSON.stringify({ count: 1, lost: 1, named }));
  for (const path of ["", "a"])
    await expect(list(path)).rejects.toMatchObject({ details: { path: "a/2" } });
  expect(await paths("b")).toEqual(["1"]);
});
