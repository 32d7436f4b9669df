import type { NodeId, TaskId } from "../../core/ids.ts";
import type { ExternalTerms, JournalStarting, RunEnd } from "../../core/journal.ts";
import { neverStarted } from "../../core/register/commands.ts";
import { newestAttempts } from "../../core/task/attempts.ts";
import type { Started, TaskRecord } from "../../core/task/record.ts";
import type { Progress } from "../../core/task/to-view.ts";
import type { RunRequest } from "../../ports/runner.ts";
import type { Secrets } from "../access/secrets.ts";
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
  readonly secrets: Secrets;
  readonly replica: Replica;
  readonly members: Members;
  readonly leases: Leases;
  readonly feed: Feed;
  readonly workers: Workers;
  readonly external: ExternalRuns;
}

/** A local attempt that is starting or running. */
export interface Run {
  readonly id: TaskId;
  readonly attempt: number;
  /** Undefined if the attempt was adopted and its worker no longer exists. */
  readonly worker: Worker | undefined;
  readonly journal: JournalStarting;
  /** Once this is true, only the keeper knows whether the attempt is running. */
  launched: boolean;
  /** Stops recording the order of the attempt's log output. Set when the attempt starts. */
  stopNotes?: () => void;
}

/** This node's attempts, from claim to end. */
export interface Runs {
  readonly progress: ProgressBoard;
  /** Starts the command when its directory is ready. The claim must be decided and on disk. */
  launch(claim: AttemptPlan, directory: Promise<DirectoryResult>): void;
  /** Adopts an attempt that an earlier daemon started. */
  adopt(run: Run, pid: number, startedAt: number): void;
  /**
   * Records that the attempt has started. A node without peers publishes the start at once and
   * stores it with the outcome, since the keeper can report it again until then. With peers or an
   * external worker, the start is stored first, because others may only see what is on disk.
   */
  started(id: TaskId, attempt: number, pid: number, at: number): void;
  /** Stores the starts that were published only in memory while this node had no peers. */
  storeStarts(): void;
  /** Stops the attempt. The cancellation must already be on disk. */
  stop(id: TaskId, attempt: number): void;
  /** Forgets an attempt that has ended, and frees its worker. */
  finish(id: TaskId, attempt: number): void;
  has(id: TaskId, attempt: number): boolean;
  /** Returns more than one attempt only while a superseded one is being stopped. */
  ofTask(id: TaskId): readonly Run[];
  all(): readonly Run[];
  /** The attempts that ended since the last call, or while no daemon was running. */
  takeFinished(): readonly Pick<Run, "id" | "attempt">[];
  count(): number;
  reset(): void;
}

/** Receives progress, and the attempts that end before they reach the keeper. */
export interface RunCallbacks {
  over(id: TaskId, attempt: number, end: RunEnd): void;
  /** The attempt succeeds without running. */
  skipped(id: TaskId, attempt: number, reason: string): void;
  /** No quorum granted the lease, or this node is stopping. Another node may run the task. */
  unstarted(id: TaskId, attempt: number): void;
  /** The nodes that may have the task's files are unreachable. Any node may retry it later. */
  incomplete(id: TaskId, attempt: number): void;
  /** A task on this node has reported its progress. */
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
  const mask = (id: TaskId, note: string): string =>
    deps.secrets.mask(deps.replica.live(id)?.working.decided.spec.type ?? "", note);
  const progress = createProgressBoard(deps.ports, launched, callbacks.progressed, mask);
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

/** Whether the keeper runs the command. External attempts write no files on this node. */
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
  const prepared = await directory;
  // Acquire the lease only now: preparing the directory can be slow, and the keeper times the lease
  // from the launch.
  const leaseMs = prepared.kind === "ready" ? await leases.begin(task, attempt) : undefined;
  // The store was reloaded meanwhile. Recovery has asked the keeper about this attempt, so the
  // keeper will never start it.
  if (state.runs.get(keyOf(run.id, attempt)) !== run) return;
  const at = clock.now();
  if (isGivenUp(task, attempt)) {
    return state.over(run.id, attempt, { cause: "stopped", at, reason: neverStarted });
  }
  if (prepared.kind === "failed") {
    return state.over(run.id, attempt, { cause: "unstartable", at, reason: prepared.reason });
  }
  if (prepared.kind === "skipped") return state.skipped(run.id, attempt, prepared.reason);
  if (prepared.kind === "incomplete") return state.incomplete(run.id, attempt);
  // Leave the task claimed. The next recovery finds that the attempt never started.
  if (prepared.kind === "abandoned" || plan.kind === "impossible") return;
  // Release the task at shutdown, so that other nodes need not wait for this one to return.
  const isLeaving = session.phase === "stopping" && !members.isAlone();
  if (leaseMs === undefined || isLeaving) return state.unstarted(run.id, attempt);
  run.launched = true;
  if (journal.external !== undefined) offer(state, run, journal.external, plan.request, leaseMs);
  else runner.launch(leaseMs === noLease ? plan.request : { ...plan.request, leaseMs });
}

/** True if the attempt was cancelled, given up or reassigned while this node prepared it. */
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
    .catch((error: unknown) =>
      ports.log.warn("could not store the start of an attempt", { task: task.id, error }),
    );
}

function startedFact({ journal }: Run, node: NodeId, pid: number, at: number): Started {
  const { worker, typeDigest, timeoutMs, typeEnvironment } = journal;
  return { at, node, pid, worker, typeDigest, timeoutMs, typeEnvironment };
}
