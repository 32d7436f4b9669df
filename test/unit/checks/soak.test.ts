/**
 * Goal: each check of the soak test can fail. Method: give its ledgers the responses of nodes that
 * have one fault each.
 */
import { expect, test } from "vitest";

import { BlanketError } from "../../../src/core/errors.ts";
import type { Api } from "../../soak/api.ts";
import { createDataLedger } from "../../soak/data-ledger.ts";
import { createGroupLedger } from "../../soak/group-ledger.ts";
import { createLedger } from "../../soak/ledger.ts";
import { readOptions } from "../../soak/options.ts";
import { isBroken } from "../../soak/report.ts";
import { changeAt } from "../../soak/rotation.ts";
import { createTickLedger } from "../../soak/tick-ledger.ts";
import { openMsMax } from "../../soak/verdict.ts";
import { workflow, type ScheduleJob } from "../../soak/workload.ts";

function nodeWith(tasks: readonly object[], skipped: readonly object[] = [], count = 0): Api {
  return {
    async request(method, path) {
      if (method === "POST") return Response.json({ id: "g" }, { status: 201 });
      if (path.startsWith("/schedule/")) return Response.json({ skipped });
      return Response.json(path.includes("count=true") ? count : tasks);
    },
  };
}

function startsOf(...lines: readonly string[]) {
  return () => new Map(lines.map((line) => [line, 1]));
}

const noTicks = { from: 1, to: 0 };
const stored = { version: 1, digest: "a" };
const writer = { put: async () => stored, remove: async () => undefined };

test("--nodes defaults to ten", () => {
  expect(readOptions(["--minutes", "2"])).toEqual({ durationMs: 120_000, nodeCount: 10 });
  expect(readOptions(["--hours", "2", "--nodes", "3"]).nodeCount).toBe(3);
});

test.for(["2", "3.5", "many"])("--nodes %s is refused", (nodes) => {
  expect(() => readOptions(["--hours", "2", "--nodes", nodes])).toThrow(RangeError);
});

test.for([
  { nodes: 3, staying: 1 },
  { nodes: 6, staying: 3 },
  { nodes: 10, staying: 5 },
])("of $nodes nodes, $staying stay and the others get every action", ({ nodes, staying }) => {
  const count = 3 * (nodes - staying);
  const changes = Array.from({ length: count }, (_, number) => changeAt(number, nodes));
  expect(new Set(changes.map(({ index, action }) => `${index} ${action}`)).size).toBe(count);
  expect(Math.min(...changes.map(({ index }) => index))).toBe(staying);
  expect(Math.max(...changes.map(({ index }) => index))).toBe(nodes - 1);
});

const group = { id: "g", state: "SUCCESS", group: { total: 2, succeeded: 2 } };

test.for([
  { name: "succeeds", other: [group] },
  { name: "fails", other: [{ ...group, state: "ERROR" }], problem: /ERROR/ },
  { name: "never ends", other: [{ ...group, state: "RUNNING" }], problem: /lost/ },
  { name: "is unknown", other: [], problem: /lost/ },
  {
    name: "is miscounted",
    other: [{ ...group, group: { total: 2, succeeded: 1 } }],
    problem: /1 of 2/,
  },
  { name: "omits a step", other: [group], lines: ["g write"], problem: /g read/ },
])("a group that $name at one node", async ({ other, lines = ["g write", "g read"], problem }) => {
  const ledger = createGroupLedger(workflow, startsOf(...lines));
  const nodes = [nodeWith([group]), nodeWith(other)];
  await ledger.submit(nodes);
  await ledger.audit(nodes, Date.now() + openMsMax);
  const problems = problem ? [expect.stringMatching(problem)] : [];
  expect(ledger.counts()).toMatchObject({ open: 0, succeeded: problem ? 0 : 1, problems });
});

test.for([
  { name: "is whole", versions: [stored], isLost: false },
  { name: "is unknown", versions: [], isLost: true },
  { name: "has other files", versions: [{ ...stored, digest: "b" }], isLost: true },
  { name: "has no copy", versions: [stored], cause: "lost", isLost: true },
  { name: "has one copy", versions: [stored], cause: "one-copy", isLost: false },
])("a version of the data set that $name", async ({ versions, cause, isLost }) => {
  const problems = cause ? [{ version: 1, cause }] : [];
  const nodes = [{ request: async () => Response.json({ versions, problems }) }];
  const ledger = createDataLedger(writer);
  await ledger.submit(nodes);
  await ledger.audit(nodes, Date.now() + openMsMax);
  expect(ledger.counts().problems).toEqual(isLost ? ["soak@1 is lost"] : []);
});

