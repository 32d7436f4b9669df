import { sameData } from "../../core/compare.ts";
import { BlanketError } from "../../core/errors.ts";
import { supports } from "../../core/features.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import type { RegisterState } from "../../core/register/acceptor-state.ts";
import {
  answer,
  type AcceptorContext,
  type Answer,
  type KeySpace,
} from "../../core/register/acceptor.ts";
import type { CreateRequest, Reply, Request } from "../../core/register/messages.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { createRequestOf } from "../../core/task/create-request.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Store, StoreOperation } from "../../ports/store.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { Replica } from "../replica/replica.ts";
import type { Leases } from "./leases.ts";
import { isOnlyVoter } from "./only-voter.ts";

/** This node's votes: what it has promised and accepted, as it will stand on disk. */
export interface Votes {
  /** Of a task that may still change; others are on disk alone. */
  get(id: TaskId, epoch: number): RegisterState | undefined;
  /** Takes in what was read from disk. */
  load(state: RegisterState): void;
  /**
   * Makes `state` what the next answer starts from. The write that is returned must be on disk
   * before anything that depends on the vote is told.
   */
  cast(state: RegisterState): StoreOperation;
  /**
   * Answers another node, or this one, once all that the answer depends on is on disk. `draft` is
   * the record that a Create is tentative for. @throws STORE_UNAVAILABLE
   */
  answer(request: Request, draft?: TaskRecord): Promise<Reply>;
  /**
   * Calls `write` with the vote that the record says this node has and that is nowhere, since its
   * Create never came; with nothing where there is nothing to be made up for. `write` must hand the
   * operations to the store before it awaits anything: a vote must not be written over a later one.
   */
  withOwed<T>(
    record: TaskRecord,
    write: (owed: readonly StoreOperation[]) => Promise<T>,
  ): Promise<T>;
  /** What this node's vote on the task depends on beside the register. */
  contextFor(id: TaskId): AcceptorContext;
  /** What a Create brought along, while nobody has said that it counts. */
  readonly drafts: Map<TaskId, TaskRecord>;
  /** Of closed tasks: from now on their votes are read from disk. */
  release(id: TaskId): void;
  /** Of a task that never counted. */
  forget(id: TaskId): void;
  /** How many tasks have votes in memory. */
  count(): number;
  reset(): void;
}

export interface VotesDeps {
  readonly self: NodeId;
  /** This node casts no first vote on a task that requires any other feature. */
  readonly features: readonly string[];
  readonly store: Store;
  readonly clock: Clock;
  readonly replica: Replica;
  /** @throws STORE_UNAVAILABLE while nothing can be written */
  assertWritable(): void;
  readonly gone: Pick<GoneNumbers, "has">;
  /** Whether a submission under the task's key waits here. */
  isPending(id: TaskId): boolean;
  /** Lets go of a key's task whose time is over, before the key makes another one. */
  dropExpiredKey(next: TaskRecord): Promise<void>;
  /** Whether this node makes tasks for new keys, as one of these voters. */
  isKeyVoter(voters: readonly NodeId[]): boolean;
  readonly leases: Pick<Leases, "mayStand" | "tookOver">;
}

/** Undefined: the disk was asked and has none. */
type Held = RegisterState | "damaged" | undefined;

interface State {
  readonly deps: VotesDeps;
  /** By task, then by epoch. */
  readonly votes: Map<TaskId, Map<number, Held>>;
  readonly drafts: Map<TaskId, TaskRecord>;
  /** The last write of each task's votes that is on its way. */
  readonly writing: Map<TaskId, Promise<void>>;
  /** Reads on their way, by register: one at a time, so that none brings back what is past. */
  readonly reading: Map<string, Promise<void>>;
}

