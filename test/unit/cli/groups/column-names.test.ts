import { expect, test } from "vitest";

import { markColumns } from "../../../../src/cli/groups/column-placeholder.ts";
import { readGroupFields } from "../../../../src/cli/groups/flags.ts";
import { habitWarnings } from "../../../../src/cli/groups/habits.ts";
import { columnMark } from "../../../../src/cli/groups/item-placeholder.ts";

test("--matrix renames a variable as a table does, and says so", () => {
  const flags = { matrix: ["batch-size=2,4", "_a__b=1"] };
  const fields = readGroupFields(flags);
  expect(fields.array.matrix).toEqual({ batch_size: ["2", "4"], _a__b: ["1"] });
  expect(habitWarnings(fields, flags)).toEqual([expect.stringContaining("batch_size")]);
  expect(() => readGroupFields({ matrix: ["a-b=1", "a.b=2"] })).toThrow("twice");
  expect(() => readGroupFields({ matrix: ["?=1"] })).toThrow("cannot name a variable");
});

test.each(["{model.lr}", "{model-lr}", "{{.model.lr}}"])("%s is the renamed column", (form) => {
  const words = [`train model.lr=${columnMark("model_lr")}`];
  expect(markColumns([`train model.lr=${form}`], ["model_lr"])).toEqual({ words, warnings: [] });
});

test("other names with dots stay as they are, without a warning", () => {
  const words = ["echo {a.b} {a-z} {1..3} {{.State.Pid}} '${model.lr}'"];
  expect(markColumns(words, ["model_lr"])).toEqual({ words, warnings: [] });
});
