import type { Reason } from "../../core/causes.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { newestAttempts } from "../../core/record/attempts.ts";
import type { Started, TaskRecord } from "../../core/record/record.ts";
import { neverStarted } from "../../core/register/commands.ts";
import { isPack } from "../../core/spec/kinds.ts";
import { boundedTimeout } from "../../core/spec/timeout-max.ts";
import { attemptKey, type JournalStarting, type RunEnd } from "../../core/store/journal.ts";
import { withoutVariables } from "../../core/stream/shell-variables.ts";
import type { RunSeen } from "../../core/task/recovery.ts";
import type { Progress } from "../../core/task/to-view.ts";
import type { DriverTraits } from "../../ports/driver.ts";
import type { RunRequest } from "../../ports/runner.ts";
import type { Secrets } from "../access/secrets.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { noLease, type Leases } from "../consensus/leases.ts";
import type { Drivers } from "../drivers/drivers.ts";
import type { Feed } from "../events/feed.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { AttemptPlan } from "./attempt-plan.ts";
import { maskReported, recallHidden, withHidden } from "./hidden-values.ts";
import { createPackReader } from "./pack-progress.ts";
import { createProgressBoard, type ProgressBoard } from "./progress.ts";
import type { ReadyPlan } from "./run-plan.ts";
import { liveFailure } from "./shell-failure.ts";
import type { Prepared, StartHooks } from "./start-hooks.ts";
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
  readonly drivers: Drivers;
  readonly startHooks: StartHooks;
}

/** A local attempt that is starting or running. */
export interface Run {
  readonly id: TaskId;
  readonly attempt: number;
  /** Undefined after `vacate`, or if the attempt was adopted and its worker no longer exists. */
  worker: Worker | undefined;
  journal: JournalStarting;
  readonly traits: DriverTraits;
  /** Once this is true, only the driver knows whether the attempt is running. */
  launched: boolean;
  /** Interrupts the start hooks. Set if one of them waits. */
  waiting?: AbortController;
  /** Stops recording the order of the attempt's log output. Set when the attempt starts. */
  stopNotes?: () => void;
  /** The edited timeout that the keeper was last given. */
  timeoutMs?: number;
  /** When the command started, in Unix milliseconds. */
  startedAt?: number;
  /** The variables that the client of an interactive task gave. They are never stored. */
  clientEnvironment?: RunRequest["environment"];
  /** The values that are masked in whatever it reports. Absent while they are not known. */
  hidden?: readonly string[];
}

/** This node's attempts, from claim to end. */
export interface Runs {
  readonly progress: ProgressBoard;
  /** Starts the command when its directory is ready. The claim must be decided and on disk. */
  launch(claim: AttemptPlan, directory: Promise<Prepared>): void;
  /** Adopts an attempt that an earlier daemon launched. Without `seen`, it is still pending. */
  adopt(run: Run, seen: RunSeen | undefined): void;
  /**
   * Records that the attempt has started. A node without peers publishes the start at once and
   * stores it with the outcome, since a durable driver can report it again until then. Otherwise
   * the start is stored first, because others may only see what is on disk.
   */
  started(id: TaskId, attempt: number, pid: number, at: number): void;
  /** Stores the starts that were published only in memory while this node had no peers. */
  storeStarts(): void;
  /** Stops the attempt, by default with its type's grace. The cancellation must be on disk. */
  stop(id: TaskId, attempt: number, graceMs?: number): void;
  /** Gives a running attempt the timeout that its task was edited to have. */
  retime(record: TaskRecord): void;
  /** Frees the worker and the resources of an ended attempt, whose new entry must be on disk. */
  vacate(run: Run, journal: JournalStarting): void;
  /** Forgets an attempt that has ended, and frees its worker. */
  finish(id: TaskId, attempt: number): void;
  /** `listener` is called when a command has started, or a running one was adopted. */
  onStart(listener: () => void): void;
  /** `listener` is called by `vacate` and by `finish`, before they free anything. */
  onFinish(listener: (id: TaskId, attempt: number, run: Run | undefined) => void): void;
  has(id: TaskId, attempt: number): boolean;
  /** Returns more than one attempt only while a superseded one is being stopped. */
  ofTask(id: TaskId): readonly Run[];
  /** Replaces the secrets and the hidden values of a task in text that it has reported. */
  mask(id: TaskId, text: string): string;
  all(): readonly Run[];
  /** The attempts that ended since the last call, or while no daemon was running. */
  takeFinished(): readonly Pick<Run, "id" | "attempt">[];
  /** Omits attempts that were claimed ahead and have no slot yet. */
  count(): number;
  reset(): void;
}

