import { expect, test } from "vitest";

import { changedSources, isSource } from "../../../src/core/group/source-files.ts";

const [before, during, after] = [5, 15, 25];
const query = { directory: "/p", from: 10, until: 20, ofOthers: [], ofItems: [], written: [] };

const file = (path: string, changedAt: number, text = "", directoryAt = 0) => ({
  path,
  changedAt,
  directoryAt,
  read: async (): Promise<string | undefined> => text,
});

async function counted(files, fields = {}) {
  const found = await changedSources(files, { ...query, typeFiles: ["flow.toml"], ...fields });
  return found.map(({ path }) => path);
}

test("code and settings are sources, and data is not", () => {
  const sources = ["a.py", "src/a.cpp", "Makefile", "a.yml", "configs/a.json"];
  expect([...sources, "a.csv", "loss.json", "README.md"].filter(isSource)).toEqual(sources);
});

test("what a step has written during the run does not count", async () => {
  const files = [
    file("old.py", before),
    file("edited.py", during),
    file("job.sh", during),
    file("config.yaml", during),
    file("version_1/hparams.yaml", during, "", during),
    file("build/copy.py", during, "", during),
    file("clone/fixed.py", after, "", during),
    file("flow.toml", after),
  ];
  const edited = ["clone/fixed.py", "edited.py", "config.yaml"];
  expect(await counted(files, { written: ["job.sh"] })).toEqual(edited);
});

test("another step's script counts if imports lead to it, or a source cannot be read", async () => {
  const others = [file("score.py", before, "import plot"), file("plot.py", after)];
  const fields = { ofOthers: ["score.py", "plot.py"] };
  const withOwn = (own) => counted([own, ...others], fields);
  expect(await withOwn(file("fit.py", before, "import matplotlib"))).toEqual([]);
  expect(await withOwn(file("fit.py", before, "from score import f"))).toEqual(["plot.py"]);
  const closed = { ...file("fit.py", before), read: async () => undefined };
  expect(await withOwn(closed)).toEqual(["plot.py"]);
});

test("one item's file counts for all if another item's has its name", async () => {
  const files = [file("base.yaml", after), file("big.yaml", after, "name: big, defaults: [base]")];
  expect(await counted(files, { ofItems: ["base.yaml", "big.yaml"] })).toEqual(["base.yaml"]);
});
