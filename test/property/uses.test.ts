/**
 * Goal: each entry of `uses` becomes a variable or a path inside the task's directory, or the file
 * is refused at that key. Method: random entries from the pieces that the parser tells apart.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { parseTaskType } from "../../src/contract/task-type/file.ts";

const pieces = ["a", "/", ".", "..", "*", "$", "{", "}", "$A", "${A}", "$BLANKET_ITEM", "{{.a}}"];
const entry = fc.array(fc.constantFrom(...pieces), { maxLength: 4 }).map((all) => all.join(""));

test("an entry is a variable, a relative path or a problem", async () => {
  await fc.assert(
    fc.property(entry, (text) => {
      const reading = parseTaskType("flow", { steps: { a: { command: "true", uses: [text] } } });
      if (reading.kind === "problems") {
        expect(new Set(reading.problems.map(({ key }) => key))).toEqual(new Set(["steps.a.uses"]));
        return;
      }
      const { files, variables } = reading.type.steps[0].uses;
      expect(files.length + variables.length).toBeGreaterThan(0);
      expect(variables.filter((name) => !/^\w+$/.test(name))).toEqual([]);
      expect(files.filter((path) => /^$|^\/|(?:^|\/)\.\.(?:\/|$)|\$\w/.test(path))).toEqual([]);
    }),
  );
});
