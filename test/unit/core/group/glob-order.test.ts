import { expect, test } from "vitest";

import { globMistake, joinedDirectories } from "../../../../src/core/group/glob-order.ts";

test.each([
  ["cat inputs/a/*/o > all", ["inputs/a"]],
  ['zcat "inputs/a"/*/o.gz | gzip > all; sort x', ["inputs/a"]],
  ["paste inputs/run/a/*/o inputs/b/*/o", ["inputs/run/a", "inputs/b"]],
  ["cat inputs/a/*/o | tr a b | sort", []],
  ["cat $(ls -v inputs/a/*/o)", []],
  ["cat /srv/inputs/a/*/o # inputs/a/*/o", []],
  ["cp inputs/a/*/*.png .", []],
])("%j joins %j", (script, expected) => {
  expect(joinedDirectories(script)).toEqual(expected);
});

test.each([
  [["0", "1", "9"], false],
  [["1", "10", "11"], false],
  [["2", "10"], true],
  [["2", "10", "notes"], false],
  [[], false],
])("a glob over %j is a mistake: %j", (names, expected) => {
  expect(globMistake("inputs/a", names) !== undefined).toBe(expected);
});
