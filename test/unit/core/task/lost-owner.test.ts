/**
 * Goal: a task whose node is away says what becomes of it.
 * Method: one case a sentence.
 */
import { expect, it } from "vitest";

import type { OnLost } from "../../../../src/core/spec/user-fields.ts";
import { whyOwnerAway } from "../../../../src/core/task/lost-owner.ts";

it.each<[OnLost, stop: boolean, awayMs: number, phrase: string]>([
  ["hold", false, 240_000, "4m; a second start is not safe"],
  ["hold", true, 240_000, "4m; the task will be stopped when badger is back"],
  ["rerun", false, 4_000, "4s; unless it comes back, the task runs again after 30s"],
  ["rerun", false, 31_000, "31s; unless it comes back, the task runs again in a moment"],
  ["rerun", true, 4_000, "4s; unless it comes back, the task counts as stopped after 30s"],
  ["skip", false, 4_000, "4s; unless it comes back, the task is skipped after 30s"],
])("%s, cancelled: %s, away for %i ms", (onLost, stop, awayMs, phrase) => {
  expect(whyOwnerAway({ node: "badger", awayMs, onLost, stop })).toBe(
    `badger has been unreachable for ${phrase}`,
  );
});
