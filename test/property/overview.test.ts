/**
 * Goal: the overview says "All is well" exactly if `doctor` finds nothing, and then nothing has
 * failed, no task is stuck, and no node is off.
 * Method: three whole engines in virtual time, after random events. The test knows from the events
 * whether something is wrong, and does not ask the cluster.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { renderFindings } from "../../src/cli/present/findings.ts";
import { scheduleDefaults } from "../../src/core/spec/schedule-definition.ts";
import { examine, readFacts } from "../../src/present/health/examine.ts";
import { problemsOf } from "../../src/web/pages/overview/problems.ts";
import { range, startGroupCluster, trio } from "../support/group-cluster.ts";

const hour = 3_600_000;
const fails = { exits: [1] };
const lasts = { runMs: 100 * hour };

async function arrayWithFailure(cluster, name: string, bounds = {}) {
  cluster.script[name] = lasts;
  cluster.script[`${name}/1`] = { ...fails, runMs: 100 };
  const task = await cluster.job(name, range(2, bounds));
  await cluster.pass(5_000);
  return task;
}

async function workflow(cluster, name: string, step: string) {
  cluster.script[`${name}-long`] = lasts;
  cluster.script[`${name}-bad`] ??= fails;
  const steps = `steps.a = { command = "${name}-bad", ${step} }\nsteps.b.command = "${name}-long"`;
  await cluster.apply(name, steps);
  return cluster.submit({ type: name });
}

async function scheduleRun(cluster, name: string) {
  const task = { type: "plain", environment: { LABEL: name }, tags: [], files: [] };
  const definition = { ...scheduleDefaults, when: "0 0 29 2 *", task };
  await cluster.at((control) => control.setSchedule(name, { definition, paused: false }, "test"));
  const [run] = await cluster.at((control) => control.runSchedule(name, "test"));
  await cluster.ended(run);
}

/** After these, all is still well. */
const harmless = {
  success: (cluster, name) => cluster.job(name),
  async runningArray(cluster, name) {
    cluster.script[name] = lasts;
    await cluster.job(name, range(2));
  },
  async cancelledTask(cluster, name) {
    cluster.script[name] = lasts;
    const { id } = await cluster.job(name);
    await cluster.at((control) => control.cancel(id));
  },
  async retriedFailure(cluster, name) {
    cluster.script[name] = fails;
    const failed = await cluster.ended(await cluster.job(name));
    cluster.script[name] = {};
    await cluster.retry(failed);
  },
  async retriedArray(cluster, name) {
    const { id } = await arrayWithFailure(cluster, name);
    await cluster.at((control) => control.cancel(id));
    await cluster.ended({ id, name });
    cluster.script[`${name}/1`] = {};
    await cluster.retry({ id });
  },
  allowedFailure: (cluster, name) => workflow(cluster, name, "allow_failure = true"),
  goodSchedule: scheduleRun,
};

const harmful = {
  async failure(cluster, name) {
    cluster.script[name] = fails;
    await cluster.job(name);
  },
  runningArrayWithFailure: arrayWithFailure,
  async cancelledArrayWithFailure(cluster, name) {
    const { id } = await arrayWithFailure(cluster, name);
    await cluster.at((control) => control.cancel(id));
  },
  failedStep: (cluster, name) => workflow(cluster, name, ""),
  async failureInRunningStep(cluster, name) {
    cluster.script[`${name}-bad`] = lasts;
    cluster.script[`${name}-bad/1`] = { ...fails, runMs: 100 };
    await workflow(cluster, name, 'array = "1-2"');
  },
  async failingSchedule(cluster, name) {
    cluster.script[name] = fails;
    await scheduleRun(cluster, name);
  },
  async recoveredSchedule(cluster, name) {
    await harmful.failingSchedule(cluster, name);
    cluster.script[name] = {};
    await scheduleRun(cluster, name);
  },
  unrunnable: (cluster, name) => cluster.job(name, { tags: ["nowhere"] }),
};

