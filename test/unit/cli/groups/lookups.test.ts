/** Goal: a lookup that may find nothing still reports a request that failed. */
import { expect, test } from "vitest";

import { explainWait, graphOf } from "../../../../src/cli/groups/explain.ts";
import { findTaskOrSchedule } from "../../../../src/cli/schedule/find.ts";
import { BlanketError } from "../../../../src/core/errors.ts";
import { shownTask } from "../../../support/shown.ts";

const failing = (code) => () => Promise.reject(new BlanketError(code, "it failed."));
const screen = { columns: undefined, colour: false, now: 0 };

test.each([
  ["SCHEDULE_UNKNOWN", "TASK_UNKNOWN"],
  ["ROUTE_UNKNOWN", "TASK_UNKNOWN"],
  ["SCOPE_EXCEEDED", "TASK_UNKNOWN"],
  ["NODE_UNREACHABLE", "NODE_UNREACHABLE"],
  ["REQUESTS_TOO_MANY", "REQUESTS_TOO_MANY"],
])("%s from the lookup of a schedule is reported as %s", async (given, code) => {
  const client = { task: failing("TASK_UNKNOWN"), schedule: failing(given) };
  await expect(findTaskOrSchedule(client, "backup")).rejects.toMatchObject({ code });
});

test("why calls a dependency missing only if the node says so", async () => {
  const after = [{ id: "9ab03c11-0000-8000-8000-000000000000", on: "success", name: "build" }];
  const why = { task: shownTask({ state: "BLOCKED", after }) };
  const explain = (code) => explainWait({ task: failing(code) }, why, screen);
  expect(await explain("TASK_UNKNOWN")).toContain("9ab03c11 is not on this node");
  await expect(explain("NODE_UNREACHABLE")).rejects.toMatchObject({ code: "NODE_UNREACHABLE" });
});

test.each([
  ["TYPE_NOT_FOUND", "TASK_UNKNOWN"],
  ["NODE_UNREACHABLE", "NODE_UNREACHABLE"],
])("%s from the lookup of a workflow type is reported as %s", async (given, code) => {
  const unknown = { task: failing("TASK_UNKNOWN"), schedule: failing("SCHEDULE_UNKNOWN") };
  const client = { ...unknown, taskType: failing(given) };
  await expect(graphOf(client, "release")).rejects.toMatchObject({ code });
});
