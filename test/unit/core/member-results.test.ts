import { expect, test } from "vitest";

import { sortedByCell } from "../../../src/core/group/results.ts";

const sorted = (cells: string, isDescending: boolean) =>
  sortedByCell(cells.split(","), (cell) => cell, isDescending).join(",");

test.each([
  // kubeflow/katib#2715
  ["0.49713,1.3923e-2", "1.3923e-2,0.49713", "0.49713,1.3923e-2"],
  // tensorflow/tensorboard#5953
  ["10,NaN,9", "9,10,NaN", "10,9,NaN"],
  [",-nan,b,0b11,inf, 5,-Inf", "-Inf, 5,inf,0b11,b,-nan,", "inf, 5,-Inf,b,0b11,-nan,"],
  ["1E-3,-2,.001", "-2,1E-3,.001", "1E-3,.001,-2"],
])("sorts %s", (cells, ascending, descending) => {
  expect([sorted(cells, false), sorted(cells, true)]).toEqual([ascending, descending]);
});

test("a number that was printed as a tensor or a NumPy scalar sorts by its value", () => {
  const cells = [
    "tensor(-1.)",
    "0.3",
    "np.float32(2.5)",
    "tensor(10.5, device='cuda:0')",
    "a(b)",
    "tensor(nan)",
  ];
  expect(sortedByCell(cells.toReversed(), (cell) => cell, false)).toEqual(cells);
});
