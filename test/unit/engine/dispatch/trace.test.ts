/**
 * Goal: nodes that each plan from their own view make jobs wait as long as the planner alone does.
 * Method: the benchmark's seeded trace, sped up, in its replay and on engines in virtual time.
 * @module-tag smoke
 */
import { expect, it } from "vitest";

import { type Job, seededJobs, withTimeout } from "../../../../scripts/bench/placement/jobs.ts";
import { replay, type Wait } from "../../../../scripts/bench/placement/replay.ts";
import { mean } from "../../../../scripts/bench/statistics.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const shape = { nodes: 3, gpusPerNode: 4 };
const names = ["rabbit", "otter", "heron"];
/** Jobs then take 3 to 144 s: little gossip to simulate, and still far longer than a claim. */
const speedUp = 200;

/** The engine orders simultaneous submissions by their random ids, which no replay can follow. */
const gapMsMin = 300;

function spedUp(jobs: readonly Job[]): readonly Job[] {
  let submittedMs = 0;
  return jobs.map((job) => {
    submittedMs = Math.max(submittedMs + gapMsMin, Math.round(job.submittedMs / speedUp));
    const runMs = Math.round(job.runMs / speedUp);
    return { ...job, submittedMs, runMs, timeoutMs: job.timeoutMs / speedUp };
  });
}

async function runOnEngines(jobs: readonly Job[]): Promise<readonly Wait[]> {
  const node = { slots: 4, capacity: { amounts: { gpus: 4 }, gpus: ["0", "1", "2", "3"] } };
  const cluster = await startVirtualCluster(Object.fromEntries(names.map((name) => [name, node])));
  const submissions = [];
  let now = 0;
  for (const [index, { submittedMs, runMs, gpus, nodes, owner, timeoutMs }] of jobs.entries()) {
    await cluster.pass(submittedMs - now);
    now = submittedMs;
    const environment = environmentOf(runMs, [0], false);
    const task = { type: "plain", environment, tags: [], files: [], resources: { gpus } };
    const gang = nodes > 1 ? nodes : undefined;
    // Waiting for the answer would delay the rest of the trace.
    const origin = cluster.machines[names[index % names.length]];
    submissions.push(
      origin.ask((control) => control.submit({ ...task, gang, owner, timeoutMs }, "test")),
    );
  }
  // A gang waits longer than `until` does.
  await cluster.pass(120_000);
  const waits = [];
  for (const [index, { task }] of (await Promise.all(submissions)).entries()) {
    const startedAt = await cluster.until(`job ${index} starts`, async () => {
      const found = await cluster.ask("rabbit", async (control) => {
        if (jobs[index].nodes === 1) return control.find(task.id);
        // A gang's own start is that of its group, which does not wait.
        return (await control.list({ parent: task.id }, { limit: 1, offset: 0 }))[0];
      });
      return found?.startedAt ?? false;
    });
    waits.push({ job: jobs[index], waitMs: Date.parse(startedAt) - Date.parse(task.createdAt) });
  }
  return waits;
}

const kindOf = ({ gpus, nodes }: Job): string => (nodes > 1 ? "gang" : `gpus=${gpus}`);

const meanWaitOf = (waits: readonly Wait[], kind: string): number =>
  mean(waits.filter(({ job }) => kindOf(job) === kind).map(({ waitMs }) => waitMs));

it("makes the jobs of a trace wait about as long as in its replay", async () => {
  // The engines' jobs save no checkpoints, so a preempted one would take longer than in the replay.
  const ordinary = seededJobs(200, shape).filter((job) => !job.isPreemptible);
  const jobs = spedUp(ordinary.map(withTimeout));
  const planned = replay(jobs, shape).waits;
  const actual = await runOnEngines(jobs);
  const plannedMs = new Map(planned.map(({ job, waitMs }) => [job, waitMs]));
  // A node notices some changes of the plan only once a second. Such a delay can swap two events,
  // and then a few later jobs take other places.
  const differing = actual.filter(
    ({ job, waitMs }) => Math.abs(waitMs - plannedMs.get(job)) > 1_500,
  );
  expect(differing.length).toBeLessThan(0.1 * jobs.length);
  for (const kind of ["gpus=1", "gpus=2", "gpus=4", "gang"]) {
    const ratio = meanWaitOf(actual, kind) / meanWaitOf(planned, kind);
    expect(Math.abs(ratio - 1), kind).toBeLessThan(0.15);
  }
});