test("a cluster that refuses every put fails the soak", async () => {
  const put = () => Promise.reject(new BlanketError("NODE_AWAY", "no node is there."));
  const ledger = createLedger(noTicks, startsOf(), { ...writer, put });
  await ledger.data.submit([nodeWith([])]);
  expect(isBroken({ samples: new Map(), counts: ledger.counts() })).toBe(true);
});

const time = "2027-01-01T00:00:00Z";
const tick = Date.parse(time);
const run = { id: "a", state: "SUCCESS", group: null, scheduledAt: time };
const skip = { from: time, to: "2027-01-01T01:00:00Z", reason: "the previous run had not ended" };
const job: ScheduleJob = { name: "s", everySeconds: 10, type: "t", overlap: "skip" };
const queueing: ScheduleJob = { ...job, overlap: "queue" };

test.for([
  { name: "runs its tick", node: nodeWith([run]) },
  { name: "skips a tick and says why", node: nodeWith([], [skip]) },
  { name: "drops a tick", node: nodeWith([]), problem: /lost/ },
  { name: "doubles a tick", node: nodeWith([run, { ...run, id: "b" }]), problem: /several/ },
  { name: "has a failed run", node: nodeWith([{ ...run, state: "LOST" }]), problem: /LOST/ },
  { name: "must not skip", node: nodeWith([], [skip]), of: queueing, problem: /policies/ },
  { name: "only skips", node: nodeWith([], [skip]), lastsMs: 180_000, problem: /only skips/ },
])("a schedule that $name", async ({ node, of = job, lastsMs = 0, problem }) => {
  const ledger = createTickLedger(of, { from: tick, to: tick + lastsMs }, startsOf(`s ${time}`));
  await ledger.audit([node], tick + openMsMax);
  const problems = problem ? [expect.stringMatching(problem)] : [];
  expect(ledger.counts()).toMatchObject({ open: 0, problems });
});

test.for([
  { name: "no fault", starts: 1, unexpired: 0, isLost: false, fails: false },
  { name: "a second start", starts: 2, unexpired: 0, isLost: false, fails: true },
  { name: "a task past its retention", starts: 1, unexpired: 1, isLost: false, fails: true },
  { name: "a lost task", starts: 1, unexpired: 0, isLost: true, fails: true },
])("with $name, the soak fails: $fails", async ({ starts, unexpired, isLost, fails }) => {
  const ledger = createLedger(noTicks, () => new Map([["g 1", starts]]), writer);
  const nodes = [nodeWith(isLost ? [] : [{ id: "g", state: "SUCCESS" }], [], unexpired)];
  await ledger.tasks.submit(nodes);
  await ledger.audit(nodes, Date.now() + openMsMax);
  expect(isBroken({ samples: new Map(), counts: ledger.counts() })).toBe(fails);
});

test.for([
  { growsForMinutes: 65, fails: false },
  { growsForMinutes: 120, fails: true },
])("a heap that grows for $growsForMinutes of 120 minutes", ({ growsForMinutes, fails }) => {
  const vitals = Array.from({ length: 120 }, (_, index) => {
    const heapMb = 50 + Math.min(index + 1, growsForMinutes) / 10;
    return { hours: (index + 1) / 60, heapMb, codeMb: 0, rssMb: 0, files: 0 };
  });
  const counts = createLedger(noTicks, startsOf(), writer).counts();
  expect(isBroken({ samples: new Map([["n1", vitals]]), counts })).toBe(fails);
});

test.for([
  { data: 0.9, code: 1.9, fails: false },
  { data: 1.1, code: 0, fails: true },
  { data: 0, code: 2.1, fails: true },
])("a heap that gains $data MB of data and $code MB of code an hour", ({ data, code, fails }) => {
  const vitals = Array.from({ length: 120 }, (_, index) => {
    const hours = (index + 1) / 60;
    return { hours, heapMb: 50 + (data + code) * hours, codeMb: code * hours, rssMb: 0, files: 0 };
  });
  const counts = createLedger(noTicks, startsOf(), writer).counts();
  expect(isBroken({ samples: new Map([["n1", vitals]]), counts })).toBe(fails);
});
