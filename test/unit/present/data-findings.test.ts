/**
 * Goal: `blanket doctor` reports the versions of data sets that have too few copies.
 * Method: the view of a data set with problems.
 */
import { expect, test } from "vitest";

import { dataSetFindings } from "../../../src/present/health/data-sets.ts";

test("a lost version is bad, and versions with the same problem share a finding", () => {
  const problems = [
    { version: 3, cause: "one-copy", text: "is kept only by otter" },
    { version: 2, cause: "one-copy", text: "is kept only by otter" },
    { version: 1, cause: "lost", text: "has no intact copy" },
  ];
  const sets = [
    { name: "cats", problems },
    { name: "dogs", problems: [] },
  ];
  expect(dataSetFindings(sets)).toMatchObject([
    { severity: "bad", about: "data", command: "blanket data ls cats" },
    { severity: "warning", text: expect.stringContaining("cats@3, like 1 older version,") },
  ]);
});
