// The jobs of a lab, and what their commands take. It knows nothing of claims or plans.

import type { Machine } from "../host/machine.ts";
import type { SeenRun } from "../judge/task-facts.ts";
import type { World } from "../world.ts";
import { cappedOf, cappedPerMember, isWaiting, type Job, sizeOf, wholeCard } from "./job.ts";

export interface Ledger {
  readonly world: World;
  /** `gpus_per_owner` in thousandths, or Infinity. */
  readonly cap: number;
  /** It binds only the preemptible tasks. */
  readonly timeoutMsMax: number | undefined;
  /** By their order. */
  readonly jobs: Map<string, Job>;
  /** The last virtual time at which some daemon did not serve. */
  disturbedAt: number;
}

export interface Command {
  readonly job: Job;
  readonly run: SeenRun;
}

/** Adds the commands that have started since the last call to their jobs, and returns them. */
export function takeStarts({ world, jobs }: Ledger): readonly Command[] {
  const started = [...world.judge.tasks.all()]
    .flatMap(({ runs }) => runs)
    .map((run) => ({ job: jobs.get(run.request.environment["ORDER"]) as Job, run }))
    .filter(({ job, run }) => !job.runs.includes(run))
    .toSorted((a, b) => a.run.startedAt - b.run.startedAt);
  for (const { job, run } of started) {
    job.runs.push(run);
    world.trace.note(run.machine.name, "job starts", () => `${job.order} ${run.request.id}`);
  }
  return started;
}

export function commandsOf({ jobs }: Ledger): readonly Command[] {
  return [...jobs.values()].flatMap((job) => job.runs.map((run) => ({ job, run })));
}

/** The job for which a command was preempted. */
export function preempterOf({ jobs }: Ledger, { machine, preemptedBy }: SeenRun): Job {
  const record = machine.disk().get("task", preemptedBy);
  return jobs.get(record.decided.spec.environment["ORDER"]) as Job;
}

export function runningAt(ledger: Ledger, time: number): readonly Command[] {
  return commandsOf(ledger).filter(
    ({ run }) => run.startedAt <= time && time < (run.endedAt ?? Infinity),
  );
}

/** The waiting jobs that could start in an empty cluster. */
export function waitingJobs({ jobs }: Ledger): readonly Job[] {
  return [...jobs.values()].filter((job) => isWaiting(job) && job.machines.length >= sizeOf(job));
}

/** The thousandths of GPUs that count toward the owner's cap. */
export function heldBy(owner: string, running: readonly Command[]): number {
  const own = running.filter(({ job }) => job.owner === owner);
  return own.reduce((sum, { job }) => sum + cappedPerMember(job), 0);
}

export function isUnderCap({ cap }: Ledger, job: Job, running: readonly Command[]): boolean {
  return cappedOf(job) === 0 || heldBy(job.owner, running) + cappedOf(job) <= cap;
}

export interface Free {
  readonly slots: number;
  readonly milliCpus: number;
  /** The thousandths that are left of each card. */
  readonly cards: readonly number[];
}

/** `running` may include the commands of other machines. */
export function freeOn(machine: Machine, running: readonly Command[]): Free {
  const here = running.filter(({ run }) => run.machine === machine);
  const takenOf = (card: string): number =>
    here
      .filter(({ job, run }) => job.cards > 0 && cardsOf(run).includes(card))
      .reduce((sum, { job }) => sum + job.share, 0);
  const { amounts, gpus } = machine.capacity;
  return {
    slots: machine.slots - here.length,
    milliCpus: here.reduce((left, { job }) => left - job.milliCpus, amounts["cpus"]),
    cards: gpus.map((card) => wholeCard - takenOf(card)),
  };
}

function cardsOf({ request }: SeenRun): readonly string[] {
  return request.environment["CUDA_VISIBLE_DEVICES"].split(",");
}

export function fitsInto(free: Free, job: Job): boolean {
  const cards = free.cards.filter((left) => left >= job.share).length;
  return free.slots > 0 && job.milliCpus <= free.milliCpus && job.cards <= cards;
}
