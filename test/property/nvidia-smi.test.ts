/**
 * Goal: the parser of `nvidia-smi` keeps every row, and nothing else in an answer harms it.
 * Method: random machines, printed by the stand-in; and rows of random values.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { parseCards, parseProcesses } from "../../src/core/gpu/smi.ts";
import { smiAnswers } from "../support/nvidia-smi.ts";

const process = fc.record({
  pid: fc.nat(4e6),
  mib: fc.option(fc.nat(1e5), { nil: undefined }),
  name: fc.stringMatching(/^[\w/][\w/,=-]*$/),
});
const card = fc.record({
  totalMib: fc.nat(1e6),
  load: fc.nat(100),
  isMig: fc.boolean(),
  processes: fc.array(process),
});
const lineEnd = fc.constantFrom("\n", "\r\n", "\nWARNING: a message, with 2, commas\n\n");

test("reads cards and processes between other lines", async () => {
  await fc.assert(
    fc.property(fc.array(card), lineEnd, (cards, end) => {
      const answers = smiAnswers(cards);
      expect(parseCards(answers.cards.replaceAll("\n", end))).toMatchObject(
        cards.map(({ totalMib, load, isMig }) => ({
          memoryBytesTotal: totalMib * 2 ** 20,
          load: isMig ? undefined : load,
          isMig,
        })),
      );
      expect(parseProcesses(answers.processes.replaceAll("\n", end))).toMatchObject(
        cards
          .flatMap(({ processes }) => processes)
          .map(({ pid, mib, name }) => ({ pid, memoryBytes: mib && mib * 2 ** 20, command: name })),
      );
    }),
  );
});

test("gives only whole numbers and printable names", async () => {
  const value = fc.oneof(fc.string({ unit: "binary-ascii" }), fc.double().map(String));
  await fc.assert(
    fc.property(fc.array(value), (values) => {
      const [{ model = "", load = 0, memoryBytes = 0 }] = parseCards(`0, GPU-a, ${values.join()}`);
      expect(model).not.toMatch(/\p{C}/u);
      expect([load, memoryBytes].every((each) => Number.isSafeInteger(each) && each >= 0)).toBe(
        true,
      );
    }),
  );
});
