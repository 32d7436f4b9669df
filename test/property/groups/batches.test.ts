/** Goal: a retry puts each item into one batch, and `{}` in a batch is all items or refused. */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { batched, rebatched } from "../../../src/core/group/batch/layout.ts";
import { fillCommand } from "../../../src/core/group/command/fill-command.ts";
import { inlineItems } from "../../../src/core/group/inline-items.ts";

const list = fc.array(fc.constantFrom(..."abcdefghij".split("")), { maxLength: 25 });
const size = fc.integer({ min: 1, max: 5 });
const itemsOf = (items: readonly string[]) => inlineItems({ kind: "list", items });

test("every item is in one batch, and only the last new batch may be short", async () => {
  await fc.assert(
    fc.property(list, list, size, fc.uniqueArray(size), (old, items, each, kept) => {
      const before = batched(itemsOf(old), each);
      const layout = rebatched({
        before,
        kept: new Set(kept),
        singles: itemsOf(items),
        size: each,
      });
      expect(layout.flat().toSorted((a, b) => a - b)).toEqual([...items.keys()]);
      expect(layout.every(({ length }) => length >= 1 && length <= each)).toBe(true);
      // One short batch may be kept, too.
      expect(layout.filter(({ length }) => length < each).length).toBeLessThanOrEqual(2);
    }),
  );
});

test("new items in any place leave the successful batches as and where they are", async () => {
  const mixed = fc.tuple(list, list).chain(([old, added]) => {
    const all = [...old, ...added];
    return fc.tuple(fc.constant(old), fc.shuffledSubarray(all, { minLength: all.length }));
  });
  await fc.assert(
    fc.property(mixed, size, ([old, items], each) => {
      const before = batched(itemsOf(old), each);
      const kept = new Set(Array.from({ length: before.count }, (_, at) => at + 1));
      const singles = itemsOf(items);
      const after = batched(singles, each, rebatched({ before, kept, singles, size: each }));
      for (const index of kept) expect(after.at(index - 1)).toEqual(before.at(index - 1));
      expect(after.count - before.count).toBe(Math.ceil((items.length - old.length) / each));
    }),
  );
});

function scriptOf(...command: string[]): string {
  const context = { header: { columns: ["LR"] }, isNumeric: false, isBatch: true };
  return fillCommand(command, { ...context, wording: "flags" }).variables["DEFAULT_COMMAND"];
}

const all = '"${BLANKET_ITEMS[@]}"';

test.each([
  [["wc", "--", "{}"], `wc -- ${all}`],
  [["cat {} | wc > n{#}"], `cat ${all} | wc > n"$BLANKET_INDEX"`],
  [["for f in {}; do x $f; done"], `for f in ${all}; do x $f; done`],
  [["files=({}); x"], `files=(${all}); x`],
  [["./model.py", "eval", "{}"], `./model.py eval ${all}`],
  [["./model.py eval {}"], `./model.py eval ${all}`],
  [["find {} -exec rm {} +"], `find ${all} -exec rm {} +`],
  [["echo \\{} {} # {}"], `echo \\{} ${all} # {}`],
])("%j runs as %s", (command, script) => {
  expect(scriptOf(...command)).toBe(script);
});

test.each([
  [["{}"]],
  [["{}", "x"]],
  [["cd x && A=1 {}"]],
  [["eval {}"]],
  [["bash -c {}"]],
  [["sh", "-c", "wc {}"]],
  [["#!/bin/bash\nwc {}"]],
  [["cp", "{}", "out/{}"]],
  [["wc {}.txt"]],
  [['wc "{}"']],
  [["wc '{}'"]],
  [["wc < {}"]],
  [["A={} wc"]],
  [["wc", "{.}"]],
  [["wc", "{LR}"]],
  [["wc $BLANKET_ITEM"]],
  [["wc ${BLANKET_ITEMS}"]],
  [["python3", "-c", "os.environ['BLANKET_ITEM']"]],
])("%j is refused", (command) => {
  expect(() => scriptOf(...command)).toThrow(expect.objectContaining({ code: "COMMAND_INVALID" }));
});
