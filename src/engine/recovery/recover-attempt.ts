import type { TaskId } from "../../core/ids.ts";
import type { JournalEntry, JournalStarting, RunFacts } from "../../core/journal.ts";
import { decideRecovery, type Recovery, type RunSeen } from "../../core/recovery.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { noLease, type Leases } from "../consensus/leases.ts";
import type { Completer } from "../dispatch/complete.ts";
import type { ExternalRuns } from "../execution/external-runs.ts";
import type { Runs } from "../execution/runs.ts";
import type { UnrecordedAttempts } from "../execution/unrecorded-attempts.ts";
import type { Workers } from "../execution/workers.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";

interface RecoverAttemptDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly leases: Leases;
  readonly workers: Workers;
  readonly external: ExternalRuns;
  readonly unrecorded: UnrecordedAttempts;
  readonly runs: Runs;
  readonly completer: Completer;
}

/**
 * Stands for an entry that can't be read: the attempt may have been started, by whatever kernel. To
 * take it for one that was not would start an unsafe task twice.
 */
export const unreadableEntry: JournalStarting = {
  kind: "starting",
  kernelBootId: "",
  startedAt: 0,
  worker: "",
  typeDigest: "",
  timeoutMs: 0,
  killGraceMs: 10_000,
  typeEnvironment: {},
};

/** The table of PROTOCOL section 6, "at start-up", for one task. */
export async function recoverAttempt(
  deps: RecoverAttemptDeps,
  task: LiveTask,
  journal: ReadonlyMap<string, JournalEntry>,
): Promise<void> {
  const { store, log } = deps.ports;
  const attempt = ownAttempt(deps, task);
  if (attempt === undefined) return;
  const mayBeMissing = store.status().corrupted ? unreadableEntry : undefined;
  const entry = journal.get(`${task.id}/${attempt}`) ?? mayBeMissing;
  const facts = await factsOf(deps, task.id, attempt, entry);
  // Meanwhile it may have been cancelled, have ended, or have been read anew.
  const isCurrent = deps.replica.live(task.id) === task;
  if (!isCurrent || ownAttempt(deps, task) !== attempt) return;
  const recovery = decide(deps, task, attempt, entry, facts);
  log.info("found an attempt from before", { task: task.id, attempt, recovery: recovery.kind });
  follow(deps, task, attempt, entry, recovery);
}

/**
 * What an attempt became that is not its task's any more: it was given up, followed by another one,
 * or collected. One that was given up as lost or skipped goes on, and its true end is told late;
 * any other must not run. @throws STORE_UNAVAILABLE
 */
export async function recoverStray(
  deps: RecoverAttemptDeps,
  id: TaskId,
  attempt: number,
  entry: JournalEntry,
): Promise<void> {
  const { runs, completer } = deps;
  const { store, log } = deps.ports;
  const known = await deps.replica.fetch(id);
  const facts = await factsOf(deps, id, attempt, entry);
  // It may have been claimed anew while the keeper was asked.
  if (runs.has(id, attempt)) return;
  const { value } = (deps.replica.live(id)?.working ?? known)?.decided ?? {};
  log.info("found an attempt that another word stands against", { task: id, attempt });
  if (facts?.kind === "running") {
    const isGivenUp = value?.phase === "CLOSED" && value.n === attempt && value.why !== "done";
    adopt(deps, id, attempt, entry, facts);
    if (!isGivenUp) runs.stop(id, attempt);
  } else if (facts?.kind === "ended") completer.ended(id, attempt, facts.end);
  else await store.write([{ kind: "delete", table: "journal", key: `${id}/${attempt}` }]);
}

/** What the keeper knows of it; of one that a worker elsewhere was given, what is on disk. */
async function factsOf(
  { ports, external, replica, unrecorded }: RecoverAttemptDeps,
  id: TaskId,
  attempt: number,
  entry: JournalEntry | undefined,
): Promise<RunFacts | undefined> {
  if (entry?.kind !== "starting") return undefined;
  if (entry.external === undefined) return ports.runner.inquire(id, attempt);
  const record = await replica.fetch(id);
  // Where the record may be older than the start it counts as begun.
  const begunAt = unrecorded.has(id) ? entry.startedAt : undefined;
  return external.inquire(id, attempt, entry, record?.started[attempt]?.at ?? begunAt);
}

/** The attempt that this node has claimed and not seen the end of. */
function ownAttempt({ options }: RecoverAttemptDeps, { working }: LiveTask): number | undefined {
  const { value } = working.decided;
  return isClaimedBy(value, options.nodeId) ? value.n : undefined;
}

function decide(
  { ports, options }: RecoverAttemptDeps,
  { working }: LiveTask,
  attempt: number,
  entry: JournalEntry | undefined,
  facts: RunFacts | undefined,
): Recovery {
  const { runner, clock, random } = ports;
  const { value, spec } = working.decided;
  const kernel = entry?.kind === "starting" ? entry.kernelBootId : undefined;
  const isElsewhere = entry?.kind === "starting" && entry.external !== undefined;
  return decideRecovery({
    attempt,
    entry,
    facts,
    // What runs was started by the kernel that runs, or lives on other machines.
    isSameKernel: facts?.kind === "running" || isElsewhere || kernel === runner.kernelBootId(),
    value,
    self: options.nodeId,
    onLost: spec.onLost,
    retry: spec.retry,
    endedBefore: value.ended ?? 0,
    at: clock.now(),
    random01: random.float(),
  });
}

function follow(
  deps: RecoverAttemptDeps,
  task: LiveTask,
  attempt: number,
  entry: JournalEntry | undefined,
  recovery: Recovery,
): void {
  switch (recovery.kind) {
    case "adopt":
      adopt(deps, task.id, attempt, entry, recovery.run);
      keepLease(deps, task, attempt);
      if (recovery.stop) deps.runs.stop(task.id, attempt);
      return;
    case "change":
      if (recovery.run !== undefined) adopt(deps, task.id, attempt, entry, recovery.run);
      deps.completer.conclude(task, attempt, recovery.command);
      return;
    // Its record names the attempt as claimed here, so that none of these comes up: see below.
    case "ask":
    case "read":
    case "late":
    case "nothing":
      return;
  }
}

/** A keeper has counted on while there was no daemon; for a worker elsewhere nobody has. */
function keepLease(
  { leases, external }: RecoverAttemptDeps,
  task: LiveTask,
  attempt: number,
): void {
  const leaseMs = leases.adopt(task, attempt);
  const isElsewhere = external.find(task.id, attempt) !== undefined;
  if (isElsewhere && leaseMs !== noLease) external.extend(task.id, attempt, leaseMs);
}

/** Takes in what the attempt was started as, in its old worker where that is still there. */
function adopt(
  { runs, workers }: RecoverAttemptDeps,
  id: TaskId,
  attempt: number,
  journal: JournalEntry | undefined,
  run: RunSeen,
): void {
  if (journal?.kind !== "starting") return;
  const at = workers.byId(journal.worker);
  const worker = at?.task === undefined ? at : undefined;
  if (worker !== undefined) workers.occupy(worker, id);
  runs.adopt({ id, attempt, worker, journal, launched: true }, run.pid, run.startedAt);
}
