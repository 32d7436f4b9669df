import { mkdirSync, truncateSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { expect, it } from "vitest";

import { dataHint } from "../../../../src/cli/uploads/data-hint.ts";
import { readSources } from "../../../../src/client/uploads/sources.ts";
import { declaredByType } from "../../../../src/core/output/declared-paths.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const megabytes = { "a.py": 1, "my data/a": 60, "my data/b": 60, "small/a": 99, "model/bin": 100 };

async function project() {
  const root = await tempDirectory();
  for (const [path, size] of Object.entries(megabytes)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), "");
    truncateSync(join(root, path), size * 1_000_000);
  }
  return root;
}

it.each([
  ["nothing for small uploads", ["a.py", "small"], {}, undefined],
  ["a file", ["a.py", "model/bin"], {}, "ROOT/model/bin"],
  ["the largest upload", ["model", "my data"], {}, "'ROOT/my data'"],
  ["the data in a project", ["."], { destination: "." }, "'ROOT/my data'"],
  ["a project that is all data", ["my data"], { destination: "." }, "'ROOT/my data'"],
  ["nothing for --stdin and --each", ["model/bin"], { isUndated: true }, undefined],
])("names %s", async (_, paths, fields, expected) => {
  const root = await project();
  const given = paths.map((path) => ({ path: join(root, path), destination: path, ...fields }));
  const hint = dataHint(await readSources(given))?.replaceAll(root, "ROOT");
  expect(hint && /`blanket data put NAME (.*?)`.*`--data NAME`/.exec(hint)?.[1]).toBe(expected);
});

it.each([
  ["model", true],
  ["{{.reads}}", false],
])("a step that uses %s gets a hint: %s", async (path, isHinted) => {
  const declared = async () => ({
    patterns: declaredByType({ steps: { align: { uses: [path] } } }),
    dataPaths: [],
  });
  const sources = await readSources([{ path: await project(), destination: "." }], { declared });
  expect(dataHint(sources) !== undefined).toBe(isHinted);
});
