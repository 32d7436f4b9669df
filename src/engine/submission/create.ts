import { assert, BlanketError } from "../../core/errors.ts";
import { taskIdOf, type NodeId, type TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { needsOf } from "../../core/placement/eligible.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import { createCommit, type Commit } from "../consensus/commits.ts";
import type { Decisions } from "../consensus/decisions.ts";
import { newRecord, type NewRecord, type NewTask } from "../consensus/new-record.ts";
import { otherVoters } from "../consensus/other-voters.ts";
import { replicateCreate, type CreateResult } from "../consensus/replicate-create.ts";
import type { Votes } from "../consensus/votes.ts";
import type { Picker } from "../dispatch/picker.ts";
import { makeDirectory, planAttempt, type AttemptPlan } from "../execution/attempt-plan.ts";
import type { Runs } from "../execution/runs.ts";
import type { Workers } from "../execution/workers.ts";
import { holdFiles } from "../files/replicate-blobs.ts";
import type { Members } from "../membership/members.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";

interface CreatorDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly gone: GoneNumbers;
  readonly members: Members;
  readonly votes: Votes;
  readonly decisions: Decisions;
  readonly workers: Workers;
  readonly runs: Runs;
  readonly startGate: StartGate;
  readonly picker: Picker;
}

/** Makes tasks that count: on disk with a majority of their voters before anybody is told. */
export interface Creator {
  /** @throws STORE_UNAVAILABLE, TASK_UNDECIDED, NODE_STOPPING */
  create(spec: TaskSpec, retryOf?: TaskId): Promise<TaskRecord>;
}

interface State {
  readonly deps: CreatorDeps;

  readonly commit: Commit;
}

/** One try to make a task; with a claim where a worker of this node is free for it. */
interface Try {
  readonly task: LiveTask;
  readonly created: NewRecord;
  readonly claim: AttemptPlan | undefined;
}

export function createCreator(deps: CreatorDeps): Creator {
  const commit = createCommit(deps.members.rpc);
  const state: State = { deps, commit };
  return { create: (spec, retryOf) => create(state, spec, retryOf) };
}

/**
 * Creates are tentative: only their origin knows which one counts. One that too few voters answered
 * in time is abandoned and tried again under another number without the silent ones, at the end
 * with this node as the only voter (PROTOCOL section 5, "201").
 */
async function create(state: State, spec: TaskSpec, retryOf?: TaskId): Promise<TaskRecord> {
  const { ports, options, session, members } = state.deps;
  const silent = new Set<NodeId>();
  for (;;) {
    session.seq += 1;
    const { seq } = session;
    const source = { kind: "origin", origin: options.nodeId, boot: session.boot, seq } as const;
    const id = taskIdOf(ports.hash, source);
    const voters =
      spec.files.length === 0
        ? members.votersFor(id, spec, silent)
        : await votersWithFiles(state.deps, id, spec, silent);
    const one = begin(state, { id, seq, spec, voters, ...(retryOf && { retryOf }) });
    const spread = await follow(state, one);
    if (spread.kind === "counts") return one.task.published ?? one.task.working;
    if (spread.kind === "unsure") throw unsure(one.task.id);
    await abandon(state, one);
    for (const node of spread.silent) silent.add(node);
  }
}

/**
 * Voters for the task; a majority of them has its uploads on disk before they are asked to vote.
 */
async function votersWithFiles(
  deps: CreatorDeps,
  id: TaskId,
  spec: TaskSpec,
  silent: Set<NodeId>,
): Promise<readonly NodeId[]> {
  const { members, options } = deps;
  for (;;) {
    const voters = members.votersFor(id, spec, silent);
    const { others, needed } = otherVoters(options.nodeId, voters);
    if (needed === 0) return voters;
    const holders = await holdFiles(deps, others, needed, spec.files);
    if (holders.length >= needed) return voters;
    for (const voter of others) if (!holders.includes(voter)) silent.add(voter);
  }
}

