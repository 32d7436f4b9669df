/**
 * Goal: `--each` reads back exactly the tables that Blanket writes, and a spreadsheet runs nothing.
 * Method: random cells and colliding column names, through the writer and the reader.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { csvLine, defused, withColumns } from "../../src/core/group/csv.ts";
import { readItemFile } from "../../src/core/group/item-file.ts";

const cell = fc.string({ unit: fc.constantFrom(...'a=",;\t\r\n\\ é'.split(""), "🦦") });
const names = fc.subarray(["index", "state", "row_state", "result_a", "a", "BLANKET_X"]);

test("each row and each column comes back", async () => {
  const rows = fc.array(fc.array(cell, { minLength: 14, maxLength: 14 }), { maxLength: 4 });
  await fc.assert(
    fc.property(names, names, rows, (columns, results, cells) => {
      const withRow = withColumns(["index", "state"], columns, "row_");
      const header = withColumns(withRow, results, "result_");
      const table = cells.map((row, at) => [`${at}`].concat(row.slice(1, header.length)));
      const items = readItemFile(
        Buffer.from([header, ...table].map(csvLine).join("")),
        "table",
        "t",
      );
      const read = Array.from({ length: items.count }, (_, at) => items.at(at).variables);
      expect(read.map((row) => Object.values(row))).toEqual(table);
    }),
  );
});

test("only text that a spreadsheet would evaluate is defused", () => {
  const formulas = ["=1+1", "+A1", "-1+1", "-E5", "@SUM(A1)", "\t=1", " -x", "--fast", "＝1"];
  expect(formulas.map(defused)).toEqual(formulas.map((text) => `'${text}`));
  const plain = ["-1.5e3", "+7", "-.5", "-1,5", "-5%", "-", "a=1", "", "'=1"];
  expect(plain.map(defused)).toEqual(plain);
});
