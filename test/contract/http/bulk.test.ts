/**
 * Goal: many tasks are submitted or changed by one request, each as if it had been asked for alone.
 * Method: real requests against a fake product; what reached it is looked at there.
 */
import { setImmediate } from "node:timers/promises";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { limits } from "../../../src/core/limits.ts";
import type { Control } from "../../../src/ports/control/control.ts";
import { serveRest, startRest, type Rest } from "../../support/rest.ts";
import { shownTask } from "../../support/shown.ts";

let rest: Rest;
beforeAll(async () => {
  rest = await startRest();
});
afterAll(() => rest.stop());

function post(path: string, body: unknown, headers: Record<string, string> = {}) {
  return rest.ask("POST", path, { body: JSON.stringify(body), headers });
}

describe("a list of tasks", () => {
  it("is submitted in its order, and answers what became of each", async () => {
    const bodies = ["a", "b", "a"].map((key) => ({ type: "bash_task", key }));
    const answer = await post("/task/", bodies);
    expect(answer.status).toBe(200);
    expect(answer.json()).toMatchObject([
      { status: 201, task: { key: "a", warnings: [] } },
      { status: 201, task: { key: "b" } },
      { status: 200, task: { key: "a" } },
    ]);
  });

  it("is not held up by what is refused: 207", async () => {
    const bodies = [
      { type: "no_such_type" },
      { type: "bash_task" },
      5,
      { type: "bash_task", a: 1 },
    ];
    const answer = await post("/task/", bodies);
    expect(answer.status).toBe(207);
    expect(answer.json()).toMatchObject([
      { status: 422, code: "TYPE_UNKNOWN", details: {} },
      { status: 201, task: { type: "bash_task" } },
      { status: 400, code: "BODY_MALFORMED" },
      { status: 400, code: "FIELD_INVALID", details: { field: "a" } },
    ]);
  });

  it("may be empty, and as long as the limit says", async () => {
    expect((await post("/task/", [])).json()).toEqual([]);
    const bodies = Array.from({ length: limits.submissionsMax }, () => ({ type: "bash_task" }));
    expect((await post("/task/", bodies)).json()).toHaveLength(limits.submissionsMax);
    const refused = await post("/task/", [...bodies, {}]);
    expect([refused.status, refused.json()]).toMatchObject([413, { code: "BODY_TOO_LARGE" }]);
  });

  it("is begun a part at a time: who waits for voters must not ask for all of them at once", async () => {
    let [underWay, most] = [0, 0];
    const control: Control = {
      ...rest.control,
      async submit(submission, submittedBy) {
        underWay += 1;
        most = Math.max(most, underWay);
        await setImmediate();
        underWay -= 1;
        return rest.control.submit(submission, submittedBy);
      },
    };
    const served = await serveRest({ ...rest, control });
    const bodies = Array.from({ length: limits.submissionsMax }, () => ({ type: "bash_task" }));
    const answer = await served.ask("POST", "/task/", { body: JSON.stringify(bodies) });
    expect(answer.json()).toHaveLength(bodies.length);
    // 64 start in each turn of the event loop, and those of two turns overlap.
    expect(most).toBe(128);
    await served.stop();
  });

  it("is refused with what is about one task", async () => {
    expect((await post("/task/?wait=1s", [])).json()).toMatchObject({ details: { field: "wait" } });
    const keyed = await post("/task/", [], { "idempotency-key": "a" });
    expect(keyed.json()).toMatchObject({ details: { field: "key" } });
  });
});

describe("POST /task/bulk", () => {
  it("reads its filter as GET /task/ does, and changes what it leaves", async () => {
    const filter = {
      types: ["render", "bake"],
      maxTags: [],
      createdAfter: "2026-11-24T10:00:00Z",
      finishedBefore: 1_764_000_000,
      node: "rabbit",
      limit: 700,
      reverseSort: true,
    };
    expect((await post("/task/bulk", { action: "pause", filter })).status).toBe(200);
    expect(rest.control.lists.at(-1)).toEqual({
      filter: {
        states: ["SCHEDULED", "BLOCKED", "WAITING"],
        withRestored: true,
        types: ["render", "bake"],
        maxTags: [],
        createdAfter: Date.UTC(2026, 10, 24, 10),
        finishedBefore: 1_764_000_000_000,
        nodes: ["rabbit"],
      },
      page: { offset: 0, limit: 200, newestFirst: true, after: expect.any(Object) },
    });
  });

  it.each([{ types: [] }, { states: "" }, { requiredTags: "," }, { node: "" }, { search: " " }])(
    "refuses %j, which would be every task",
    async (filter) => {
      const answer = await post("/task/bulk", { action: "remove", filter });
      expect(answer.status).toBe(400);
      const field = `filter.${Object.keys(filter)[0]}`;
      expect(answer.json()).toMatchObject({ code: "FIELD_INVALID", details: { field } });
    },
  );

  it("cancels waiting tasks before running ones, whose slots would start them", async () => {
    const own = await startRest();
    const states = ["RUNNING", "WAITING", "CLAIMED", "BLOCKED"];
    const ids = states.map((_, at) => `eeeeeeee-0000-8000-8000-00000000000${at}`);
    for (const [at, state] of states.entries()) own.control.put(shownTask({ id: ids[at], state }));
    const cancelled = [];
    const cancel = (id) => (cancelled.push(id), own.control.cancel(id));
    const served = await serveRest({ ...own, control: { ...own.control, cancel } });
    await served.ask("POST", "/task/bulk", { body: '{"action": "cancel", "filter": {}}' });
    expect(cancelled).toEqual([ids[1], ids[3], ids[0], ids[2]]);
    await Promise.all([served.stop(), own.stop()]);
  });

  it("tells how many there are, how many were changed, and why the others were not", async () => {
    const own = await startRest();
    const ended = "eeeeeeee-0000-8000-8000-000000000001";
    own.control.put(shownTask({ id: ended, state: "SUCCESS" }));
    for (let count = 0; count < 3; count += 1) {
      await own.ask("POST", "/task/", { body: '{"type": "bash_task"}' });
    }
    const cancel = (more: object) =>
      own.ask("POST", "/task/bulk", {
        body: JSON.stringify({ action: "cancel", filter: { states: "waiting,success" }, ...more }),
      });
    expect((await cancel({ dryRun: true })).json()).toEqual({ matched: 4, done: 0, failures: [] });
    expect((await cancel({})).json()).toMatchObject({
      matched: 4,
      done: 3,
      failures: [{ id: ended, code: "TRANSITION_ILLEGAL", details: {} }],
    });
    await own.stop();
  });

  it.each([
    [{}, "action"],
    [{ action: "cancel" }, "filter"],
    [{ action: "explode", filter: {} }, "action"],
    [{ action: "cancel", filter: { stats: "x" } }, undefined],
    [{ action: "cancel", filter: { states: "x" } }, "states"],
    [{ action: "cancel", filter: { limit: 10_001 } }, undefined],
  ])("refuses %j", async (body, field) => {
    const answer = await post("/task/bulk", body);
    expect(answer.status).toBe(400);
    if (field !== undefined) expect(answer.json()).toMatchObject({ details: { field } });
  });
});
