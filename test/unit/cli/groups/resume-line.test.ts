/** Goal: `retry` says whether it resumes or starts over. Method: made-up tasks. */
import { expect, it } from "vitest";

import { resumeLine } from "../../../../src/cli/groups/retry-plan.ts";
import { shownTask } from "../../../support/shown.ts";

const ran = (ms) => [{ startedAt: new Date(0).toJSON(), finishedAt: new Date(ms).toJSON() }];

function lineFor(before, after = {}) {
  const original = shownTask({ state: "TIMEDOUT", attempts: ran(3_600_000), ...before });
  const retry = { ...shownTask({ retryOf: original.id }), steps: [], ...after };
  return resumeLine({ tasks: async () => [original] }, retry, false);
}

it("names the flag after a long run of a task or a member", async () => {
  expect(await lineFor({})).toMatch(/starts over.*60m.*--checkpoint/);
  const array = { group: { kind: "array" }, steps: [{ name: "", why: "unfinished" }] };
  expect(await lineFor({}, array)).toMatch(/members over.*--checkpoint/);
});

it("does not name the flag if it was given", async () => {
  expect(await lineFor({}, { checkpointPaths: ["ckpt"] })).toMatch(/saved no checkpoint$/);
});

it.each([
  { cwd: "/srv" },
  { here: true },
  { state: "SUCCESS" },
  { attempts: ran(5_000) },
  { attempts: [] },
])("says nothing for %j", async (before) => {
  expect(await lineFor(before)).toBeUndefined();
});

it("describes a checkpoint that has only files", async () => {
  expect(await lineFor({}, { checkpoint: "", checkpointBytes: 5e6 })).toMatch(/files \(.+B\);/);
});
