/** Goal: the task page offers valid actions, sends only real edits, and draws a true timeline. */
import { expect, it } from "vitest";

import { allowedActions } from "../../../src/web/pages/task/allowed.ts";
import { changesOf, describeChanges, draftOf } from "../../../src/web/pages/task/edit.ts";
import { phasesOf } from "../../../src/web/pages/task/timeline.ts";
import { rowsOf } from "../../../src/web/task-form/changes.ts";
import { shownTask } from "../../support/shown.ts";

const task = (fields) => ({
  ...shownTask({ id: "cccccccc-0000-8000-8000-000000000001" }),
  ...fields,
});

it("offers the forced actions only for a held task", () => {
  expect(allowedActions(task({ state: "HELD" }))).toContain("forceRetry");
  expect(allowedActions(task({ state: "RUNNING" }))).toEqual([
    "edit",
    "cancel",
    "runAgain",
    "remove",
  ]);
});

it("offers no copy of an interactive task", () => {
  expect(allowedActions(task({ state: "ERROR", interactive: true }))).toEqual(["remove"]);
});

it("retries a member through its group, once that has ended", () => {
  const member = task({ state: "ERROR", parent: "group" });
  const group = (state) => task({ state, group: { kind: "array" } });
  expect(allowedActions(member, group("RUNNING"))).toEqual(["runAgain"]);
  expect(allowedActions(member, group("ERROR"))).toEqual(["runAgain", "retryGroup"]);
  expect(allowedActions({ ...member, state: "HELD" })).toEqual(["cancel", "forceCancel"]);
});

it("sends only the fields that were edited, and never a masked value", () => {
  const stored = task({ name: "old", defaultEnv: { TOKEN: "***", A: "1", B: "2" } });
  const before = draftOf(stored);
  const changes = (options, variables = before.variables) =>
    changesOf(before, { options: { ...before.options, ...options }, variables }, stored);
  expect(changes({ name: "", priority: "5" }, rowsOf({ TOKEN: "***", A: "3", "": "" }))).toEqual({
    name: null,
    priority: 5,
    environment: { A: "3", B: null },
  });
  expect(() => changes({ priority: "" })).toThrow(
    expect.objectContaining({ details: { field: "priority" } }),
  );
  expect(() => changes({}, rowsOf({ "": "x" }))).toThrow("no name");
  expect(() => changes({}, rowsOf({ A: "pg://app:***@db/b" }))).toThrow("hidden");
});

it("describes another user's edit, even if it adds a masked value", () => {
  const before = task({ name: "old", defaultEnv: { B: "2" } });
  const after = task({ priority: 7, defaultEnv: { TOKEN: "***" } });
  expect(describeChanges(before, after)).toEqual([
    "Name: none",
    "Priority: 7",
    "B was removed",
    "TOKEN=***",
  ]);
});

it("draws waits between attempts, but none after an attempt whose end is unknown", () => {
  const at = (ms) => (ms === null ? null : new Date(ms).toISOString());
  const attempts = [
    [10, 20, 3, null],
    [30, null, null, "lost with its node"],
    [50, null, null, null],
  ].map(([from, to, exitCode, reason], index) => {
    const times = { startedAt: at(from), finishedAt: at(to) };
    return { attempt: index + 1, exitCode, signal: null, reason, ...times };
  });
  const running = task({
    state: "RUNNING",
    createdAt: at(0),
    finishedAt: null,
    attempt: 3,
    attempts,
  });
  expect(phasesOf(running, 60).map(({ text, from, to }) => [text, from, to])).toEqual([
    ["", 0, 10],
    ["exit code 3", 10, 20],
    ["", 20, 30],
    ["lost with its node", 30, undefined],
    ["running", 50, 60],
  ]);
});
