/** Goal: a list of commands loses its comments, and every other item stays as it was read. */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import {
  isComment,
  runsItemAsCommand,
  withoutComments,
} from "../../src/core/group/command/command-list.ts";
import { shellLineWithItem } from "../../src/core/group/command/item-placeholder.ts";
import { readStoredItems } from "../../src/core/group/item-file.ts";
import { itemsWithUtf16Mark } from "../../src/core/older-data/unmarked-utf16.ts";

function itemsIn(text: string): readonly string[] {
  const items = readStoredItems(Buffer.from(text), "lines", "jobs.txt");
  return Array.from({ length: items.count }, (_unused, at) => items.at(at).text);
}

function isTakenForUtf16(text: string): boolean {
  const bytes = Buffer.from(text);
  return itemsWithUtf16Mark(bytes) !== bytes;
}

test("only comments go, whatever ends the lines", async () => {
  const text = fc.string({ unit: fc.constantFrom(..."a#é \t\n\r\0".split("")), maxLength: 30 });
  await fc.assert(
    fc.property(text, (list) => {
      fc.pre(![list, withoutComments(list)].some(isTakenForUtf16));
      expect(itemsIn(withoutComments(list))).toEqual(
        itemsIn(list).filter((one) => !isComment(one)),
      );
    }),
  );
});

test.each([
  ["#!/bin/sh", true],
  [" \t# echo old", true],
  ["# one\n\n# two", true],
  ["# note\necho new", false],
  ["echo new # note", false],
  ["'#name'", false],
])("%j is a comment: %s", (item, expected) => expect(isComment(item)).toBe(expected));

test.each([
  [["{}"], true],
  [["bash", "-c", "{}"], true],
  [["timeout", "5", "sh", "-ec", "{}"], true],
  [["eval", "{}"], true],
  [["cd src && eval {} > log"], true],
  [['/bin/bash -e -c "${BLANKET_ITEM}"'], true],
  [["sh -c {{.BLANKET_ITEM}}"], true],
  [["cat", "{}"], false],
  [["./model.py", "eval", "{}"], false],
  [["./crash.sh", "-c", "{}"], false],
  [["bash", "-c", "wc {}"], false],
  [["bash", "{}"], false],
  [['eval "$BLANKET_ITEM_2"; cat {}'], false],
  [['# a; eval "$BLANKET_ITEM"\ncat {}'], false],
])("the items of %j are command lines: %s", (words, expected) => {
  expect(runsItemAsCommand(shellLineWithItem(words, false))).toBe(expected);
});