export function createVotes(deps: VotesDeps): Votes {
  const state: State = {
    deps,
    votes: new Map(),
    drafts: new Map(),
    writing: new Map(),
    reading: new Map(),
  };
  return {
    drafts: state.drafts,
    get(id, epoch) {
      const held = state.votes.get(id)?.get(epoch);
      return held === "damaged" ? undefined : held;
    },
    load: (vote) => hold(state, vote.id, vote.epoch, vote),
    cast: (vote) => cast(state, vote),
    answer: (request, draft) => answerOne(state, request, draft),
    contextFor: (id) => contextFor(state, id),
    async withOwed(record, write) {
      const request = createRequestOf(record);
      if (request?.voters.includes(deps.self) !== true) return write([]);
      const { id, epoch } = request;
      while (!isHeld(state, id, epoch)) await fetchVote(state, id, epoch);
      const isFirst = state.votes.get(id)?.get(epoch) === undefined;
      if (isFirst && !supports(record.decided.spec, deps.features)) return write([]);
      return write(owed(state, request));
    },
    release: (id) => letGo(state, id),
    forget(id) {
      state.votes.delete(id);
      state.drafts.delete(id);
    },
    count: () => state.votes.size,
    reset() {
      const { votes, drafts, writing, reading } = state;
      for (const each of [votes, drafts, writing, reading]) each.clear();
    },
  };
}

function hold({ votes }: State, id: TaskId, epoch: number, held: Held): void {
  const epochs = votes.get(id) ?? new Map<number, Held>();
  votes.set(id, epochs.set(epoch, held));
}

function cast(state: State, vote: RegisterState): StoreOperation {
  hold(state, vote.id, vote.epoch, vote);
  return { kind: "put", table: "register", key: `${vote.id}/${vote.epoch}`, value: vote };
}

/**
 * Between reading the state and taking in the next one nothing is awaited: requests about one
 * register are answered one after the other, each from the state that the one before left.
 */
async function answerOne(state: State, request: Request, draft?: TaskRecord): Promise<Reply> {
  const { deps, writing } = state;
  const { id, epoch } = request;
  if (draft?.decided.spec.key !== undefined) await deps.dropExpiredKey(draft);
  while (!isHeld(state, id, epoch)) await fetchVote(state, id, epoch);
  // A vote that can't be written must not be in memory either.
  deps.assertWritable();
  const keySpace = keySpaceOf(state, draft);
  const context = { ...contextFor(state, id), ...(keySpace && { keySpace }) };
  // Once the key space is sealed also what was promised before binds nobody here.
  const isSealed = isForNewKey(state, draft) && keySpace === undefined;
  const vote = isSealed ? undefined : unlessGone(state, state.votes.get(id)?.get(epoch));
  const held = keySpace === undefined ? vote : asOfNow(vote, keySpace);
  const given = answer(held, request, context);
  const operations = operationsOf(state, given, draft);
  if (operations.length > 0) {
    const written = deps.store.write(operations);
    writing.set(id, written);
    const unlist = (): void => {
      if (writing.get(id) === written) writing.delete(id);
    };
    written.then(unlist, unlist);
  }
  // Also an answer that changes nothing speaks of what was written before it.
  await Promise.all([writing.get(id), deps.replica.live(id)?.committed]);
  letGo(state, id);
  return given.reply;
}

/** A register of the key space is empty without a Create, where nobody knows the key's task. */
function keySpaceOf(state: State, draft: TaskRecord | undefined): AcceptorContext["keySpace"] {
  if (draft === undefined || !isForNewKey(state, draft)) return undefined;
  const { origin, boot, seq, chain } = draft;
  const voters = chain[0]?.voters;
  if (voters === undefined || !state.deps.isKeyVoter(voters)) return undefined;
  return { voters, origin, boot, seq };
}

/** What is being collected has no register any more, though its deletion is on its way. */
function unlessGone({ deps }: State, vote: Held): Held {
  if (vote === undefined || vote === "damaged") return vote;
  return deps.gone.has(vote) ? undefined : vote;
}

/**
 * What was promised or accepted outlives a change of the key space's voters, and belongs to those
 * of now: with the others, some of which may be gone for good, nothing could be decided.
 */
function asOfNow(vote: Held, keySpace: KeySpace): Held {
  if (vote === undefined || vote === "damaged") return vote;
  return vote.accepted === undefined
    ? { ...vote, ...keySpace }
    : { ...vote, voters: keySpace.voters };
}

function isForNewKey({ deps }: State, draft: TaskRecord | undefined): boolean {
  return draft?.decided.spec.key !== undefined && deps.replica.live(draft.id) === undefined;
}

