import { assert, BlanketError } from "../../core/errors.ts";
import { taskIdOf, type NodeId, type TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { largeBlobs } from "../../core/output/large-files.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import { checkpointFiles } from "../../core/spec/checkpoint.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import type { Secrets } from "../access/secrets.ts";
import type { Tokens } from "../access/tokens.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import type { Decisions } from "../consensus/decisions.ts";
import { newRecord, type NewRecord, type NewTask } from "../consensus/new-record.ts";
import { otherVoters } from "../consensus/other-voters.ts";
import {
  createReplicateCreate,
  type CreateResult,
  type ReplicateCreate,
} from "../consensus/replicate-create.ts";
import type { Votes } from "../consensus/votes.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Drivers } from "../drivers/drivers.ts";
import type { AbsentDirectories } from "../execution/absent-directories.ts";
import {
  makeDirectory,
  planAttempt,
  type AttemptPlan,
  typeFault,
} from "../execution/attempt-plan.ts";
import type { Runs } from "../execution/runs.ts";
import type { Workers } from "../execution/workers.ts";
import { likelyHolders } from "../files/holders.ts";
import type { MakeRoom } from "../files/make-room.ts";
import { storeBlobsOn } from "../files/replicate-blobs.ts";
import { entryOfTask } from "../files/submitted-files.ts";
import { lacksData } from "../health/absent-data.ts";
import type { Health } from "../health/health.ts";
import type { Members } from "../membership/members.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { DataIndex } from "../replica/data-index.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { TypeVersions } from "../replica/type-versions.ts";
import { moveVoters } from "../replication/move-voters.ts";

interface CreatorDeps {
  readonly makeRoom: MakeRoom;
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly secrets: Secrets;
  readonly tokens: Tokens;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly gone: GoneNumbers;
  readonly members: Members;
  readonly votes: Votes;
  readonly decisions: Decisions;
  readonly workers: Workers;
  readonly drivers: Drivers;
  readonly runs: Runs;
  readonly startGate: StartGate;
  readonly health: Health;
  readonly dataIndex: DataIndex;
  readonly absentDirectories: AbsentDirectories;
  readonly picker: Picker;
  readonly typeVersions: TypeVersions;
}

export type RetryFacts = Pick<NewTask, "retryOf" | "checkpoint">;

/** Creates tasks that have no idempotency key. */
export interface Creator {
  /**
   * Resolves once the task is on disk at a quorum of its voters.
   * A create is tentative until its origin commits it. If too few voters respond in time, the id is
   * abandoned and the task is created under a new id without those voters. As a last resort, this
   * node becomes the only voter. See "Creating a task" in docs/protocol.md.
   * @throws STORE_UNAVAILABLE, TASK_UNDECIDED, NODE_STOPPING
   */
  create(spec: TaskSpec, retry?: RetryFacts): Promise<TaskRecord>;
}

interface State {
  readonly deps: CreatorDeps;
  readonly replicateCreate: ReplicateCreate;
  /** The number of creates in flight. */
  creating: number;
}

/** A tentative create. It includes a claim if a local worker is free to run the task. */
interface TentativeCreate {
  readonly task: LiveTask;
  readonly created: NewRecord;
  readonly claim: AttemptPlan | undefined;
}

export function createCreator(deps: CreatorDeps): Creator {
  const { options, ports, members, decisions } = deps;
  const voting = { self: options.nodeId, clock: ports.clock, members, decisions };
  const state: State = {
    deps,
    replicateCreate: createReplicateCreate(voting),
    creating: 0,
  };
  return { create: (spec, retry) => create(state, spec, retry) };
}

async function create(state: State, spec: TaskSpec, retry?: RetryFacts): Promise<TaskRecord> {
  const { ports, options, session, members, replica } = state.deps;
  const unresponsive = new Set<NodeId>();
  const files = [...spec.files, ...checkpointFiles(retry?.checkpoint)];
  const large = largeBlobs(files, options.largeBytes);
  const [best] = large.length === 0 ? [] : await likelyHolders(state.deps, large, needsOf(spec));
  const holder = best?.node;
  for (;;) {
    session.seq += 1;
    const { seq } = session;
    const source = { kind: "origin", origin: options.nodeId, boot: session.boot, seq } as const;
    const id = taskIdOf(ports.hash, source);
    const voters =
      files.length === 0
        ? members.votersFor(id, spec, unresponsive)
        : await votersWithFiles(state.deps, id, { ...spec, files }, unresponsive, holder);
    const tentative = begin(state, { id, seq, spec, voters, ...retry }, holder);
    state.creating += 1;
    const persisted = (handsOver(state.deps) ? persistAndHandOver : persist)(state, tentative);
    const result = await persisted.finally(() => (state.creating -= 1));
    if (result.kind === "counts") return tentative.task.published ?? tentative.task.working;
    // After a store failure, recovery has read the task back, and it may already be running.
    const isReloaded = replica.live(id) !== tentative.task;
    if (result.kind === "unsure" || isReloaded) throw unconfirmed(id);
    await abandon(state, tentative);
    for (const node of result.silent) unresponsive.add(node);
  }
}

/** Chooses voters and copies the task's uploads to a quorum of them before the vote. */
async function votersWithFiles(
  deps: CreatorDeps,
  id: TaskId,
  spec: TaskSpec,
  unresponsive: Set<NodeId>,
  holder: NodeId | undefined,
): Promise<readonly NodeId[]> {
  const { members, options } = deps;
  for (;;) {
    const voters = members.votersFor(id, spec, unresponsive, holder);
    const { others, needed } = otherVoters(options.nodeId, voters);
    if (needed === 0) return voters;
    const holders = await storeBlobsOn(deps, others, needed, spec.files);
    if (holders.length >= needed) return voters;
    for (const voter of others) if (!holders.includes(voter)) unresponsive.add(voter);
  }
}

/** A retry goes through the queue if it avoids the node that failed it, or needs its files. */
function prefersSomeNodes({ health }: State["deps"], { retryOf, checkpoint }: RetryFacts): boolean {
  return health.failedNodes.ofOriginal(retryOf) !== undefined || checkpoint?.unsaved !== undefined;
}

/** `holder` has the task's large files, or is about to. */
function begin(
  state: State,
  newTask: Omit<NewTask, "createdAt" | "fast">,
  holder: NodeId | undefined,
): TentativeCreate {
  const { deps } = state;
  const { ports, options, session, members, votes, replica, workers, picker } = deps;
  const { id, spec } = newTask;
  assertReady(deps);
  const createdAt = ports.clock.now();
  // A start time must be checked against a quorum's clocks, and the fast path skips that phase.
  const isDue = spec.notBefore === undefined && deps.startGate.blockerOfNew(spec) === undefined;
  const canStart = isDue && (!prefersSomeNodes(deps, newTask) || members.isAlone());
  const mayRunHere = canStart && hasAllFor(deps, spec);
  const free = mayRunHere ? picker.freeWorkerFor(needsOf(spec), spec) : undefined;
  const isShared = canStart && free === undefined && !members.isAlone();
  const runner = isShared
    ? members.runnerFor(id, needsOf(spec), state.creating, holder)
    : undefined;
  const worker = canClaimWithCreate(newTask) && !wouldKeepVote(deps, spec) ? free : undefined;
  const created = newRecord(
    { hash: ports.hash, self: options.nodeId, boot: session.boot },
    {
      ...newTask,
      createdAt,
      round: spec.progress?.plannedRound ?? 0,
      fast: free === undefined ? runner : options.nodeId,
    },
    worker !== undefined,
    votes.contextFor(id),
  );
  const task = replica.begin(created.record);
  if (worker === undefined) return { task, created, claim: undefined };
  const claim = planAttempt(deps, task, 1, worker);
  assert(claim !== undefined, `the task type of ${id} disappeared within one event loop turn`);
  workers.occupy(worker, id, claim.journal.reserved);
  return { task, created, claim };
}

/** The picker knows neither the task's directory nor its data or its submitted file. */
function hasAllFor(deps: State["deps"], spec: TaskSpec): boolean {
  const { ports, options, absentDirectories } = deps;
  if (absentDirectories.includes(spec) || lacksData(deps, spec, options.nodeId)) return false;
  return !isSubmittedType(spec.type) || typeFault(entryOfTask(ports, spec)) === undefined;
}

/**
 * Whether the claim may be sent with the create. Voters that see the claim but miss the abandonment
 * treat the claim as decided. They would then rerun a `rerun` task beside its replacement.
 */
function canClaimWithCreate({ spec, voters }: Pick<NewTask, "spec" | "voters">): boolean {
  return spec.onLost !== "rerun" || voters.length === 1;
}

function handsOver({ session, members, options }: CreatorDeps): boolean {
  return session.isLeaving || members.sleeps(options.nodeId);
}

/** The vote on a `rerun` task cannot move while its only voter runs it. */
function wouldKeepVote(deps: CreatorDeps, spec: TaskSpec): boolean {
  return spec.onLost === "rerun" && handsOver(deps);
}

/** Stores the task here and on the other voters, publishes it, and launches it if claimed. */
async function persist(
  { deps, replicateCreate }: State,
  { task, created, claim }: TentativeCreate,
): Promise<CreateResult> {
  const { replica, votes, ports, members, decisions, picker, runs } = deps;
  const { record, register } = created;
  const directory = claim === undefined ? undefined : makeDirectory(deps, claim);
  const localWrite = ports.store.write([
    { kind: "put", table: "task", key: task.id, value: record },
    votes.cast(register),
    ...(claim?.operations ?? []),
  ]);
  const replication = replicateCreate(created, localWrite);
  const both = Promise.all([replication, localWrite]);
  task.committed = both.then(() => undefined);
  let result: CreateResult;
  try {
    await task.committed;
    [result] = await both;
  } catch (error) {
    if (replica.live(task.id) === task) replica.forget(task.id);
    throw error;
  }
  if (result.kind === "abandoned") return result;
  // The replica was reloaded after a store failure. Recovery now handles this task like any other.
  if (replica.live(task.id) !== task) return result;
  if (result.kind === "counts" && result.prepared) decisions.keepPrepared(task, result.prepared);
  await replica.settle(task, record, localWrite);
  if (claim === undefined || directory === undefined) picker.reconsider(task.id);
  else runs.launch(claim, directory);
  // The only voter could lose its disk, so copy the record to another node before responding.
  if (register.voters.length === 1) await members.copy(record);
  return result;
}

async function persistAndHandOver(state: State, tentative: TentativeCreate): Promise<CreateResult> {
  const { deps } = state;
  const { task } = tentative;
  task.isHandingOver = true;
  try {
    const result = await persist(state, tentative);
    if (result.kind !== "counts" || deps.replica.live(task.id) !== task) return result;
    // The task exists whether or not the move succeeds. The vote mover retries it.
    await moveVoters(deps, task, deps.members.successors(task.working)).catch((error: unknown) =>
      deps.ports.log.warn("could not move a vote", { task: task.id, error }),
    );
    return result;
  } finally {
    task.isHandingOver = false;
    deps.picker.reconsider(task.id);
  }
}

/** Deletes an abandoned create. Its tombstone is written before the next id is tried. */
async function abandon({ deps }: State, { task, claim }: TentativeCreate): Promise<void> {
  const { replica, votes, workers, options, ports, members } = deps;
  const { id, boot, seq } = task.working;
  const self = options.nodeId;
  replica.forget(id);
  votes.forget(id);
  if (claim !== undefined) workers.release(claim.worker, id);
  // Other workers may be idle only for lack of these resources.
  if (claim?.journal.reserved) deps.picker.pick();
  await ports.store.write([
    deps.gone.add(task.working),
    { kind: "delete", table: "task", key: id },
    { kind: "delete", table: "register", key: `${id}/0` },
    { kind: "delete", table: "journal", key: `${id}/1` },
  ]);
  // A voter that accepted too late would treat the claim as decided if this node died now. A voter
  // that misses this message asks about its draft later.
  const { others } = otherVoters(self, votersOf(task.working));
  for (const voter of others) {
    void members.rpc.call(voter, { kind: "abandon", id, boot, seq }, limits.answerMsMax);
  }
}

function unconfirmed(id: TaskId): BlanketError {
  return new BlanketError(
    "TASK_UNDECIDED",
    `too few nodes confirmed storing the task, but it may still run as ${id}; check that task before you submit it again.`,
    { id },
  );
}
