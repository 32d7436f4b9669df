/**
 * Goal: the simulator's command refuses what it can't do before anything lives, since a wrong call
 * must not look like a finding.
 * Method: its words are read as `npm run sim` reads them.
 */
import { expect, test } from "vitest";

import { readOrder } from "./command/order.ts";

test("a story that there is, and a bug with its own", async () => {
  expect(await readOrder(["--story", "lost-owner"])).toMatchObject({ story: "lost-owner" });
});

test.each([
  ["--story", "nothing", "unknown story nothing; choose one of "],
  ["--story", "toString", "unknown story toString; "],
  ["--bug", "nothing", "unknown bug nothing; "],
  ["--mode", "nothing", "unknown mode nothing; "],
  ["--seeds", "many", "--seeds takes a number, not many."],
])("%s %s is refused", async (flag, value, sentence) => {
  await expect(readOrder([flag, value])).rejects.toThrow(sentence);
});
