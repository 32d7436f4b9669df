import * as fc from "fast-check";
import { expect, onTestFinished, test, vi } from "vitest";

import { printGroupLogs } from "../../../../src/cli/groups/logs.ts";
import { renderMermaid, renderStepTree, stepNodes } from "../../../../src/cli/groups/steps.ts";
import type { Client } from "../../../../src/client/client.ts";
import { leavesOf, membersOf, type MemberSource } from "../../../../src/client/follow/members.ts";
import type { LogItem } from "../../../../src/client/log.ts";
import type { TaskQuery } from "../../../../src/client/task-query.ts";
import { BlanketError } from "../../../../src/core/errors.ts";
import type { StepView } from "../../../../src/core/group/view.ts";
import type { GroupView } from "../../../../src/core/task/group-view.ts";
import type { TaskView } from "../../../../src/core/task/task-view.ts";
import { shownTask } from "../../../support/shown.ts";

function groupOf(kind: GroupView["kind"]): GroupView {
  const counts = { total: 0, succeeded: 0, failed: 0, cancelled: 0, skipped: 0 };
  return { kind, ...counts, running: 0, waiting: 0, maxParallel: null, maxFailures: null };
}

function stepOf(name: string, fields: Partial<StepView> = {}): StepView {
  const unset = { reason: null, task: "t", node: null, counts: null, startedAt: null };
  return {
    name,
    type: "t",
    needs: [],
    if: "success",
    state: "SUCCESS",
    finishedAt: null,
    ...unset,
    ...fields,
  };
}

/** Members in launch order. */
function launched(members: readonly Partial<TaskView>[]): TaskView[] {
  return members.map((fields, at) =>
    shownTask({ id: `m${at}`, parent: "g", createdAt: new Date(at + 1).toISOString(), ...fields }),
  );
}

function sourceOf(members: readonly TaskView[], steps: readonly StepView[] = []): MemberSource {
  const matching = ({ parent, step, retried, cursor = "0" }: TaskQuery) =>
    members.filter(
      (one) =>
        one.parent === parent &&
        (step === undefined || one.step === step) &&
        (one.retriedBy !== null) === retried &&
        Date.parse(one.createdAt) > Number.parseInt(cursor, 10),
    );
  return {
    task: async () => shownTask({ state: "SUCCESS" }),
    tasks: async (query) => matching(query).slice(0, query.limit),
    countTasks: async (query) => matching(query).length,
    steps: async () => steps,
  };
}

const array = shownTask({ id: "g", group: groupOf("array") });

test("the current members come in item order after any retries", async () => {
  const retries = fc.array(fc.nat(3), { maxLength: 20 });
  await fc.assert(
    fc.property(retries, fc.boolean(), async (counts, follows) => {
      const members = [0, 1, 2, 3].flatMap((round) =>
        counts.flatMap((count, index) =>
          round > count ? [] : { index, retriedBy: round < count ? "later" : null },
        ),
      );
      const walk = { pageSize: 3, following: follows ? new AbortController().signal : undefined };
      const found = await Array.fromAsync(membersOf(sourceOf(launched(members)), array, walk));
      expect(found.map(({ index, retriedBy }) => retriedBy ?? index)).toEqual([...counts.keys()]);
    }),
    { seed: 1 },
  );
});

test.each([3, 50])("%i members that a retry has reversed come in item order", async (length) => {
  const indexes = Array.from({ length }, (_, position) => position + 1);
  const source = sourceOf(launched(indexes.toReversed().map((index) => ({ index }))));
  const found = await Array.fromAsync(membersOf(source, { ...array, attempt: 1 }, { pageSize: 7 }));
  expect(found.map(({ index }) => index)).toEqual(indexes);
});

test("a follower waits for a member whose record arrives late", async () => {
  const all = launched([{ index: 1 }, { index: 2 }, { index: 3 }]);
  let looks = 0;
  const source: MemberSource = {
    ...sourceOf(all),
    task: async () => shownTask({ state: looks++ === 0 ? "RUNNING" : "SUCCESS" }),
    tasks: (query) => sourceOf(looks > 1 ? all : all.toSpliced(1, 1)).tasks(query),
  };
  const following = new AbortController().signal;
  expect(await Array.fromAsync(membersOf(source, array, { following }))).toEqual(all);
});

