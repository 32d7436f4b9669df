/**
 * Goal: no final state of a task goes by untold, whatever a node missed before it.
 * Method: records by hand, one after the other.
 */
import { describe, expect, it } from "vitest";

import { taskEvents } from "../../../../src/core/events/task-events.ts";
import type { TaskRecord } from "../../../../src/core/record/record.ts";
import { storedTask } from "../../../support/stored.ts";
import { ada, claimed, closed, noon, open, spec } from "../../../support/values.ts";

const task = (value: TaskRecord["decided"]["value"], more: Partial<TaskRecord> = {}) =>
  storedTask(1, { decided: { epoch: 0, value, spec }, ...more });

function told(before: TaskRecord | undefined, record: TaskRecord): readonly string[] {
  return taskEvents(before, record, noon + 60_000, () => "rabbit").map(
    ({ event, state }) => `${event} ${state}`,
  );
}

const waits = task(open());
const starts = task(claimed());
const success = task(closed({ outcome: { kind: "success", at: noon, exitCode: 0 } }));

describe("events of a task", () => {
  it("tell that it was made, how its state changes, and how it ends", () => {
    expect(told(undefined, waits)).toEqual(["task:created WAITING"]);
    expect(told(waits, task(open({ paused: true })))).toEqual(["task:changed PAUSED"]);
    expect(told(waits, starts)).toEqual(["task:changed CLAIMED"]);
    expect(told(starts, success)).toEqual(["task:ended SUCCESS"]);
    expect(told(success, success)).toEqual([]);
  });

  it("tell the end of a task that was never heard of, and of one that is removed at once", () => {
    expect(told(undefined, success)).toEqual(["task:created SUCCESS", "task:ended SUCCESS"]);
    expect(told(starts, { ...success, removed: true })).toEqual([
      "task:ended SUCCESS",
      "task:removed SUCCESS",
    ]);
    expect(told(success, { ...success, removed: true })).toEqual(["task:removed SUCCESS"]);
  });

  it("tell of another attempt in the same state, and of the true end of a lost task", () => {
    expect(told(starts, task(claimed({ n: 3 })))).toEqual(["task:changed CLAIMED"]);
    const lost = task(closed({ why: "lost", n: 1 }));
    const late = { ...lost, late: { 1: { kind: "success", at: noon } } } as const;
    expect(told(starts, lost)).toEqual(["task:ended LOST"]);
    expect(told(lost, late)).toEqual(["task:ended SUCCESS"]);
  });

  it("carry what scripts ask for first", () => {
    const failed = task(
      closed({ owner: ada, n: 1, outcome: { kind: "error", at: 1, exitCode: 3 } }),
    );
    expect(taskEvents(starts, failed, noon, () => "rabbit")).toEqual([
      {
        event: "task:ended",
        id: failed.id,
        type: spec.type,
        state: "ERROR",
        parent: null,
        node: "rabbit",
        attempt: 1,
        exitCode: 3,
        signal: null,
      },
    ]);
  });
});
