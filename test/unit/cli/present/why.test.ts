/**
 * Goal: what `blanket why` says, word for word.
 * Method: made-up values at a fixed time; whole outputs are compared.
 */
import { describe, expect, test } from "vitest";

import { renderWhy } from "../../../../src/cli/present/why.ts";
import { shownTask } from "../../../support/shown.ts";

const now = Date.parse("2026-11-24T10:10:00.000Z");
const started = { node: "rabbit", startedAt: "2026-11-24T10:09:46.000Z" } as const;
const pipe = { columns: undefined, colour: false, now } as const;

describe("blanket why", () => {
  const badger = { node: "badger", state: "dead", lastSeenAt: "2026-11-24T10:06:00.000Z" } as const;
  const rabbit = { ...badger, node: "rabbit", state: "alive" } as const;

  test("says why a message has not been delivered", () => {
    const message = { event: "failure", channel: "ops", state: "pending", error: "it is down" };
    const task = shownTask({ state: "ERROR", notifications: [message] });
    expect(renderWhy({ task, summary: "", nodes: [], tagsToRun: null }, pipe)).toContain(
      "Message about failure to ops: pending, will retry: it is down\n",
    );
  });

  test("gives the place in the queue for a permit", () => {
    const holders = [{ ...shownTask(), value: null }];
    const why = { task: shownTask(), summary: "", nodes: [], tagsToRun: null, holders };
    expect(renderWhy({ ...why, queue: { place: 1, ahead: [] } }, pipe)).toContain(
      "first in the queue",
    );
  });

  test("promises no start if submitters hold the slots, and tells the submitter too", () => {
    const why = {
      summary: "none can go on",
      nodes: [{ ...rabbit, reason: "busy" }],
      tagsToRun: null,
    };
    const inner = shownTask({ cause: "held-by-submitters", reason: why.summary });
    expect(renderWhy({ ...why, task: inner }, pipe)).not.toContain("will start");
    const outer = shownTask({ state: "RUNNING", ...started });
    expect(renderWhy({ ...why, task: outer }, pipe)).toContain("is running, but none can go on");
  });

  test("says how to resume a paused task", () => {
    const task = shownTask({ state: "PAUSED" });
    expect(renderWhy({ task, summary: "", nodes: [], tagsToRun: null }, pipe)).toContain(
      `To continue: blanket resume ${task.id.slice(0, 8)}\n`,
    );
  });

  test("says of each node why it does not run a task", () => {
    const summary = "no live node has tag gpu";
    const task = shownTask({ type: "render", reason: summary });
    const nodes = [
      { ...rabbit, reason: "lacks gpu" },
      { ...badger, reason: "runs it when it is back" },
    ];
    const said = `0e4f61d2 render is waiting: no live node has tag gpu
  rabbit  alive           lacks gpu
  badger  unreachable 4m  runs it when it is back
The task will start as soon as a node can run it.
`;
    const render = (tagsToRun: readonly string[] | null): string =>
      renderWhy({ task, summary, nodes, tagsToRun }, pipe);
    expect(render(null)).toBe(said);
    const advice = "To change its tags: blanket edit 0e4f61d2 --tags";
    expect(render(["linux", "node:rabbit"])).toBe(`${said}${advice} linux,node:rabbit\n`);
    expect(render([])).toBe(`${said}${advice} ''\n`);
  });

  test("says how to settle a task that is held", () => {
    const summary = "its only voter is away (badger)";
    const task = shownTask({ state: "HELD", reason: summary });
    const nodes = [{ ...badger, reason: "lacks gpu" }];
    expect(renderWhy({ task, summary, nodes, tagsToRun: null }, pipe)).toBe(
      `0e4f61d2 is held: its only voter is away (badger)
  badger  unreachable 4m  lacks gpu
If the nodes will not return, you can:
  blanket recover NODE...          continue all tasks without them
  blanket retry --force 0e4f61d2   submit the task again (it may run twice)
  blanket cancel --force 0e4f61d2  give up on the task
`,
    );
  });

  test.each(["no-quorum", "node-unreachable"])(
    "says to wake a machine that sleeps: %s",
    (cause) => {
      const task = shownTask({ state: "HELD", cause, node: "badger", voters: ["badger"] });
      const nodes = [{ ...badger, sleeps: true, reason: "" }];
      const text = renderWhy({ task, summary: "held", nodes, tagsToRun: null }, pipe);
      expect(text).toContain("First wake badger.");
      expect(text).not.toContain("--sleeps");
    },
  );

  test.each([
    ["no-quorum", /First start a voter.*--sleeps HOST.*blanket recover/s],
    ["node-unreachable", /start its node\.\nIf the nodes will not return/],
  ])("offers the harmless remedy for %s first", (cause, advice) => {
    const task = shownTask({ state: "HELD", reason: "held", cause });
    expect(renderWhy({ task, summary: "held", nodes: [], tagsToRun: null }, pipe)).toMatch(advice);
  });

  test("says how a task stands that does not wait, or is about to start", () => {
    const running = shownTask({ ...started, state: "RUNNING" });
    expect(renderWhy({ task: running, summary: "", nodes: [], tagsToRun: null }, pipe)).toBe(
      "0e4f61d2 is running on rabbit\n",
    );
    const nodes = [{ ...rabbit, reason: "" }];
    expect(renderWhy({ task: shownTask(), summary: "", nodes, tagsToRun: null }, pipe)).toBe(
      "0e4f61d2 is waiting\n  rabbit  alive  can run it\n",
    );
  });
});

describe("blanket why, with kept room", () => {
  const id = "5c1e07aa-0000-4000-8000-000000000000";
  const blocker = { id, name: "train", type: "job", owner: "ada", startedAt: started.startedAt };
  const render = (more) =>
    renderWhy({ task: shownTask(), summary: "busy", nodes: [], tagsToRun: null, ...more }, pipe);
  const own = (fields, startsBy = null) =>
    render({
      keptRoom: { nodes: [{ node: "otter", blockers: [{ ...blocker, ...fields }] }], startsBy },
    });

  test("names the node, the tasks in its way and the latest start", () => {
    expect(own({ deadline: "2026-11-24T12:39:59.200Z" }, "2026-11-24T12:40:09.200Z")).toContain(`
otter keeps room for it. In its way:
  5c1e07aa  train  ada  deadline 2026-11-24T12:40:00Z (in 2h 30m)
By the timeouts of the tasks in its way, it starts by 2026-11-24T12:40:10Z (in 2h 30m).
It can be later if`);
  });

  test("gives no time without a deadline", () => {
    expect(own({ deadline: null })).toContain("no time limit\nThere is no latest start");
    expect(own({ deadline: null, startedAt: null })).toContain(
      "not started yet\nIts latest start is not known.",
    );
  });

  test("says how to use the room of another task", () => {
    const keptForOthers = [
      { node: "heron", task: null, timeout: null, preemptible: false },
      { node: "otter", task: id, timeout: 300, preemptible: true },
    ];
    expect(render({ keptForOthers })).toContain(`
heron keeps room for another task.
otter keeps room for task 5c1e07aa.
This task could use that room with --timeout 5m or less, or with --preemptible.
Pass that to \`blanket edit `);
  });
});
