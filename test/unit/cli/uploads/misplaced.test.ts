import { expect, test } from "vitest";

import { leftovers, refuseMisplaced } from "../../../../src/cli/uploads/misplaced.ts";
import type { TaskTypeView } from "../../../../src/core/task-type/type-view.ts";
import { shownTask } from "../../../support/shown.ts";

/** The flag that a refusal suggests. A path that ends in a slash is a directory. */
async function advice(words: string[], paths: string[], steps: object = {}) {
  const files = paths.map((path) => ({
    path: path.replace(/\/$/, ""),
    sha256: "",
    sizeBytes: 0,
    ...(path.endsWith("/") && { unpack: true as const }),
  }));
  const task = { type: "flow", files, environment: { REF: "named.csv" } };
  const taskType = async () => ({ steps }) as TaskTypeView;
  return refuseMisplaced({ taskType }, task, words).then(
    () => [],
    ({ details }) => [`${details.path}:${details.meant}`],
  );
}

test.each<[string, string[], string[]]>([
  ["data/a.txt", ["data/"], ["data/a.txt:data/a.txt"]],
  ["data/a.txt", ["data/", "a.txt"], []],
  ["/home/me/data/sub/a.txt", ["data/"], ["/home/me/data/sub/a.txt:data/sub/a.txt"]],
  ["./data/a.txt", ["./"], ["./data/a.txt:data/a.txt"]],
  ["a.txt", ["in/a.txt"], ["a.txt:in/a.txt"]],
  ["a.txt", ["./", "data/", "a.txt"], []],
  ["/tmp/a.txt", ["./"], []],
  ["../a.txt", ["./"], []],
  ["fixed/a.txt", ["data/", "a.txt"], []],
  ["data/", ["data/"], []],
  ["data/a.txt:a.txt", ["data/"], []],
])("-f %s for a task with %j suggests %j", async (word, paths, expected) => {
  expect(await advice([word], paths)).toEqual(expected);
});

test.each<[string[], string[]]>([
  [["my.csv"], ["my.csv:in/samples.csv"]],
  [["my.tsv", "run.sh"], ["my.tsv:in/samples.csv"]],
  [["samples.csv"], ["samples.csv:in/samples.csv"]],
  [["my.csv:in/samples.csv", "other.csv"], []],
  [["in", "other.csv"], []],
  [["my.csv:my.csv"], []],
  [["ref.csv", "named.csv", "list.txt"], []],
])("-f %j for a workflow with a sheet suggests %j", async (words, expected) => {
  const steps = {
    align: { each: { file: "./in/samples.csv" }, command: "cat \\\n./ref.csv" },
    load: { each: { step: "align", file: "items.txt" } },
  };
  expect(await advice(words, [], steps)).toEqual(expected);
});

test("a directory that is uploaded again names the single upload that outlives it", () => {
  const task = shownTask({
    files: ["docs/gone.md", "docs/files.md", "other.md"].map((path) => ({
      path,
      sha256: "",
      sizeBytes: 0,
    })),
  });
  expect(leftovers(task, ["docs"])).toEqual([expect.stringContaining("--rm-file docs/gone.md")]);
});
