import * as fc from "fast-check";
import { expect, test } from "vitest";

import { parseAllocations } from "../../../src/contract/config/allocations.ts";
import { backoffOf, planJobs, tasksPerNode } from "../../../src/core/allocation/plan.ts";
import { admissionFault } from "../../../src/core/membership/admission.ts";
import { placeholderMember } from "../../../src/core/membership/member.ts";
import { asRemoved, goneTemporaries } from "../../../src/core/membership/temporary.ts";

const job = (id, phase, fields = {}) => ({ id, phase, createdAt: 0, hasWorked: false, ...fields });
const steady = (nodes) => Array.from({ length: 10 }, () => nodes);

test.each([
  ["tasks that have only just arrived", [], [0, 3, 3], "full", 0, []],
  ["the maximum", [job("a", "joined")], steady(9), "full", 3, []],
  ["pending jobs", [job("a", "queued"), job("b", "starting")], steady(3), "full", 1, []],
  ["a lull", [job("a", "queued")], [1, ...steady(0).slice(1)], "full", 0, []],
  ["no need", [job("a", "queued"), job("b", "starting")], steady(0), "full", 0, ["a"]],
  ["a probe", [job("a", "ended")], steady(4), "probe", 1, []],
  ["an unproven probe", [job("a", "joined")], steady(4), "probe", 0, []],
  ["a delay", [], steady(4), "wait", 0, []],
])("the plan respects %s", (_what, jobs, demand, pace, submit, cancel) => {
  expect(planJobs({ nodesMax: 4, jobs, demand, pace })).toEqual({ submit, cancel });
});

test("jobs of one round fail once, and not at all if one of them had work", () => {
  const ended = (id, createdAt) => job(id, "ended", { createdAt, endedAt: createdAt + 5_000 });
  const failed = [ended("a", 0), ended("b", 10), ended("c", 60_000)];
  expect(backoffOf(failed)).toEqual({ failures: 2, job: "c", until: 85_000 });
  const worked = job("d", "joined", { createdAt: 59_990, hasWorked: true });
  expect(backoffOf([...failed, worked])).toBeUndefined();
});

test("a node runs as many tasks as its slots and resources allow", () => {
  const offer = { slots: 8, tags: ["a"], capacity: { cpus: 8_000 } };
  const tasks = [{}, { resources: { cpus: 3_000 } }, { resources: { gpus: 1 } }, { tags: ["b"] }];
  expect(tasks.map((task) => tasksPerNode(offer, { tags: [], ...task }))).toEqual([8, 2, 0, 0]);
});

const seen = (id, status, temporary?) => ({
  member: { ...placeholderMember(id), boot: 1, temporary, types: { a: "x".repeat(5_000) } },
  status,
  statusSince: 0,
});

test("a node that is cut off removes a temporary one only after its wall time", () => {
  const all = [seen("a", "alive"), seen("b", "dead"), seen("t", "dead", { endsAt: 9e6 })];
  expect(goneTemporaries(all, { now: 8e6, monotonic: 8e6 })).toEqual([]);
  expect(goneTemporaries(all, { now: 9e6, monotonic: 0 })).toHaveLength(1);
});

test("former temporary nodes stay small, and leave room for new members", () => {
  const former = Array.from({ length: 500 }, (_, n) => seen(`t${n}`, "dead", {}));
  expect(admissionFault("new", [seen("new", "alive"), ...former])).toBeUndefined();
  expect(JSON.stringify(asRemoved(former[0].member)).length).toBeLessThan(250);
});

class Refusal extends Error {}
const parse = (tables) =>
  parseAllocations(
    tables,
    (tags) => tags,
    (key) => {
      throw new Refusal(key);
    },
  );

test("an allocation has one slot for each CPU", () => {
  expect(parse({ a: { driver: "slurm", resources: { cpus: 4 } } }).a).toMatchObject({ slots: 4 });
  expect(parse({ a: { driver: "slurm", slots: 2 } }).a.resources).toEqual({ cpus: 2_000 });
});

test.each([
  ["driver", { driver: "a b" }],
  ["wall_time", { wall_time: "1s" }],
  ["idle_timeout", { idle_timeout: "soon" }],
  ["grace", { grace: "soon" }],
  ["max_nodes", { max_nodes: 0 }],
  ["resources", { resources: { license: 1 } }],
  ["resources.gpus", { resources: { gpus: 0.5 } }],
  ["driver_options", { driver_options: { a: [] } }],
  ["walltime", { walltime: "1h" }],
])("a bad %s is refused", (key, table) => {
  expect(() => parse({ a: { driver: "slurm", ...table } })).toThrow(`allocations.a.${key}`);
});

test("any table is read or refused", async () => {
  const keys = ["driver_options", "resources", "wall_time", "slots", "tags", "command"];
  const tables = fc.dictionary(fc.constantFrom(...keys), fc.jsonValue({ maxDepth: 2 }));
  const property = fc.property(tables, (table) => {
    try {
      expect(parse({ a: { driver: "slurm", ...table } }).a.slots).toBeGreaterThan(0);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
    }
  });
  await fc.assert(property, { seed: 1 });
});

test("a spare node is no failure, unless its job fails or the next one is idle too", () => {
  const worked = job("a", "ended", { hasWorked: true, endedAt: 90_000 });
  const idle = (id, createdAt, hasSucceeded = true) =>
    job(id, "ended", { createdAt, endedAt: createdAt + 20_000, hasSucceeded });
  expect(backoffOf([worked, idle("b", 5_000)])).toBeUndefined();
  expect(backoffOf([worked, idle("b", 5_000, false)])).toMatchObject({ job: "b" });
  expect(backoffOf([worked, idle("b", 95_000)])).toMatchObject({ job: "b" });
  expect(backoffOf([worked, idle("b", 5_000), idle("c", 30_000)])).toMatchObject({ job: "c" });
});
