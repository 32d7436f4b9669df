// I67: nothing is preempted for a job that does not then start.

import { wasPreempted } from "../judge/preemption-rules.ts";
import type { SeenRun } from "../judge/task-facts.ts";
import { patienceMs } from "./idle-rule.ts";
import { cappedOf, describeJob, type Job, killGraceMs } from "./job.ts";
import { type Command, commandsOf, type Ledger, preempterOf } from "./ledger.ts";

/** A node has decided to stop its victim at most this long before the victim's end. */
const decisionMs = killGraceMs + 1_000;

/** Call the result often. It returns what is wrong. */
export function createVictimRule(ledger: Ledger): () => string | undefined {
  const { timeline, trace } = ledger.world;
  const judged = new Set<SeenRun>();

  function faultOf({ job: victim, run }: Command): string | undefined {
    judged.add(run);
    const job = preempterOf(ledger, run);
    const since = run.endedAt - decisionMs;
    if (job.runs.some(({ startedAt }) => startedAt > since)) {
      trace.count("", `a ${job.gang ? "gang" : "task"} starts after its preemption`);
      if (job.isPreemptible || job.priority < victim.priority)
        trace.count("", "a job starts in the place of an overdue one");
      return undefined;
    }
    const excuse = excuseOf(ledger, job, victim, since) ?? lateRivalOf(ledger, job, run);
    if (excuse === undefined)
      return `${describeJob(victim)} was preempted for ${describeJob(job)}, which does not start (I67)`;
    trace.count("", `preempted in vain: ${excuse}`, () => job.order);
    return undefined;
  }

  return () =>
    commandsOf(ledger)
      .filter(({ run }) => wasPreempted(run) && !judged.has(run))
      .filter(({ run }) => timeline.now() - run.endedAt > patienceMs)
      .map(faultOf)
      .find((fault) => fault !== undefined);
}

function excuseOf(ledger: Ledger, job: Job, victim: Job, since: number): string | undefined {
  if (job.cancelledAt !== undefined) return "cancelled";
  if (ledger.disturbedAt > since) return "a daemon was away";
  const arrivals = [...ledger.jobs.values()].filter(
    (other) =>
      other !== job && other !== victim && hasArrived(other, since) && outranks(other, job),
  );
  const isOvertaken = arrivals.some(
    (other) => contends(other, job) && (other.priority > job.priority || other.runs.length > 0),
  );
  return isOvertaken ? "another job arrived" : undefined;
}

/** A victim arrives in the queue a second time. */
function hasArrived({ submittedAt, runs }: Job, since: number): boolean {
  return submittedAt > since || runs.some((run) => wasPreempted(run) && run.endedAt > since);
}

/** A job may end while the victims stop, and so complete the place of one with a higher rank. */
function lateRivalOf(ledger: Ledger, job: Job, victim: SeenRun): string | undefined {
  const commands = commandsOf(ledger);
  const since = victim.endedAt - decisionMs;
  const ends = commands.flatMap(({ run }) =>
    !wasPreempted(run) && run.endedAt > since ? run.endedAt : [],
  );
  const isTaken = commands.some(
    ({ job: rival, run }) =>
      outranks(rival, job) &&
      !outranks(job, rival) &&
      run.machine === victim.machine &&
      ends.some((endedAt) => endedAt <= run.startedAt && endedAt <= victim.endedAt + decisionMs),
  );
  return isTaken ? "an end let a job of a higher rank start" : undefined;
}

function outranks(other: Job, job: Job): boolean {
  return other.priority > job.priority || (other.priority === job.priority && !other.isPreemptible);
}

/** Whether both need one machine, or one owner's cap. */
function contends(a: Job, b: Job): boolean {
  const sharesCap = a.owner === b.owner && cappedOf(a) > 0 && cappedOf(b) > 0;
  return sharesCap || a.machines.some((machine) => b.machines.includes(machine));
}
