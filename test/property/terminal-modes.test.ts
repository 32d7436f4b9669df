/**
 * Goal: a client gets a terminal's modes whenever it attaches, and can always leave them.
 * Method: seeded random output in random chunks, compared with a model that gets whole sequences.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { createTerminalModes } from "../../src/core/stream/terminal-modes.ts";

const runs = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 200) };

const escape = "\u001B";
const mouse = [1000, 1002, 1003];
const switches = fc
  .tuple(
    fc.array(fc.constantFrom(1, 25, 1006, 1049, 2004, ...mouse), { minLength: 1, maxLength: 3 }),
    fc.constantFrom("h", "l"),
  )
  .map(([numbers, end]) => `${escape}[?${numbers.join(";")}${end}`);
const others = ["=", ">", "[1;31m", "[?1049$p", "[4h", "(B", "]0;[?1h\u0007", "[?1\u0018h"];
const output = fc.array(
  fc.oneof(switches, fc.constantFrom(...others.map((body) => escape + body)), fc.string()),
  { maxLength: 30 },
);

/** The modes that are on after `text`. */
function modesAfter(text: string): readonly (number | string)[] {
  const on = new Set<number | string>([25]);
  const sequences = new RegExp(String.raw`${escape}(?:\[\?([\d;]+)([hl])|([=>]))`, "g");
  for (const [, numbers, end, keypad] of text.matchAll(sequences)) {
    for (const mode of numbers?.split(";").map(Number) ?? ["keypad"]) {
      if (mouse.includes(Number(mode))) for (const other of mouse) on.delete(other);
      if (end === "h" || keypad === "=") on.add(mode);
      else on.delete(mode);
    }
  }
  return [...on].toSorted((left, right) => String(left).localeCompare(String(right)));
}

function tracked(text: string, chunkBytes: number) {
  const modes = createTerminalModes();
  const bytes = Buffer.from(text, "latin1");
  for (let at = 0; at < bytes.length; at += chunkBytes)
    modes.push(bytes.subarray(at, at + chunkBytes));
  return modes;
}

test("a client that starts at any byte ends with the modes of the whole output", async () => {
  const sizes = fc.integer({ min: 1, max: 20 });
  const property = fc.property(output, fc.nat(), fc.nat(), sizes, (parts, cut, count, size) => {
    const text = parts.join("");
    const at = cut % (text.length + 1);
    const modes = tracked(text.slice(0, at), size);
    const rest = text.slice(at);
    expect(modesAfter(modes.setUp() + rest)).toEqual(modesAfter(text));
    const seen = parts.slice(0, count % (parts.length + 1)).join("");
    if (seen.length <= at)
      expect(modesAfter(seen + modes.catchUp() + rest)).toEqual(modesAfter(text));
    expect(modesAfter(text + tracked(text, size).tearDown())).toEqual(modesAfter(""));
  });
  await fc.assert(property, runs);
});

test("garbage takes no memory", async () => {
  const property = fc.property(fc.uint8Array({ maxLength: 500 }), (bytes) => {
    const modes = tracked(`${escape}[${"1;".repeat(500)}`, 7);
    modes.push(bytes);
    expect(modes.catchUp().length).toBeLessThan(300);
  });
  await fc.assert(property, runs);
});

// mobydeck/atch#34.
test("keyboard protocols and the scrolling region are undone, but not restored", () => {
  const modes = tracked(
    ["[?1049h", "[>1u", "[>4;2m", "[2;9r"].map((end) => escape + end).join(""),
    3,
  );
  expect(modes.setUp()).toBe(`${escape}[?1049h`);
  expect(modes.tearDown().split(escape)).toEqual(["", "[<u", "[>4m", "7", "[r", "8", "[?1049l"]);
  modes.push(Buffer.from(`${escape}c`));
  expect(modes.tearDown()).toBe("");
});
