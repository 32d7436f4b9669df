import type { NodeId, TaskId } from "../../core/ids.ts";
import type { ExternalTerms, JournalStarting, RunEnd } from "../../core/journal.ts";
import { neverStarted } from "../../core/register/commands.ts";
import { newestAttempts } from "../../core/task/attempts.ts";
import type { Started, TaskRecord } from "../../core/task/record.ts";
import type { Progress } from "../../core/task/to-view.ts";
import type { RunRequest } from "../../ports/runner.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { noLease, type Leases } from "../consensus/leases.ts";
import type { Feed } from "../events/feed.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { AttemptPlan, DirectoryResult } from "./attempt-plan.ts";
import type { ExternalRuns } from "./external-runs.ts";
import { createProgressBoard, type ProgressBoard } from "./progress.ts";
import type { Worker, Workers } from "./workers.ts";

interface RunsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly leases: Leases;
  readonly feed: Feed;
  readonly workers: Workers;
  readonly external: ExternalRuns;
}

/** An attempt of this node that is being started, or runs. */
export interface Run {
  readonly id: TaskId;
  readonly attempt: number;
  /** Absent where it was adopted and its worker is no longer there. */
  readonly worker: Worker | undefined;
  readonly journal: JournalStarting;
  /** From here on only the keeper knows whether it runs. */
  launched: boolean;
  /** From its start on, the order of its logs is noted. */
  stopNotes?: () => void;
}

/** The attempts of this node between claim and end. */
export interface Runs {
  readonly progress: ProgressBoard;
  /** The claim is decided and on disk: starts the command once its directory is made. */
  launch(claim: AttemptPlan, directory: Promise<DirectoryResult>): void;
  /** Takes in an attempt that an earlier daemon started. */
  adopt(run: Run, pid: number, startedAt: number): void;
  started(id: TaskId, attempt: number, pid: number, at: number): void;
  /** Stores the starts that were only shown while this node was alone. */
  storeStarts(): void;
  /** A cancel of it is on disk. */
  stop(id: TaskId, attempt: number): void;
  /** It has ended: gives its worker back. */
  finish(id: TaskId, attempt: number): void;
  has(id: TaskId, attempt: number): boolean;
  /** Several only while one that is followed by another is being ended. */
  ofTask(id: TaskId): readonly Run[];
  all(): readonly Run[];
  /** Those that have ended since this was last asked, or while no daemon ran. */
  takeFinished(): readonly Pick<Run, "id" | "attempt">[];
  count(): number;
  reset(): void;
}

/** Who is told of attempts that are over without the keeper's word: they never started. */
export interface RunCallbacks {
  over(id: TaskId, attempt: number, end: RunEnd): void;
  /** Too few voters grant its lease, or this node stops: another node may run it. */
  unstarted(id: TaskId, attempt: number): void;
  /** Nodes that may have its files are away: it is tried again later, here or elsewhere. */
  incomplete(id: TaskId, attempt: number): void;
  /** A task of this node has said how far it is. */
  progressed(id: TaskId, progress: Progress): void;
}

interface State extends RunCallbacks {
  readonly deps: RunsDeps;
  readonly runs: Map<string, Run>;
  readonly progress: ProgressBoard;
}

export function createRuns(deps: RunsDeps, callbacks: RunCallbacks): Runs {
  const runs = new Map<string, Run>();
  const finished: Pick<Run, "id" | "attempt">[] = [];
  const launched = (): TaskId[] => [...runs.values()].filter(isWithKeeper).map((run) => run.id);
  const progress = createProgressBoard(deps.ports, launched, callbacks.progressed);
  const state: State = { ...callbacks, deps, runs, progress };
  return {
    progress,
    launch: (claim, directory) => void launch(state, claim, directory),
    adopt(run, pid, startedAt) {
      add(state, run);
      started(state, run.id, run.attempt, pid, startedAt);
    },
    started: (id, attempt, pid, at) => started(state, id, attempt, pid, at),
    storeStarts() {
      for (const { id } of runs.values()) {
        const task = deps.replica.live(id);
        if (task?.published !== undefined) storeStart(state, task, task.working);
      }
    },
    stop(id, attempt) {
      const run = runs.get(keyOf(id, attempt));
      if (run?.launched !== true) return;
      deps.ports.runner.stop(id, attempt, run.journal.killGraceMs);
    },
    finish(id, attempt) {
      const run = runs.get(keyOf(id, attempt));
      run?.stopNotes?.();
      runs.delete(keyOf(id, attempt));
      finished.push({ id, attempt });
      deps.leases.end(id, attempt);
      progress.forget(id);
      if (run?.worker !== undefined) deps.workers.release(run.worker, id);
    },
    has: (id, attempt) => runs.has(keyOf(id, attempt)),
    ofTask: (id) => [...runs.values()].filter((run) => run.id === id),
    all: () => [...runs.values()],
    takeFinished: () => finished.splice(0),
    count: () => runs.size,
    reset() {
      for (const run of runs.values()) run.stopNotes?.();
      runs.clear();
      progress.clear();
    },
  };
}