function begin(state: State, wanted: Omit<NewTask, "createdAt" | "fast">): Try {
  const { deps } = state;
  const { ports, options, session, members, votes, replica, workers, picker } = deps;
  const { id, spec } = wanted;
  assertReady(deps);
  const createdAt = ports.clock.now();
  // A start time must be checked against a quorum's clocks, and the fast path skips that phase.
  const isOpen = spec.notBefore === undefined && deps.startGate.blockerOfNew(spec) === undefined;
  const free = isOpen ? picker.freeWorkerFor(needsOf(spec)) : undefined;
  const runner = free === undefined ? members.runnerFor(id, needsOf(spec)) : options.nodeId;
  const worker = mayClaimAtOnce(wanted) ? free : undefined;
  const created = newRecord(
    { hash: ports.hash, self: options.nodeId, boot: session.boot },
    { ...wanted, createdAt, fast: isOpen ? runner : undefined },
    worker !== undefined,
    votes.contextFor(id),
  );
  const task = replica.begin(created.record);
  if (worker === undefined) return { task, created, claim: undefined };
  const claim = planAttempt(deps, task, 1, worker);
  assert(claim !== undefined, `the type of ${id} went within a turn of the loop`);
  workers.occupy(worker, id);
  return { task, created, claim };
}

/**
 * Voters that hear of a claim, and not that its try was abandoned, take it for decided. What is
 * safe to run again they would run again, beside the task that was made in its place.
 */
function mayClaimAtOnce({ spec, voters }: Pick<NewTask, "spec" | "voters">): boolean {
  return spec.onLost !== "rerun" || voters.length === 1;
}

/** Writes it here and at the other voters, shows it once it counts, and starts what was claimed. */
async function follow(
  { deps, commit }: State,
  { task, created, claim }: Try,
): Promise<CreateResult> {
  const { replica, votes, ports, members, decisions, options, picker, runs } = deps;
  const { record, register } = created;
  const self = options.nodeId;
  const directory = claim === undefined ? undefined : makeDirectory(deps, claim);
  const own = ports.store.write([
    { kind: "put", table: "task", key: task.id, value: record },
    votes.cast(register),
    ...(claim?.operations ?? []),
  ]);
  const voting = { self, clock: ports.clock, members, decisions, commit };
  const spreading = replicateCreate(voting, created, own);
  const both = Promise.all([spreading, own]);
  task.committed = both.then(() => undefined);
  let spread: CreateResult;
  try {
    await task.committed;
    [spread] = await both;
  } catch (error) {
    if (replica.live(task.id) === task) replica.forget(task.id);
    throw error;
  }
  if (spread.kind === "abandoned") return spread;
  // Read anew after the store was away: what became of it is looked after like any other task.
  if (replica.live(task.id) !== task) return spread;
  await replica.settle(task, record, own);
  if (claim === undefined || directory === undefined) picker.reconsider(task.id);
  else runs.launch(claim, directory);
  // The only voter may be lost with its disk: another node has a copy before anybody is told.
  if (register.voters.length === 1) await members.copy(record);
  return spread;
}

/** An abandoned try never happened: its number is collected before there is another one. */
async function abandon({ deps }: State, { task, claim }: Try): Promise<void> {
  const { replica, votes, workers, options, ports, members } = deps;
  const { id, boot, seq } = task.working;
  const self = options.nodeId;
  replica.forget(id);
  votes.forget(id);
  if (claim !== undefined) workers.release(claim.worker, id);
  await ports.store.write([
    deps.gone.add(task.working),
    { kind: "delete", table: "task", key: id },
    { kind: "delete", table: "register", key: `${id}/0` },
    { kind: "delete", table: "journal", key: `${id}/1` },
  ]);
  // Whoever voted too late would take the claim for decided if this node died now. One that does
  // not hear of it asks later.
  const { others } = otherVoters(self, votersOf(task.working));
  for (const voter of others) {
    void members.rpc.call(voter, { kind: "abandon", id, boot, seq }, limits.answerMsMax);
  }
}

function unsure(id: TaskId): BlanketError {
  return new BlanketError(
    "TASK_UNDECIDED",
    `too few nodes have confirmed that they hold the task; it may run as ${id}: look before you submit it again.`,
    { id },
  );
}
