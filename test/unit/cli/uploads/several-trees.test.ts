import { describe, expect, it } from "vitest";

import { contentsOf } from "../../../../src/client/uploads/sources.ts";
import { timeListsOf } from "../../../../src/client/uploads/tree-times.ts";

const mb = 1_000_000;

function tree(path: string, count: number, sizeBytes: number) {
  const entries = Array.from({ length: count }, (_, n) => ({
    kind: "file",
    path: `${path}-${n}`,
    sizeBytes,
  }));
  return { path, destination: path, entries, time: 0 };
}

const trees = (count: number, ...sizes: [number, number]) =>
  Array.from({ length: count }, (_, n) => tree(`d${n}`, ...sizes));

const files = (count: number) =>
  Array.from({ length: count }, (_, n) => ({
    path: `f${n}`,
    destination: `f${n}`,
    stats: { size: 1, mode: 0o644, mtimeMs: 0 },
  }));

const data = tree("data", 5_000, 20_000);
const labels = tree("labels", 800, 100_000);
const model = tree("model", 1, 20 * mb);
const code = tree("code", 10, 1_000);

describe("a directory has the same parts as on its own", () => {
  const partsOf = ({ path }, sources) =>
    contentsOf({ files: [], ...sources }, Infinity)
      .filter(({ upload }) => upload.path === path)
      .map(({ layout }) => layout);

  it.each([
    ["beside a model", data, { trees: [data, model] }],
    ["beside a model, code and files", data, { trees: [code, model, data], files: files(20) }],
    ["beside a larger directory", labels, { trees: [data, labels, code], files: files(2) }],
    ["if it is the largest of many", data, { trees: [...trees(10, 200, 100_000), data] }],
  ])("%s", (_, directory, sources) => {
    const alone = partsOf(directory, { trees: [directory] });
    expect(alone.length).toBeGreaterThan(10);
    expect(partsOf(directory, sources)).toEqual(alone);
  });
});

describe("the limit of a task's uploads", () => {
  it.each([
    ["3 large directories", { trees: trees(3, 300, mb) }, Infinity],
    ["30 large directories", { trees: trees(30, 40, mb) }, Infinity],
    ["a large directory and 60 files", { trees: [data], files: files(60) }, Infinity],
    ["directories that need several parts each", { trees: trees(10, 300, 100_000) }, 10 * mb],
  ])("leaves room for times, secrets and includes beside %s", (_, given, bytesMax) => {
    const sources = { files: [], ...given };
    const { length } = contentsOf(sources, bytesMax);
    expect(timeListsOf(sources, length, {}).size).toBe(sources.trees.length);
    expect(length + sources.trees.length).toBeLessThanOrEqual(70);
  });

  it.each([60, 100])("allows %i large directories", (count) => {
    expect(contentsOf({ trees: trees(count, 20, mb), files: [] }, Infinity)).toHaveLength(count);
  });

  it("refuses one more", () => {
    expect(() => contentsOf({ trees: trees(101, 20, mb), files: [] }, Infinity)).toThrow(
      expect.objectContaining({ code: "UPLOAD_TOO_LARGE" }),
    );
  });
});
