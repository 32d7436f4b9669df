/**
 * Goal: `why` says when a task with kept room starts, and how others can use that room.
 * Method: whole engines in virtual time. The tests follow the advice, and wait for the start.
 */
import { describe, expect, it } from "vitest";

import { loginOf } from "../../../../src/core/rights/rights.ts";
import { range } from "../../../support/group-cluster.ts";
import { gpus, hourMs, minuteMs, startLab } from "../../../support/kept-room.ts";

/** The default grace, once for the program and once for its other processes. */
const stopMs = 20_000;
const afterStart = ({ startedAt }, ms) => new Date(Date.parse(startedAt) + ms).toISOString();

describe("a task for which room is kept", () => {
  it("learns from any node which tasks must end, and starts when they have", async () => {
    const { add, why, started } = await startLab(["desk", "rabbit"]);
    await add("spared", gpus(1, 0));
    await add("plain", { timeoutMs: 30_000, tags: ["rabbit"] });
    const late = await add("late", gpus(1, 50_000));
    const early = await add("early", gpus(1, 40_000));
    const large = await add("large", gpus(3));
    const { keptRoom } = await why(large);
    const blockers = [
      { id: early.id, name: "early", deadline: afterStart(early, 40_000) },
      { id: late.id, name: "late", deadline: afterStart(late, 50_000) },
    ];
    const startsBy = afterStart(late, 50_000 + stopMs);
    expect(keptRoom).toMatchObject({
      task: large.id,
      nodes: [{ node: "rabbit", blockers }],
      startsBy,
    });
    expect((await why(large, "rabbit")).keptRoom).toEqual(keptRoom);
    // The blocker has no children, so it needs no second grace.
    const killedAt = Date.parse(startsBy) - stopMs / 2;
    expect(Math.abs((await started("large")).startedAt - killedAt)).toBeLessThan(1_000);
    expect(await why(large)).not.toHaveProperty("keptRoom");
  });

  it("has no bound without a timeout, and counts only the grace of a preemptible task", async () => {
    const { add, why, at } = await startLab();
    await add("victim", gpus(1, 0, { preemptible: true }));
    const long = await add("long", gpus(1, 0));
    const large = await add("large", gpus(4));
    expect((await why(large)).keptRoom).toMatchObject({
      nodes: [{ blockers: [{ id: long.id, deadline: null }] }],
      startsBy: null,
    });
    await at((control) => control.edit(long.id, { timeoutMs: hourMs }));
    expect((await why(large)).keptRoom.startsBy).toBe(afterStart(long, hourMs + 2 * stopMs));
  });

  it("gets no bound from a node that lacks the type, and so the grace, of a blocker", async () => {
    const { add, why } = await startLab(["desk", "rabbit"]);
    const long = await add("long", gpus(1, hourMs, { type: "again" }));
    expect((await why(await add("large", gpus(4)))).keptRoom).toMatchObject({
      nodes: [{ blockers: [{ deadline: afterStart(long, hourMs) }] }],
      startsBy: null,
    });
  });

  it("is found through its running array", async () => {
    const { add, why, members } = await startLab();
    const array = await add("sweep", gpus(3, hourMs, range(2)));
    const [waiting] = await members(array, { states: ["WAITING"] });
    expect(await why(array)).toMatchObject({
      task: { state: "RUNNING" },
      keptRoom: { task: waiting.id, nodes: [{ blockers: [{ name: "sweep" }] }] },
    });
  });

  it("is found through the workflow of its array", async () => {
    const { add, why, workflow, pass } = await startLab();
    const long = await add("long", gpus(1));
    const run = await workflow(
      '[steps.a]\ncommand = "a"\neach = ["x", "y"]\nresources = { gpus = 4 }',
    );
    await pass(2_000);
    expect((await why(run)).keptRoom.nodes).toMatchObject([{ blockers: [{ id: long.id }] }]);
  });

  it("waits for the last of its nodes if it is a gang", async () => {
    const { add, why, members, at, pass } = await startLab(["otter", "rabbit"]);
    const first = await add("first", gpus(1, hourMs, { tags: ["otter"] }));
    const last = await add("last", gpus(1, 2 * hourMs, { tags: ["rabbit"] }));
    const gang = await add("gang", gpus(4, hourMs, { gang: 2 }));
    const startsBy = afterStart(last, 2 * hourMs + stopMs);
    const nodes = [first, last].map(({ id, node }) => ({ node, blockers: [{ id }] }));
    for (const task of [gang, ...(await members(gang))])
      expect((await why(task)).keptRoom).toMatchObject({ task: gang.id, nodes, startsBy });
    expect((await add("small", gpus(1))).reason).toContain(gang.id.slice(0, 8));
    await at((control) => control.cancel(first.id));
    await pass(2_000);
    nodes[0].blockers = [];
    expect((await why(gang)).keptRoom).toMatchObject({ nodes, startsBy });
  });
});

