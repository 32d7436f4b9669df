/**
 * Goal: a task that ended without success says why, and Blanket's own texts do not repeat it.
 * Method: one whole engine in virtual time, and views as new and old nodes send them.
 */
import { expect, test } from "vitest";

import { taskSentence } from "../../../../src/cli/present/sentence.ts";
import { taskMessage } from "../../../../src/core/notify/message.ts";
import { failureReason } from "../../../../src/core/stats/failures.ts";
import { impliedReason } from "../../../../src/core/task/state.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { shownTask } from "../../../support/shown.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

test("a task and its attempts have a reason unless they succeeded", async () => {
  const cluster = await startVirtualCluster({ rabbit: {} });
  const ended = async (state, runMs, fields = {}) =>
    cluster.reaches("rabbit", (await cluster.submit("rabbit", runMs, fields)).id, state);

  const environment = environmentOf(0, [3, 3], false);
  const exited = { reason: "the command exited with code 3", cause: "exit-code" };
  expect(await ended("ERROR", 0, { environment, retries: 1 })).toMatchObject({
    ...exited,
    attempts: [exited, exited],
  });
  expect(await ended("TIMEDOUT", 60_000, { timeoutMs: 1_000 })).toMatchObject({
    reason: "it ran longer than its timeout",
    cause: "timeout",
    attempts: [{ reason: "timed out", cause: "timeout" }],
  });
  const none = { reason: null, cause: null };
  expect(await ended("SUCCESS", 0)).toMatchObject({ ...none, attempts: [none] });
});

test("a task that waits, is held or never ran has a cause", async () => {
  const cluster = await startVirtualCluster({ rabbit: { tags: ["here"] }, badger: {}, mole: {} });
  const submit = (fields) => cluster.submit("rabbit", 3_600_000, { tags: ["here"], ...fields });
  const causeOf = async ({ id }, state, at = "rabbit") =>
    (await cluster.reaches(at, id, state)).cause;

  const running = await submit();
  expect(await causeOf(running, "RUNNING")).toBeNull();
  const queued = await submit();
  expect(await causeOf(queued, "WAITING")).toBe("slots-busy");
  expect(await causeOf(await submit({ tags: ["gpu"] }), "WAITING")).toBe("no-node");
  const dependent = await submit({ after: [{ task: queued.id, on: "success" }] });
  expect(await causeOf(dependent, "BLOCKED")).toBe("dependency");
  await cluster.ask("rabbit", (control) => control.cancel(queued.id));
  expect(await causeOf(queued, "STOPPED")).toBe("cancelled");
  expect(await causeOf(dependent, "SKIPPED")).toBe("dependency-unmet");

  cluster.machines.rabbit.killDaemon();
  expect(await causeOf(running, "HELD", "badger")).toBe("node-unreachable");
});

test.each([
  { state: "ERROR", exitCode: 3 },
  { state: "ERROR", exitCode: 127 },
  { state: "ERROR", signal: "SIGKILL" },
  { state: "ERROR" },
  { state: "TIMEDOUT", signal: "SIGTERM" },
  { state: "STOPPED", signal: "SIGTERM" },
  { state: "EXPIRED" },
  { state: "SKIPPED" },
  { state: "LOST" },
] as const)("%j reads the same from a node that sends no reason", (end) => {
  const old = shownTask({ ...end, labels: {} });
  const reason = impliedReason(old.state, old);
  expect(reason).toMatch(/\w+ \w+/);
  const texts = (task) => [
    taskSentence(task, 0),
    failureReason(task),
    taskMessage("m", { event: "failure", since: 0 }, task, 0),
  ];
  expect(texts({ ...old, reason })).toEqual(texts(old));
});