function operationsOf(
  state: State,
  given: Answer,
  draft: TaskRecord | undefined,
): readonly StoreOperation[] {
  if (given.state === undefined) return [];
  const vote = cast(state, given.state);
  const { id, accepted } = given.state;
  // A promise says nothing of the task, and what was accepted keeps its own draft.
  const isNew = draft !== undefined && accepted?.specHash === draft.decided.value.specHash;
  if (!isNew || isKnown(state, id)) return [vote];
  state.drafts.set(id, draft);
  return [vote, { kind: "put", table: "draft", key: id, value: draft }];
}

/** A submission that waits for its key here is in the lists, and is not the key's task. */
function isKnown({ deps }: State, id: TaskId): boolean {
  return deps.replica.rows.get(id) !== undefined && !deps.isPending(id);
}

/** Votes on tasks that are closed, or not known here, stay in memory while they are written. */
function letGo({ deps, votes, drafts, writing }: State, id: TaskId): void {
  const isIdle = !writing.has(id) && deps.replica.live(id) === undefined && !drafts.has(id);
  if (isIdle) votes.delete(id);
}

function isHeld({ votes }: State, id: TaskId, epoch: number): boolean {
  return votes.get(id)?.has(epoch) === true;
}

function fetchVote(state: State, id: TaskId, epoch: number): Promise<void> {
  const key = `${id}/${epoch}`;
  const there = state.reading.get(key);
  if (there !== undefined) return there;
  const read = readVote(state, id, epoch)
    .then((found) => {
      if (state.reading.get(key) === read && !isHeld(state, id, epoch)) {
        hold(state, id, epoch, found);
      }
    })
    .finally(() => state.reading.delete(key));
  state.reading.set(key, read);
  return read;
}

async function readVote({ deps }: State, id: TaskId, epoch: number): Promise<Held> {
  try {
    return await deps.store.get("register", `${id}/${epoch}`);
  } catch (error) {
    if (error instanceof BlanketError && error.code === "RECORD_DAMAGED") return "damaged";
    throw error;
  }
}

function contextFor(state: State, id: TaskId): AcceptorContext {
  const { deps, drafts } = state;
  return {
    now: deps.clock.now(),
    goneHas: (origin, boot, seq) => deps.gone.has({ origin, boot, seq }),
    leaseMayStand: (_id, attempt) => !isOwnAlone(state, id) && deps.leases.mayStand(id, attempt),
    contentOf: (hash) => contentIn(deps.replica.live(id)?.working ?? drafts.get(id), hash),
  };
}

/** An owner that is the only voter needs no lease: nobody else lets another attempt follow. */
function isOwnAlone({ deps, votes }: State, id: TaskId): boolean {
  const { self, replica } = deps;
  const record = replica.live(id)?.working;
  if (record === undefined || !isOnlyVoter(self, record)) return false;
  const vote = votes.get(id)?.get(record.chain.length - 1);
  const value = vote === "damaged" ? undefined : vote?.accepted;
  return isClaimedBy(value, self);
}

function contentIn(record: TaskRecord | undefined, hash: string): TaskSpec | undefined {
  return record?.decided.value.specHash === hash ? record.decided.spec : undefined;
}

/** As if the Create came now, at whatever epoch: the record names what the epoch starts from. */
function owed(state: State, request: CreateRequest): readonly StoreOperation[] {
  const { id, epoch } = request;
  const held = state.votes.get(id)?.get(epoch);
  // The voters before this one may have given leases that it knows nothing of.
  if (epoch > 0 && held === undefined) state.deps.leases.tookOver(id);
  if (held === "damaged") return [];
  if (held !== undefined) return rectified(state, held, request);
  const made = answer(undefined, request, contextFor(state, id)).state;
  return made === undefined ? [] : [cast(state, made)];
}

/**
 * Of a key's task a voter may have promised and not heard what was decided; and its voters may be
 * others than those that the key had when this one first voted.
 */
function rectified(
  state: State,
  held: RegisterState,
  { init, voters }: CreateRequest,
): readonly StoreOperation[] {
  if (held.accepted !== undefined && sameData(held.voters, voters)) return [];
  const accepted = held.accepted === undefined ? { init, accepted: init } : {};
  return [cast(state, { ...held, ...accepted, voters })];
}
