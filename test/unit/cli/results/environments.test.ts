/** Goal: `--get` breaks no virtual environment. Method: a stand-in node that sends everything. */
import { readlinkSync, symlinkSync } from "node:fs";

import { expect, test } from "vitest";

import type { Saved } from "../../../../src/cli/results/save-results.ts";
import { createRoundTrip } from "../../../support/round-trip.ts";

const environment = (path: string, text: string) => ({
  [`${path}/pyvenv.cfg`]: text,
  [`${path}/bin/activate`]: text,
});
const leftOut = ({ downloaded }: Saved) =>
  downloaded.omissions?.named.map(({ path }) => path).toSorted();

test("the uploaded directory gets no environment, whatever its name or depth", async () => {
  const project = await createRoundTrip({ a: "v1" });
  const made = {
    ...environment("sub/py 3", "task"),
    "ml/conda-meta/history": "",
    "venv/a": "task",
  };
  const saved = await project.run({}, made);
  expect(project.texts()).toEqual({ a: "v1", "venv/a": "task" });
  expect(leftOut(saved)).toEqual(["ml/", "sub/py 3/"]);
  expect(saved.downloaded).toMatchObject({ files: 3, leftOut: 2, omissions: { lost: 0 } });
});

test.each([false, true])("an uploaded environment stays as it is, changed: %s", async (changed) => {
  const project = await createRoundTrip(environment(".venv", "mine"));
  const saved = await project.run({ changed }, { ".venv/bin/activate": "task" });
  expect(project.texts()).toEqual(environment(".venv", "mine"));
  expect(leftOut(saved)).toEqual([".venv/"]);
});

test("the user's environment stays in any directory, also behind a link", async () => {
  const project = await createRoundTrip(environment("out/real", "mine"));
  symlinkSync("real", project.at("out/.venv"));
  const saved = await project.run(
    { files: [], get: "out" },
    { ...environment(".venv", "task"), real: "a file" },
  );
  expect(project.texts()).toEqual(environment("out/real", "mine"));
  expect(readlinkSync(project.at("out/.venv"))).toBe("real");
  expect(leftOut(saved)).toEqual([".venv/", "real"]);
});

test("an environment at the top is separated from the results", async () => {
  const project = await createRoundTrip({ a: "v1" });
  const saved = await project.run({}, { ...environment(".", "task"), result: "task" });
  expect(project.texts()).toEqual({ a: "v1", result: "task" });
  expect(leftOut(saved)).toEqual(["bin/", "pyvenv.cfg"]);
});

test("elsewhere it is saved and measured, and replaces that of an earlier download", async () => {
  const project = await createRoundTrip({ a: "v1" });
  await project.run({ get: "out" }, environment(".venv", "one"));
  const { environments } = await project.run({ get: "out" }, environment(".venv", "two"));
  expect(project.texts()).toMatchObject(environment("out/.venv", "two"));
  expect(environments).toEqual([expect.stringMatching(/6 B.*--exclude \.venv/)]);
});