/** Receives progress, and the attempts that end before they reach the keeper. */
export interface RunCallbacks {
  over(id: TaskId, attempt: number, end: RunEnd): void;
  /** The attempt succeeds without running. */
  skipped(id: TaskId, attempt: number, reason: string): void;
  /** Another node may run the task. `why` is set if this node could not prepare the attempt. */
  unstarted(id: TaskId, attempt: number, why?: Reason): void;
  /** The nodes that may have the task's files are unreachable. Any node may retry it later. */
  incomplete(id: TaskId, attempt: number): void;
  /** Returns `maxRunning` if the attempt must wait in the keeper for a slot. */
  launching(id: TaskId, attempt: number, worker: Worker): number | undefined;
  /** An attempt is being prepared, has started, or was adopted. */
  running(record: TaskRecord): void;
  /** A task on this node has reported its progress. */
  progressed(id: TaskId, progress: Progress): void;
}

interface State extends RunCallbacks {
  readonly deps: RunsDeps;
  readonly runs: Map<string, Run>;
  readonly startListeners: (() => void)[];
  readonly finishListeners: Parameters<Runs["onFinish"]>[0][];
  readonly progress: ProgressBoard;
}

export function createRuns(deps: RunsDeps, callbacks: RunCallbacks): Runs {
  const runs = new Map<string, Run>();
  const finished: Pick<Run, "id" | "attempt">[] = [];
  const progress = createBoard(deps, runs, callbacks);
  const state: State = {
    ...callbacks,
    deps,
    runs,
    progress,
    startListeners: [],
    finishListeners: [],
  };
  return {
    progress,
    launch: (claim, directory) => void launch(state, claim, directory),
    adopt(run, seen) {
      add(state, run);
      void recallHidden(deps, run.id, run.journal).then(
        (hidden) => hidden && (run.hidden = hidden),
      );
      if (seen !== undefined) started(state, run.id, run.attempt, seen.pid, seen.startedAt);
    },
    started: (id, attempt, pid, at) => started(state, id, attempt, pid, at),
    storeStarts() {
      for (const { id } of runs.values()) {
        const task = deps.replica.live(id);
        if (task?.published !== undefined) storeStart(state, task, task.working);
      }
    },
    stop(id, attempt, graceMs) {
      const run = runs.get(attemptKey(id, attempt));
      run?.waiting?.abort();
      if (run?.launched) deps.drivers.stop(id, attempt, graceMs ?? run.journal.killGraceMs);
    },
    retime: (record) => retime(state, record),
    vacate(run, journal) {
      if (runs.get(attemptKey(run.id, run.attempt)) !== run) return;
      free(state, run.id, run.attempt, run);
      run.worker = undefined;
      run.journal = journal;
    },
    finish(id, attempt) {
      const run = runs.get(attemptKey(id, attempt));
      run?.stopNotes?.();
      runs.delete(attemptKey(id, attempt));
      finished.push({ id, attempt });
      deps.leases.end(id, attempt);
      // The counts of a pack's group must not fall back until its end is published.
      if (!isClaimedPack(deps.replica.live(id)?.published)) progress.forget(id);
      free(state, id, attempt, run);
    },
    onStart: (listener) => void state.startListeners.push(listener),
    onFinish: (listener) => void state.finishListeners.push(listener),
    has: (id, attempt) => runs.has(attemptKey(id, attempt)),
    ofTask: (id) => [...runs.values()].filter((run) => run.id === id),
    mask: (id, text) => maskReported(deps, runs.values(), id, text),
    all: () => [...runs.values()],
    takeFinished: () => finished.splice(0),
    count: () => [...runs.values()].filter((run) => !awaitsSlot(run)).length,
    reset() {
      for (const run of runs.values()) {
        run.stopNotes?.();
        run.waiting?.abort();
      }
      runs.clear();
      progress.clear();
    },
  };
}