describe("a task that fits only into kept room", () => {
  it("learns for which task it is kept, and starts if it follows the advice", async () => {
    const { add, why, at, started } = await startLab(["desk", "rabbit"]);
    await add("long", gpus(1, 50 * minuteMs));
    const large = await add("large", gpus(4));
    const first = await add("first", gpus(1, hourMs));
    const second = await add("second", gpus(1, hourMs));
    expect(await why(second)).toMatchObject({
      task: { cause: "resources-busy", reason: expect.stringContaining(large.id.slice(0, 8)) },
      keptForOthers: [{ node: "rabbit", task: large.id, timeout: 48 * 60, preemptible: true }],
    });
    await at((control) => control.edit(second.id, { timeoutMs: 48 * minuteMs }));
    await started("second");
    await at((control) => control.edit(first.id, { preemptible: true }));
    await started("first");
  });

  it("is not said to wait if it may use the room, or if the other task no longer waits", async () => {
    const { add, job, at } = await startLab(["desk", "rabbit"]);
    await add("long", gpus(1));
    const large = await add("large", gpus(4));
    const small = await add("small", gpus(1));
    for (const more of [{ timeoutMs: hourMs }, { preemptible: true }, { priority: 1 }])
      expect((await job("passes", gpus(1, 0, more))).reason).toBeNull();
    const why = await at((control) => control.pause(large.id).then(() => control.why(small.id)));
    expect(JSON.stringify(why)).not.toContain(large.id.slice(0, 8));
  });

  it("gets no advice that would not help", async () => {
    const { add, why, at } = await startLab();
    await add("long", gpus(2, minuteMs));
    await add("large", gpus(4));
    const gang = await add("gang", gpus(1, 0, { gang: 1 }));
    expect((await why(gang)).keptForOthers).toMatchObject([{ timeout: null, preemptible: false }]);
    const paused = await add("paused", gpus(1));
    await at((control) => control.pause(paused.id));
    for (const task of [
      paused,
      await add("big", gpus(3)),
      await add("odd", gpus(1, 0, { tags: ["odd"] })),
    ])
      expect(await why(task)).not.toHaveProperty("keptForOthers");
  });
});

describe("privacy", () => {
  it("shows a restricted token no task of another type", async () => {
    const { add, at } = await startLab();
    const hidden = await add("canary", gpus(1, 0, { type: "again" }));
    const shown = await add("shown", gpus(1));
    const large = await add("large", gpus(4));
    const small = await add("small", gpus(1, 0, { type: "again" }));
    const why = ({ id, type }) => at((control) => control.restrictedTo([type]).why(id));
    expect((await why(large)).keptRoom.nodes).toMatchObject([{ blockers: [{ id: shown.id }] }]);
    expect(JSON.stringify(await why(large))).not.toContain(hidden.id.slice(0, 8));
    expect((await why(small)).keptForOthers).toMatchObject([{ task: null, timeout: 3_600 }]);
    expect(JSON.stringify(await why(small))).not.toContain(large.id.slice(0, 8));
  });

  it("shows a person only the public fields of a colleague's task", async () => {
    const { add, at } = await startLab(["rabbit"], { hasAccounts: true });
    const long = await add("long", gpus(1, hourMs, { person: { account: "ada" } }));
    const large = await add("large", gpus(4, 0, { person: { account: "ben" } }));
    const as = (name, act) => at<any>((control) => act(control.asPerson(loginOf(name), control)));
    const { keptRoom } = await as("ben", (api) => api.why(large.id));
    const { deadline, ...fields } = keptRoom.nodes[0].blockers[0];
    const seen = await as("ben", (api) => api.find(long.id));
    expect(seen).toMatchObject({ ...fields, private: true });
    expect(deadline).toBe(afterStart(seen, seen.timeout * 1_000));
    expect(await as("ada", (api) => api.why(large.id))).not.toHaveProperty("keptRoom");
  });
});
