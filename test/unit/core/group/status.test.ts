/** Goal: clients get the parts of a group's reason from nodes of every version. */
import { expect, it } from "vitest";

import { statusOf } from "../../../../src/core/group/status.ts";

it("takes the node's status, whatever the reason says", () => {
  const status = { stopping: null, obstacle: "its type is paused" };
  expect(statusOf({ status }, "reworded; entirely")).toEqual(status);
  expect(statusOf({ status: null }, "3 waiting; no obstacle")).toBeNull();
});

it.each([
  ["1 failed, 2 waiting", { stopping: null, obstacle: null }],
  ["2 waiting; member 1: a; b", { stopping: null, obstacle: "member 1: a; b" }],
  ["cancelling: 1 running; held", { stopping: "cancelled", obstacle: "held" }],
  ["stopping at its run_timeout: 1 running", { stopping: "timeout", obstacle: null }],
  ["1 of 3 nodes reserved; all slots are busy", null],
  [null, null],
])("reads an older node's reason %j", (reason, status) => {
  expect(statusOf({}, reason)).toEqual(status);
});