test.each([2, 100])(
  "steps come in plan order, and nested groups in place (page of %i)",
  async (pageSize) => {
    const members = launched([
      { step: "b", index: 1 },
      { step: "c", group: groupOf("array"), id: "inner" },
      { step: "a" },
      { step: "b", index: 2 },
      { parent: "inner", index: 7 },
      { step: "skipped-since-a-retry" },
    ]);
    const source = sourceOf(members, [
      ...["a", "b", "c"].map((name) => stepOf(name)),
      stepOf("skipped-since-a-retry", { task: null, state: "SKIPPED" }),
    ]);
    const run = shownTask({ id: "g", group: groupOf("workflow") });
    const leaves = await Array.fromAsync(leavesOf(source, run, { pageSize }));
    expect(leaves.map(({ path }) => path.join("/"))).toEqual(["a", "b/1", "b/2", "c/7"]);
  },
);

const diamond = [
  stepOf("a"),
  stepOf("b", { needs: ["a"] }),
  stepOf("c", { needs: ["a"], state: "ERROR" }),
  stepOf("d", { needs: ["b", "c"], if: "always" }),
];

test("the tree has each step once, and names the needs that it does not draw", () => {
  const lines = renderStepTree(diamond, { columns: undefined, colour: false, now: 0 }).split("\n");
  expect(lines.slice(1, -1).map((line) => line.slice(0, 7).trimEnd())).toEqual([
    "a",
    "├─ b",
    "└─ c",
    "   └─ d",
  ]);
  expect(lines[4]).toContain("also needs b; always runs");
});

test("no name is read as Mermaid syntax", () => {
  const graph = renderMermaid(stepNodes([...diamond, stepOf('end"] --> <b>\n', { needs: ["d"] })]));
  expect(graph).toContain('n4["end#34;#93; --#62; #60;b#62;#10;<br>SUCCESS"]');
  expect(graph).toContain("n2 -. always .-> n3");
});

test("a follower reads a member whose node is away once it has run elsewhere", async () => {
  const members = launched([{ index: 1, state: "HELD", startedAt: new Date(1).toISOString() }]);
  let reads = 0;
  async function* followLog(): AsyncGenerator<LogItem> {
    if (++reads === 1) throw new BlanketError("NODE_AWAY", "the node is unreachable.");
    yield { kind: "end", state: "SUCCESS" };
  }
  const client = { ...sourceOf(members), followLog } as unknown as Client;
  const following = new AbortController().signal;
  const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  await printGroupLogs(client, array, { stream: "both", json: true, following });
  expect(reads).toBe(2);
  expect(write.mock.calls).toEqual([["waiting for m0, whose node is unreachable\n"]]);
});

test.each([
  [{ step: "b" }, /^[^\n]*ended without running: b \[no executor\]\n$/],
  [{ step: "b", following: new AbortController().signal }, /running: b \[no executor\]\n$/],
  [{ failed: true }, /running: b \[no executor\]\n$/],
  [{ step: "a", failed: true }, /the step a has no failed members/],
  [{}, /without running: a \[skipped: \/x exists\], b .*\n.*have not started: c\n/],
])("logs with %j says why members have no output", async (options, expected) => {
  const members = launched([
    { step: "a", state: "SUCCESS", startedAt: null, reason: "skipped: /x exists" },
    { step: "b", state: "ERROR", startedAt: null, reason: "no executor" },
    { step: "c", state: "WAITING", startedAt: null },
  ]);
  const client = sourceOf(
    members,
    ["a", "b", "c"].map((name) => stepOf(name)),
  ) as Client;
  const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  const run = shownTask({ id: "g", group: groupOf("workflow") });
  await printGroupLogs(client, run, { stream: "both", ...options });
  expect(write.mock.calls.map(([text]) => text).join("")).toMatch(expected);
  await expect(printGroupLogs(client, run, { stream: "both", step: "x" })).rejects.toThrow(
    "a, b, c",
  );
});