async function reportAfter(events: readonly string[], off: readonly string[] = []) {
  const cluster = await startGroupCluster(trio, { slots: 8 });
  await cluster.pass(5_000);
  for (const [at, event] of events.entries())
    await (harmless[event] ?? harmful[event])(cluster, `job${at}`);
  await cluster.pass(5_000);
  for (const [at, how] of off.entries()) {
    const name = trio[at + 1];
    if (how === "stop") cluster.machines[name].stopDaemon();
    else cluster.machines[name].killDaemon();
    await cluster.sees("rabbit", name, how === "stop" ? "left" : "dead");
  }
  const facts = await cluster.at((control) =>
    readFacts({
      ...control,
      version: () => ({ node: process.version }),
      config: () => ({}),
      taskTypes: () => [],
      dataSets: () => [],
      isolationRisks: () => undefined,
      tasks: (filter) => control.list(filter, { limit: 100, offset: 0, newestFirst: false }),
    }),
  );
  const findings = examine(facts, cluster.machines["rabbit"].clock.now());
  const verdict = renderFindings(findings, { colour: false }).trimEnd().split("\n").at(-1);
  return { findings, rows: problemsOf(findings), verdict };
}

test.each(Object.keys(harmful))("%s alone has one row, which leads to it", async (event) => {
  const { rows, verdict } = await reportAfter([event]);
  expect(rows).toMatchObject([
    {
      path: expect.any(Array),
      detail: expect.stringMatching(/job0|nowhere|exit code 1|succeeded since/),
    },
  ]);
  expect(verdict).toMatch(/^Needs attention/);
});

test("a task that waits for paused workers says so, and its tags are not blamed", async () => {
  const cluster = await startGroupCluster(["rabbit", "otter"]);
  for (const { id, node } of await cluster.at((control) => control.workers()))
    if (node === "otter") await cluster.at((control) => control.pauseWorker(id));
  await cluster.pass(5_000);
  const { id } = await cluster.job("pinned", { tags: ["node:otter"] });
  await cluster.pass(5_000);
  for (const name of ["rabbit", "otter"]) {
    const { queues } = await cluster.at((control) => control.currentStats(), name);
    expect(queues[0].problem).toMatch(/^otter's workers are paused/);
    const why = await cluster.at((control) => control.why(id), name);
    expect(JSON.stringify(why)).toContain("has paused its workers");
    expect(why.tagsToRun ?? null).toBeNull();
  }
});

test("a stopped node is a warning, and a lost majority a problem", async () => {
  const one = await reportAfter([], ["stop"]);
  expect(one.rows).toMatchObject([{ tone: "warning", path: ["nodes", "otter"] }]);
  const two = await reportAfter([], ["stop", "stop"]);
  expect(two.rows[0]).toMatchObject({ tone: "danger", title: "The cluster has no majority" });
  expect(two.verdict).toBe("1 problem found.");
});

test("all is well only if doctor finds nothing, and nothing is wrong", async () => {
  const events = fc.oneof(
    { arbitrary: fc.constantFrom(...Object.keys(harmless)), weight: 5 },
    { arbitrary: fc.constantFrom(...Object.keys(harmful)), weight: 1 },
  );
  const off = fc.oneof(
    { arbitrary: fc.constant([]), weight: 4 },
    { arbitrary: fc.array(fc.constantFrom("stop", "kill"), { maxLength: 2 }), weight: 1 },
  );
  await fc.assert(
    fc.asyncProperty(fc.array(events, { maxLength: 5 }), off, async (happened, absent) => {
      const { rows, verdict } = await reportAfter(happened, absent);
      const isWell = absent.length === 0 && happened.every((event) => event in harmless);
      expect([rows.length === 0, verdict === "No problems found."], JSON.stringify(rows)).toEqual([
        isWell,
        isWell,
      ]);
    }),
    // Each run starts a cluster.
    { numRuns: Math.ceil(Number(process.env["BLANKET_RUNS"] ?? 120) / 10) },
  );
});
