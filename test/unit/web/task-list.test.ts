import { describe, expect, it } from "vitest";

import { failureReason, groupFailures } from "../../../src/core/stats/failures.ts";
import { bulkBody, runBulk } from "../../../src/web/pages/tasks/bulk.ts";
import { chipText } from "../../../src/web/pages/tasks/chip-text.ts";
import {
  changed,
  presetOf,
  queryOf,
  readFilter,
  withImpliedMembers,
} from "../../../src/web/pages/tasks/filter.ts";
import {
  afterStep,
  lengthOf,
  lineOf,
  nextStep,
  placeOf,
  refreshed,
  type RowWindow,
  windowRowsMax,
} from "../../../src/web/pages/tasks/row-window.ts";

describe("the filter", () => {
  it("keeps repeated labels, and drops what the node would reject", () => {
    const filter = readFilter(
      "/ui/tasks?label=a%3D1&label=b&node=&view=failures&states=ERROR,LOST",
    );
    expect(queryOf(changed(filter, { search: "a&b" }))).toBe(
      "?label=a%3D1&label=b&states=ERROR,LOST&search=a%26b",
    );
  });

  it("includes members in a search, but does not retry or remove them", () => {
    const filter = withImpliedMembers([["search", "a"]]);
    expect(queryOf(filter)).toBe("?search=a&members=true");
    expect(bulkBody("cancel", filter)).toHaveProperty("filter.members", true);
    expect(bulkBody("retry", filter)).not.toHaveProperty("filter.members");
    expect(bulkBody("remove", filter)).not.toHaveProperty("filter.members");
  });

  it("is shown in words", () => {
    expect(chipText("retried", "false")).toBe("Not retried");
    expect(chipText("states", "WAITING,BLOCKED,PAUSED")).toBe("Blocked, paused or waiting");
    expect(chipText("finishedAfter", "1798278180")).toBe(
      chipText("finishedAfter", "2026-12-26T09:43:00Z"),
    );
  });

  it("finds a preset however its states are spelled", () => {
    expect(presetOf([["states", "LOST,ERROR,TIMEDOUT"]])?.label).toBe("Failed");
    expect(presetOf([["states", "ERROR"]])).toBeUndefined();
    expect(presetOf([["states", "nonsense"]])).toBeUndefined();
  });
});

describe("the window of rows", () => {
  /** Answers steps from `list`, as a node would, until the window covers the range. */
  function settle(start: RowWindow, list, from: number): RowWindow {
    let window = start;
    for (let step; (step = nextStep(window, { from, to: from + 30 }));) {
      const edge = step.edge?.id;
      const tasks =
        step.kind === "jump"
          ? list.slice(step.offset)
          : step.kind === "older"
            ? list.filter(({ id }) => id > edge)
            : list.filter(({ id }) => id < edge).toReversed();
      window = afterStep(window, step, tasks.slice(0, step.limit));
    }
    return window;
  }
  const all = Array.from({ length: 2_000 }, (_, id) => ({ id }));
  const top = { start: 0, rows: all.slice(0, 40), isAtEnd: false };

  it("has the right rows wherever the view goes, and stays small", () => {
    let window = top;
    const down = Array.from({ length: 30 }, (_, index) => index * 35);
    for (const from of [...down, ...down.toReversed(), 1_969, 700, 0]) {
      window = settle(window, all, from);
      expect(window.rows.slice(from - window.start).slice(0, 31)).toEqual(
        all.slice(from, from + 31),
      );
      expect(window.rows.length).toBeLessThanOrEqual(windowRowsMax);
    }
  });

  it("skips and moves no row when tasks above it leave the list", () => {
    expect(settle(top, all.slice(25), 30).rows.slice(0, 90)).toEqual(all.slice(0, 90));
  });

  it("ends the list where the tasks end, whatever the count says", () => {
    expect(lengthOf(settle(top, all.slice(0, 70), 30), 2_000)).toBe(70);
    expect(lengthOf(top, 0)).toBe(41);
  });

  it("keeps the place of a removed task", () => {
    const { rows } = refreshed(top, [0, 1], [{ id: 1, state: "ERROR" }]);
    expect(rows.slice(0, 3)).toEqual([
      { id: 0, isRemoved: true },
      { id: 1, state: "ERROR" },
      { id: 2 },
    ]);
  });

  it("puts members under their groups", () => {
    const folds = [
      { id: "a", position: 1, size: 2 },
      { id: "b", position: 2, size: 1 },
    ];
    const lines = [0, 1, 2, 3, 4, 5, 6].map((line) => placeOf(line, folds));
    expect(lines.map(({ position, fold, member }) => (fold ? fold.id + member : position))).toEqual(
      [0, 1, "a0", "a1", 2, "b0", 3],
    );
    expect([0, 1, 2, 3].map((position) => lineOf(position, folds))).toEqual([0, 1, 4, 6]);
  });
});

