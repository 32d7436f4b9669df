/**
 * Goal: a test that waits for a condition does not go on before it holds. Method: conditions that
 * first give each of the answers that mean "not yet".
 */
import { expect, test } from "vitest";

import { eventually } from "../../support/eventually.ts";

// `match`, `exec` and a missing header give null.
test.each([false, undefined, null])("keeps waiting after %s", async (notYet) => {
  const answers = [notYet, "found"];
  expect(await eventually("it is found", () => answers.shift())).toBe("found");
  await expect(eventually("it is found", () => notYet, 0)).rejects.toThrow("it is found");
});

test("accepts an exit code of 0", async () => {
  expect(await eventually("it exits", () => 0, 0)).toBe(0);
});
