import { expect, test } from "vitest";

import { readGroupFields } from "../../../../src/cli/groups/flags.ts";
import { habitWarnings } from "../../../../src/cli/groups/habits.ts";
import { markColumns } from "../../../../src/core/group/command/column-placeholder.ts";
import { columnMark } from "../../../../src/core/group/command/item-placeholder.ts";
import { readTable } from "../../../../src/core/group/item-table.ts";
import { decodeItemText } from "../../../../src/core/group/item-text.ts";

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
  expect(markColumns([`train model.lr=${form}`], { columns: ["model_lr"] })).toEqual(words);
});

test.each(["Train acc", "Loss (%)", "val/acc", "Größe", "2020"])(
  "{%s} names its header",
  (cell) => {
    const table = readTable(decodeItemText(Buffer.from(`id,${cell}\n1,2\n`), "t.csv"));
    const mark = columnMark(table.columns[1]);
    expect(markColumns(["echo", `{${cell}}`], table)).toEqual(["echo", mark]);
    expect(markColumns([`echo {${cell}} > out`], table)).toEqual([`echo ${mark} > out`]);
  },
);

test("a header that the user's shell has split is refused", () => {
  expect(() => markColumns(["echo", "{Train", "acc}"], { columns: ["Train_acc"] })).toThrow(
    "'{Train acc}'",
  );
});
