// I66: nothing idles while a waiting job may use it. @see docs/simulation.md#a-gpu-lab

import type { Machine } from "../host/machine.ts";
import { wasPreempted } from "../judge/preemption-rules.ts";
import {
  cappedOf,
  describeJob,
  type Job,
  killGraceMs,
  pool,
  runningOf,
  sizeOf,
  wholeCard,
} from "./job.ts";
import {
  type Command,
  commandsOf,
  fitsInto,
  type Free,
  freeOn,
  heldBy,
  isUnderCap,
  type Ledger,
  preempterOf,
  runningAt,
  waitingJobs,
} from "./ledger.ts";

/** Longer than a node waits for another to claim, or a victim takes to stop. */
export const patienceMs = 6_000;
const shortMsMax = 3_600_000;
const handoverMsMax = 60_000;
/** Clocks differ, and a node takes a moment to act. */
const marginMs = 1_000;

interface Moment {
  readonly ledger: Ledger;
  readonly now: number;
  readonly running: readonly Command[];
  readonly waiting: readonly Job[];
}

/** A machine on which a waiting job has fitted without a break. */
interface Opening {
  readonly since: number;
  /** When the machine could last have kept that room for each other job. */
  readonly rivals: Map<Job, number>;
}

type Openings = ReadonlyMap<Machine, Opening>;

/** Call the result often. It returns what is wrong. */
export function createIdleRule(ledger: Ledger): () => string | undefined {
  let openings = new Map<Job, Openings>();
  return () => {
    const now = ledger.world.timeline.now();
    const moment = { ledger, now, running: runningAt(ledger, now), waiting: waitingJobs(ledger) };
    const isCalm = now > ledger.disturbedAt;
    const admitted = moment.waiting.filter((job) => isCalm && isAdmitted(moment, job));
    openings = new Map(admitted.map((job) => [job, openingsOf(moment, job, openings.get(job))]));
    return [...openings]
      .map(([job, open]) => idleFault(now, job, open))
      .find((fault) => fault !== undefined);
  };
}

function openingsOf(moment: Moment, job: Job, before: Openings | undefined): Openings {
  const { now, running, waiting } = moment;
  const open = new Map<Machine, Opening>();
  for (const machine of job.machines) {
    const free = freeOn(machine, running);
    if (!fitsInto(free, job) || isHandedOver(moment, machine, job)) continue;
    const opening = before?.get(machine) ?? { since: now, rivals: new Map() };
    open.set(machine, opening);
    for (const rival of waiting) {
      if (rival === job || !rival.machines.includes(machine)) continue;
      if (competes(free, job, rival) && !rightOfWay(moment, machine, job, rival))
        opening.rivals.set(rival, now);
    }
  }
  return open;
}

/**
 * Whether the owner's overdue command has made way for a job that still waits. That closes its
 * machine to the owner's preemptible jobs for a minute, and for a gang all machines.
 */
function isHandedOver({ ledger, now, waiting }: Moment, machine: Machine, job: Job): boolean {
  if (!job.isPreemptible || ledger.timeoutMsMax === undefined) return false;
  const overdueMs = ledger.timeoutMsMax - marginMs;
  return commandsOf(ledger).some(({ job: victim, run }) => {
    if (victim.owner !== job.owner || !wasPreempted(run)) return false;
    if (run.endedAt - run.startedAt < overdueMs || now - run.endedAt > handoverMsMax) return false;
    const heir = preempterOf(ledger, run);
    return waiting.includes(heir) && (heir.gang !== undefined || run.machine === machine);
  });
}

/** Each rival accounts for as many idle machines as it has members. */
function idleFault(now: number, job: Job, open: Openings): string | undefined {
  const idle = [...open].filter(([, { since }]) => now - since > patienceMs);
  const rivalsOn = idle.map(([, { rivals }]) =>
    [...rivals].flatMap(([rival, at]) => (now - at <= patienceMs ? rival : [])),
  );
  const rivals = [...new Set(rivalsOn.flat())];
  const kept = Math.min(
    rivalsOn.filter((each) => each.length > 0).length,
    rivals.reduce((sum, rival) => sum + sizeOf(rival), 0),
  );
  if (idle.length - kept < sizeOf(job)) return undefined;
  const names = idle.map(([{ name }]) => name).join(", ");
  const others = rivals.map(({ order }) => order).join(", ") || "no other job";
  return `${describeJob(job)} waits, although it fits on ${names}, and room may be kept for ${others} (I66)`;
}

/** Whether neither the cap nor the pool can be a reason to wait. */
function isAdmitted(moment: Moment, job: Job): boolean {
  return job.id !== undefined && isFirstUnderCap(moment, job) && hasPermit(moment, job);
}

