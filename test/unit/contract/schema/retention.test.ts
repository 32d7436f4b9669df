/**
 * Goal: what a type or a node says of ended tasks is read as it is meant, or refused with the key.
 * Method: tables as TOML gives them.
 */
import { expect, it } from "vitest";

import { readRetention } from "../../../../src/contract/schema/retention.ts";
import { parseTaskType } from "../../../../src/contract/task-type/file.ts";

it("durations are texts or seconds, and what is left out stays open", () => {
  const refuse = (key: string): never => expect.unreachable(key);
  expect(readRetention({}, refuse)).toEqual({});
  expect(readRetention({ success: "2d", error: 7_200, max_bytes: 5 }, refuse)).toEqual({
    successMs: 172_800_000,
    errorMs: 7_200_000,
    bytesMax: 5,
  });
});

it.each([
  [{ success: "59m" }, 'retention.success must be "forever" or a duration of at least 1h'],
  [{ error: "soon" }, 'retention.error must be "forever" or a duration of at least 1h'],
  [{ error: true }, "retention.error is not a valid duration"],
  [{ keep: "all" }, "retention.keep"],
  [{ max_bytes: "much" }, "retention.max_bytes is not a valid size"],
  [{ sucess: "1d" }, "sucess"],
])("%j is refused", (retention, says) => {
  const reading = parseTaskType("any", { command: "true", retention });
  const problems = reading.kind === "problems" ? reading.problems : [];
  expect(problems.map(({ message }) => message).join()).toContain(says);
});
