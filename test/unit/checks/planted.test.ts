/**
 * Goal: every flaw in test/sim/planted/ can still be planted. Method: check that the text which a
 * flaw replaces occurs exactly once in its file. The long suite checks that the flaws are found.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "vitest";

import { bugs } from "../../sim/planted/bugs.ts";
import { checkout } from "../../support/fault-tree.ts";

it.each(Object.entries(bugs))("%s matches the source", (_name, { changes }) => {
  for (const { file, text } of changes) {
    const places = readFileSync(join(checkout, file), "utf8").split(text).length - 1;
    expect({ file, text, places }).toEqual({ file, text, places: 1 });
  }
});