/** The owner's earlier jobs come first under the cap, even if they find no place yet. */
function isFirstUnderCap({ ledger, running, waiting }: Moment, job: Job): boolean {
  if (cappedOf(job) === 0) return true;
  const first = waiting.filter((other) => other.owner === job.owner && mayBeEarlier(other, job));
  const wanted = first.reduce((sum, each) => sum + cappedOf(each), 0);
  return heldBy(job.owner, running) + wanted <= ledger.cap;
}

/** True for the job itself. */
function mayBeEarlier(other: Job, job: Job): boolean {
  if (other.priority !== job.priority) return other.priority > job.priority;
  return other.submittedAt < job.submittedAt + marginMs;
}

/** Any other job of the pool that has not ended may have permits. */
function hasPermit({ ledger, waiting }: Moment, job: Job): boolean {
  if (!job.isPooled) return true;
  const holders = [...ledger.jobs.values()].filter(
    (each) => each.isPooled && (waiting.includes(each) || runningOf(each).length > 0),
  );
  return holders.reduce((sum, each) => sum + sizeOf(each), 0) <= pool.limit;
}

/** Whether the job needs something of which the machine has too little for both. */
function competes(free: Free, job: Job, rival: Job): boolean {
  const wholeCards = free.cards.filter((left) => left === wholeCard).length;
  const isShort = (own: number, other: number, left: number): boolean =>
    own > 0 && other > 0 && own + other > left;
  return (
    isShort(1, 1, free.slots) ||
    isShort(job.milliCpus, rival.milliCpus, free.milliCpus) ||
    isShort(job.cards, rival.cards, wholeCards)
  );
}

/** Why the job may take a place that the rival waits for. Undefined if that may be kept. */
function rightOfWay(moment: Moment, machine: Machine, job: Job, rival: Job): string | undefined {
  if (!isUnderCap(moment.ledger, rival, moment.running)) return "the cap";
  if (job.priority > rival.priority) return "a higher priority";
  if (job.isPreemptible && !rival.isPreemptible) return "being preemptible";
  if (rival.isPreemptible && !job.isPreemptible && job.priority === rival.priority)
    return "being ordinary";
  const endsBy = moment.now + job.timeoutMs + 2 * killGraceMs + marginMs;
  const isShort = job.timeoutMs <= shortMsMax && endsBy < startsAt(moment, machine, rival);
  return isShort ? "a short timeout" : undefined;
}

/** Counts how a command that has just started has passed the gangs that have long been waiting. */
export function countPasses(ledger: Ledger, { job, run }: Command): void {
  const { machine, startedAt: now } = run;
  const running = runningAt(ledger, now).filter((each) => each.run !== run);
  const moment = { ledger, now, running, waiting: waitingJobs(ledger) };
  for (const gang of moment.waiting) {
    const isLongWaiting = gang.gang !== undefined && now - gang.submittedAt > patienceMs;
    if (!isLongWaiting || job.submittedAt < gang.submittedAt || !gang.machines.includes(machine))
      continue;
    const isRival = competes(freeOn(machine, running), job, gang);
    const reason = isRival ? rightOfWay(moment, machine, job, gang) : undefined;
    if (reason !== undefined)
      ledger.world.trace.count("", `a waiting gang is passed for ${reason}`);
    else if (!isRival && job.gang)
      ledger.world.trace.count("", "a waiting gang is passed by another");
  }
}

/** When timeouts make room for the job on this machine, and for a gang on enough others too. */
function startsAt(moment: Moment, machine: Machine, job: Job): number {
  const times = job.machines.map((each) => roomAt(moment, each, job)).toSorted((a, b) => a - b);
  return Math.max(roomAt(moment, machine, job), times[sizeOf(job) - 1]);
}

function roomAt({ ledger, now, running }: Moment, machine: Machine, job: Job): number {
  function deadlineOf({ job: other, run }: Command): number {
    const makesWay = other.isPreemptible && !(job.isPreemptible && job.owner === other.owner);
    const overdueMs = (makesWay ? ledger.timeoutMsMax : undefined) ?? Infinity;
    return Math.max(now, run.startedAt + Math.min(other.timeoutMs, overdueMs));
  }
  const staying = running.filter(
    ({ job: other, run }) => run.machine === machine && !mayPreempt(job, other),
  );
  const hasRoomAt = (time: number): boolean => {
    const left = staying.filter((each) => deadlineOf(each) > time);
    return fitsInto(freeOn(machine, left), job);
  };
  return Math.min(...[now, ...staying.map(deadlineOf)].filter(hasRoomAt));
}

function mayPreempt(job: Job, other: Job): boolean {
  return !job.isPreemptible && other.isPreemptible && other.priority <= job.priority;
}