/** Whether its command is up to the keeper: what runs elsewhere writes no file here. */
export function isWithKeeper({ launched, journal }: Run): boolean {
  return launched && journal.external === undefined;
}

function keyOf(id: TaskId, attempt: number): string {
  return `${id}/${attempt}`;
}

function add({ runs, progress }: State, run: Run): void {
  runs.set(keyOf(run.id, run.attempt), run);
  progress.wake();
}

async function launch(
  state: State,
  claim: AttemptPlan,
  directory: Promise<DirectoryResult>,
): Promise<void> {
  const { task, attempt, worker, journal, plan } = claim;
  const { leases, ports, session, members } = state.deps;
  const { clock, runner } = ports;
  const run: Run = { id: task.id, attempt, worker, journal, launched: false };
  add(state, run);
  const made = await directory;
  // The lease counts from here: a directory may take long, and the keeper counts from the start.
  const leaseMs = made.kind === "ready" ? await leases.begin(task, attempt) : undefined;
  // Read anew meanwhile: the keeper was asked after it, and never starts it if it had not.
  if (state.runs.get(keyOf(run.id, attempt)) !== run) return;
  const at = clock.now();
  if (isGivenUp(task, attempt)) {
    return state.over(run.id, attempt, { cause: "stopped", at, reason: neverStarted });
  }
  if (made.kind === "failed") {
    return state.over(run.id, attempt, { cause: "unstartable", at, reason: made.reason });
  }
  if (made.kind === "incomplete") return state.incomplete(run.id, attempt);
  // Without a directory it is left as claimed: the next start finds that it never started.
  if (made.kind === "abandoned" || plan.kind === "impossible") return;
  // Others need not wait for this node to come back.
  const isLeaving = session.phase === "stopping" && !members.isAlone();
  if (leaseMs === undefined || isLeaving) return state.unstarted(run.id, attempt);
  run.launched = true;
  if (journal.external !== undefined) offer(state, run, journal.external, plan.request, leaseMs);
  else runner.launch(leaseMs === noLease ? plan.request : { ...plan.request, leaseMs });
}

/** Meanwhile: who waits for it long enough may run it elsewhere. */
function isGivenUp({ working }: LiveTask, attempt: number): boolean {
  const { value } = working.decided;
  return value.phase !== "CLAIMED" || value.n !== attempt || value.stop || working.forced;
}

function offer(
  { deps: { external } }: State,
  { id, attempt, journal }: Run,
  terms: ExternalTerms,
  request: RunRequest,
  leaseMs: number,
): void {
  const { worker, timeoutMs, killGraceMs } = journal;
  external.offer({ id, attempt, worker, terms, timeoutMs, killGraceMs, request });
  if (leaseMs !== noLease) external.extend(id, attempt, leaseMs);
}

/**
 * Alone it is shown at once and stored with the end: until then the keeper can repeat it. Others
 * are told only what is on disk, external workers among them.
 */
function started(state: State, id: TaskId, attempt: number, pid: number, at: number): void {
  const { replica, options, ports, members, feed } = state.deps;
  const run = state.runs.get(keyOf(id, attempt));
  const task = replica.live(id);
  if (run === undefined || task === undefined) return;
  run.stopNotes ??= ports.files.noteLogOrder(id);
  ports.metrics.count("tasks_started_total");
  if (task.working.started[attempt] !== undefined) return;
  const fact = startedFact(run, options.nodeId, pid, at);
  const starts = newestAttempts({ ...task.working.started, [attempt]: fact });
  const next = { ...task.working, started: starts };
  if (members.isAlone() && run.journal.external === undefined) {
    task.working = next;
    const { published: before } = task;
    const record = { ...(before ?? next), started: next.started };
    replica.publish(task, record);
    feed.onPublished({ record, before });
  } else storeStart(state, task, next);
}

function storeStart({ deps }: State, task: LiveTask, record: TaskRecord): void {
  const { replica, ports } = deps;
  replica
    .commit(task, record)
    .catch((error: unknown) => ports.log.warn("a start was not stored", { task: task.id, error }));
}

function startedFact({ journal }: Run, node: NodeId, pid: number, at: number): Started {
  const { worker, typeDigest, timeoutMs, typeEnvironment } = journal;
  return { at, node, pid, worker, typeDigest, timeoutMs, typeEnvironment };
}