describe("a bulk action", () => {
  it("reaches only the states that both the filter and the action have", () => {
    expect(
      bulkBody("retry", [
        ["states", "SUCCESS,ERROR"],
        ["label", "a"],
        ["retried", "1"],
      ]),
    ).toEqual({
      action: "retry",
      filter: { states: "ERROR", label: ["a"], retried: true },
    });
    expect(bulkBody("cancel", [["states", "failed"]])).toBeUndefined();
  });

  it("keeps every value of a repeated parameter, as the list does", () => {
    const filter = readFilter("/?requiredTags=gpu&requiredTags=linux");
    expect(bulkBody("cancel", filter)).toHaveProperty("filter.requiredTags", "gpu,linux");
  });

  it("repeats until all tasks are reached, and counts a failure once", async () => {
    const failures = [{ id: "a", error: "is HELD" }];
    const answers = [
      { matched: 15, done: 9, failures },
      { matched: 6, done: 5, failures },
    ];
    expect(await runBulk(async () => answers.shift(), {}, 15)).toEqual({
      done: 14,
      failures,
      left: 0,
    });
  });

  it("reports what was done before the connection broke", async () => {
    const answers = [{ matched: 15, done: 10, failures: [] }];
    const send = async () => answers.shift() ?? Promise.reject(new Error("lost"));
    expect(await runBulk(send, {}, 15)).toMatchObject({
      done: 10,
      left: 5,
      error: { message: "lost" },
    });
  });
});

describe("failures", () => {
  const failed = { state: "ERROR", reason: null, exitCode: null, signal: null, group: null };

  it.each([
    [{ exitCode: 3 }, "exit code 3"],
    [{ signal: "SIGKILL" }, "killed by SIGKILL"],
    [{ state: "TIMEDOUT", signal: "SIGTERM" }, "timed out"],
    [{ exitCode: 0, reason: "an output is missing" }, "an output is missing"],
    [{ group: { succeeded: 5, failed: 1 }, reason: "5 succeeded, 1 failed" }, "members failed"],
    [
      { group: { failed: 1, skipped: 2 }, reason: "load did not succeed: 1 failed, 2 skipped" },
      "load did not succeed",
    ],
    [
      { group: { failed: 1 }, reason: "it has too many items: 3 million" },
      "it has too many items: 3 million",
    ],
  ])("%o has the reason %s", (task, reason) => {
    expect(failureReason({ ...failed, ...task })).toBe(reason);
  });

  it("are grouped by type and reason, largest first", () => {
    const tasks = ["a x", "b x", "b x", "b y"].map((text, id) => {
      const [type, reason] = text.split(" ");
      return { id, type, reason, state: "ERROR", lastUpdatedAt: `2026-01-0${id + 1}` };
    });
    expect(groupFailures(tasks)).toMatchObject([
      { ids: [1, 2], lastFailedAt: "2026-01-03" },
      { ids: [0] },
      { ids: [3] },
    ]);
  });
});