function free({ deps, finishListeners }: State, id: TaskId, attempt: number, run?: Run): void {
  for (const listener of finishListeners) listener(id, attempt, run);
  if (run?.worker !== undefined) deps.workers.release(run.worker, id);
  else deps.workers.ledger.giveBack(run?.journal.reserved);
}

export function isWithKeeper({ launched, traits }: Run): boolean {
  return launched && traits.isLocal;
}

/** Whether the command may be writing to the task's directory on this node. */
export function writesDirectory({ launched, traits }: Run): boolean {
  return launched && traits.usesDirectory;
}

function awaitsSlot({ worker }: Run): boolean {
  return worker?.standIn !== undefined && worker.standIn.slot() === undefined;
}

function createBoard(
  deps: RunsDeps,
  runs: ReadonlyMap<string, Run>,
  { progressed }: RunCallbacks,
): ProgressBoard {
  const { ports, replica, feed } = deps;
  const launched = () => [...runs.values()].filter(writesDirectory);
  const specOf = (id: TaskId) => replica.live(id)?.working.decided.spec;
  const readPack = createPackReader(ports);
  return createProgressBoard(ports, () => launched().map(({ id }) => id), {
    changed: (id, progress) => feed.progressed(id, progress, specOf(id)?.member?.group),
    send: progressed,
    mask: (id, note) => maskReported(deps, runs.values(), id, note),
    failureOf: (id) => liveFailure(ports, id, replica.live(id)?.working.decided.value.n ?? 0),
    packs: () =>
      launched().flatMap((run) => {
        const record = replica.live(run.id)?.published;
        const isCurrent = record?.decided.value.n === run.attempt && isClaimedPack(record);
        return isCurrent ? { id: run.id, read: () => readPack(run, record) } : [];
      }),
  });
}

function isClaimedPack(record: TaskRecord | undefined): boolean {
  return (
    record?.decided.value.phase === "CLAIMED" && record.decided.spec.member?.pack !== undefined
  );
}

function add({ runs, progress }: State, run: Run): void {
  runs.set(attemptKey(run.id, run.attempt), run);
  if (run.launched) progress.wake();
}

async function launch(
  state: State,
  claim: AttemptPlan,
  directory: Promise<Prepared>,
): Promise<void> {
  const { task, attempt, worker, journal, plan } = claim;
  const { leases, ports, drivers } = state.deps;
  const { traits } = drivers.of(journal);
  const run: Run = { id: task.id, attempt, worker, journal, traits, launched: false };
  add(state, run);
  state.running(task.working);
  const prepared = await prepare(state, claim, run, directory);
  // Acquire the lease only now: preparing the directory can be slow, and the keeper times the lease
  // from the launch.
  const leaseMs = prepared.kind === "ready" ? await leases.begin(task, attempt) : undefined;
  // The store was reloaded meanwhile. Recovery has asked the driver about this attempt, so the
  // driver will never start it.
  if (state.runs.get(attemptKey(run.id, attempt)) !== run) return;
  const at = ports.clock.now();
  if (isGivenUp(task, attempt)) {
    return state.over(run.id, attempt, { cause: "stopped", at, reason: neverStarted });
  }
  if (prepared.kind === "failed") {
    return state.over(run.id, attempt, { cause: "unstartable", at, reason: prepared.reason });
  }
  if (prepared.kind === "skipped") return state.skipped(run.id, attempt, prepared.reason);
  if (prepared.kind === "incomplete") return state.incomplete(run.id, attempt);
  if (prepared.kind === "unprepared") return state.unstarted(run.id, attempt, prepared);
  if (prepared.kind === "abandoned" || plan.kind === "impossible") return;
  if (prepared.kind !== "ready" || leaseMs === undefined || mustYield(state, task, attempt)) {
    return state.unstarted(run.id, attempt);
  }
  run.launched = true;
  state.progress.wake();
  const maxRunning = state.launching(run.id, attempt, worker);
  const request = completed(plan, prepared, leaseMs, maxRunning);
  const masking = withHidden(request);
  run.hidden = masking.hidden ?? [];
  // The runner of a pack masks by itself.
  drivers.launch(isPack(task.working.decided.spec) ? request : masking, journal);
}

async function prepare(
  { deps, runs }: State,
  { task, attempt, worker, plan }: AttemptPlan,
  run: Run,
  directory: Promise<Prepared>,
): Promise<Prepared> {
  const prepared = await directory;
  if (prepared.kind !== "ready" || plan.kind === "impossible") return prepared;
  function signal(): AbortSignal {
    run.waiting ??= new AbortController();
    const isCurrent = runs.get(attemptKey(run.id, attempt)) === run;
    if (!isCurrent || isGivenUp(task, attempt)) run.waiting.abort();
    return run.waiting.signal;
  }
  return deps.startHooks.run({ task, attempt, worker, request: plan.request, plan, signal });
}

/** A preempted task is released, and so is any at shutdown, so that no other node waits for it. */
function mustYield({ deps: { session, members } }: State, task: LiveTask, attempt: number) {
  if (task.working.preemption?.attempt === attempt) return true;
  return session.phase === "stopping" && !members.isAlone();
}

function completed(
  { request: planned, unset }: ReadyPlan,
  { environment: added, io, request = planned }: Extract<Prepared, { kind: "ready" }>,
  leaseMs: number,
  maxRunning: number | undefined,
): RunRequest {
  const environment = added ? { ...request.environment, ...added } : request.environment;
  return {
    ...request,
    environment: unset ? withoutVariables(environment, unset) : environment,
    ...(io && { io }),
    ...(leaseMs !== noLease && { leaseMs }),
    ...(maxRunning !== undefined && { maxRunning }),
  };
}

/** True if the attempt was cancelled, given up or reassigned while this node prepared it. */
function isGivenUp({ working }: LiveTask, attempt: number): boolean {
  const { value } = working.decided;
  return value.phase !== "CLAIMED" || value.n !== attempt || value.stop || working.forced;
}

function started(state: State, id: TaskId, attempt: number, pid: number, at: number): void {
  const { replica, options, ports, members, feed } = state.deps;
  const run = state.runs.get(attemptKey(id, attempt));
  const task = replica.live(id);
  if (run === undefined || task === undefined) return;
  run.startedAt ??= at;
  // The runner of a pack records the order itself.
  if (!isPack(task.working.decided.spec)) run.stopNotes ??= ports.files.noteLogOrder(id);
  for (const listener of state.startListeners) listener();
  ports.metrics.count("tasks_started_total");
  retime(state, task.working);
  state.running(task.working);
  if (task.working.started[attempt] !== undefined) return;
  const fact = startedFact(run, options.nodeId, pid, at);
  const starts = newestAttempts({ ...task.working.started, [attempt]: fact });
  const next = { ...task.working, started: starts };
  // After a power cut, only the stored start shows that the directory is worth saving.
  if (members.isAlone() && run.traits.isDurable && !next.decided.spec.checkpointPaths) {
    task.working = next;
    const { published: before } = task;
    const record = { ...(before ?? next), started: next.started };
    replica.publish(task, record);
    feed.onPublished({ record, before });
  } else storeStart(state, task, next, run.traits.isDurable);
}

function retime({ deps, runs }: State, { id, decided: { value, spec } }: TaskRecord): void {
  if (value.rev === 0 || spec.timeoutMs === undefined || isPack(spec)) return;
  const timeoutMs = boundedTimeout(spec, spec.timeoutMs);
  const run = runs.get(attemptKey(id, value.n));
  if (run?.stopNotes === undefined || !run.traits.isLocal || run.timeoutMs === timeoutMs) return;
  run.timeoutMs = timeoutMs;
  deps.ports.runner.retime?.(id, run.attempt, timeoutMs);
}

/** A start that can wait shares a batch with the end of a short attempt. */
function storeStart({ deps }: State, task: LiveTask, record: TaskRecord, canWait = false): void {
  const { replica, ports } = deps;
  replica
    .commit(task, record, { canWait })
    .catch((error: unknown) =>
      ports.log.warn("could not store the start of an attempt", { task: task.id, error }),
    );
}

function startedFact(run: Run, node: NodeId, pid: number, at: number): Started {
  const { typeDigest, timeoutMs, typeEnvironment, image, reserved } = run.journal;
  const worker = run.worker?.standIn?.slot()?.id ?? run.journal.worker;
  const { ports, gpus = [] } = reserved ?? {};
  const optional = {
    ...(image && { image }),
    ...(ports && { ports }),
    ...(gpus.length > 0 && { gpus }),
  };
  return { at, node, pid, worker, typeDigest, timeoutMs, typeEnvironment, ...optional };
}
