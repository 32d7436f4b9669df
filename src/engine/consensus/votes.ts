import { sameData } from "../../core/compare.ts";
import { BlanketError } from "../../core/errors.ts";
import { supports } from "../../core/features.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { epochOf } from "../../core/record/chain.ts";
import { createRequestOf } from "../../core/record/create-request.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { RegisterState } from "../../core/register/acceptor-state.ts";
import {
  answer,
  type AcceptorContext,
  type Answer,
  type KeySpace,
} from "../../core/register/acceptor.ts";
import type { CreateRequest, Reply, Request } from "../../core/register/messages.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Store, StoreOperation } from "../../ports/store.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { Replica } from "../replica/replica.ts";
import { createShareParts, type ShareParts } from "../replica/share-parts.ts";
import type { Leases } from "./leases.ts";
import { isOnlyVoter } from "./only-voter.ts";

/** The acceptor: this node's promises and accepted values, including writes still in flight. */
export interface Votes {
  /** Returns a vote from memory. Votes on closed tasks and of old epochs are only on disk. */
  get(id: TaskId, epoch: number): RegisterState | undefined;
  /** Caches a vote that was read from disk. */
  load(state: RegisterState): void;
  /**
   * Makes `state` the current vote in memory. The returned write must be on disk before anything
   * that depends on the vote is reported.
   */
  cast(state: RegisterState): StoreOperation;
  /**
   * Handles a request from any node, including this one, and resolves once everything that the
   * reply depends on is on disk. `draft` is the new task's record, if it is not committed yet.
   * Requests for one register are serialized: each sees the state that the previous one left.
   * @throws STORE_UNAVAILABLE
   */
  answer(request: Request, draft?: TaskRecord): Promise<Reply>;
  /**
   * Calls `write` with the operations that create this node's vote, if the record lists this node
   * as a voter but it missed the Create. Otherwise the list is empty. `write` must pass the
   * operations to the store before it awaits anything, or they could overwrite a later vote.
   */
  withMissingVote<T>(
    record: TaskRecord,
    write: (owed: readonly StoreOperation[]) => Promise<T>,
  ): Promise<T>;
  /** The acceptor's inputs other than the register: the time, tombstones, leases and specs. */
  contextFor(id: TaskId): AcceptorContext;
  /** Records that arrived with a Create and are not committed yet. */
  readonly drafts: Map<TaskId, TaskRecord>;
  /** Evicts the votes of a closed task or an old epoch. They are read from disk from then on. */
  release(id: TaskId): void;
  /** Drops the in-memory votes and draft of a task that was never committed. */
  forget(id: TaskId): void;
  /** The number of tasks that have votes in memory. */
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
  /** @throws STORE_UNAVAILABLE while the store cannot be written */
  assertWritable(): void;
  readonly gone: Pick<GoneNumbers, "has">;
  /** Whether this node has a pending submission for the task's key. */
  isPending(id: TaskId): boolean;
  /** Deletes a key's expired task before the key creates another. */
  dropExpiredKey(next: TaskRecord): Promise<void>;
  /** Whether this node may accept a task for a new key as one of these voters. */
  isKeyVoter(voters: readonly NodeId[]): boolean;
  readonly leases: Pick<Leases, "mayBeActive" | "tookOver">;
}

/** Undefined means that the store was read and has no such vote. */
type CachedVote = RegisterState | "damaged" | undefined;

interface State {
  readonly deps: VotesDeps;
  readonly shareParts: ShareParts;
  /** By task, then by epoch. */
  readonly votes: Map<TaskId, Map<number, CachedVote>>;
  readonly drafts: Map<TaskId, TaskRecord>;
  /** The latest in-flight write of each task's votes. */
  readonly writing: Map<TaskId, Promise<void>>;
  /** In-flight reads, at most one per register, so that a late read cannot restore an old vote. */
  readonly reading: Map<string, Promise<void>>;
}

export function createVotes(deps: VotesDeps): Votes {
  const state: State = {
    deps,
    shareParts: createShareParts(),
    votes: new Map(),
    drafts: new Map(),
    writing: new Map(),
    reading: new Map(),
  };
  return {
    drafts: state.drafts,
    get(id, epoch) {
      const cached = state.votes.get(id)?.get(epoch);
      return cached === "damaged" ? undefined : cached;
    },
    load: (vote) => cache(state, vote.id, vote.epoch, vote),
    cast: (vote) => cast(state, vote),
    answer: (request, draft) => handleRequest(state, request, draft),
    contextFor: (id) => contextFor(state, id),
    async withMissingVote(record, write) {
      const request = createRequestOf(record);
      if (request?.voters.includes(deps.self) !== true) return write([]);
      const { id, epoch } = request;
      while (!isCached(state, id, epoch)) await fetchVote(state, id, epoch);
      const isFirst = state.votes.get(id)?.get(epoch) === undefined;
      if (isFirst && !supports(record.decided.spec, deps.features)) return write([]);
      return write(missedCreate(state, request));
    },
    release: (id) => evict(state, id),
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

function cache({ votes, shareParts }: State, id: TaskId, epoch: number, cached: CachedVote): void {
  // An edited spec, such as a schedule's state, is like no other.
  if (typeof cached === "object" && cached.accepted?.phase === "OPEN" && !cached.edited) {
    shareParts(cached.accepted.specHash, cached);
  }
  const epochs = votes.get(id) ?? new Map<number, CachedVote>();
  votes.set(id, epochs.set(epoch, cached));
}

function cast(state: State, vote: RegisterState): StoreOperation {
  cache(state, vote.id, vote.epoch, vote);
  return { kind: "put", table: "register", key: `${vote.id}/${vote.epoch}`, value: vote };
}

/** Do not await between reading the vote and casting the next one: that serializes the requests. */
async function handleRequest(state: State, request: Request, draft?: TaskRecord): Promise<Reply> {
  const { deps, writing } = state;
  const { id, epoch } = request;
  if (draft?.decided.spec.key !== undefined) await deps.dropExpiredKey(draft);
  while (!isCached(state, id, epoch)) await fetchVote(state, id, epoch);
  // A vote that cannot be written must not be in memory either.
  deps.assertWritable();
  const keySpace = keySpaceOf(state, draft);
  const context = { ...contextFor(state, id), ...(keySpace && { keySpace }) };
  // Once the key space is sealed, this node refuses a new key even if it has already promised.
  const isSealed = isForNewKey(state, draft) && keySpace === undefined;
  const vote = isSealed ? undefined : unlessGone(state, state.votes.get(id)?.get(epoch));
  const cached = keySpace === undefined ? vote : withCurrentVoters(vote, keySpace);
  const result = answer(cached, request, context);
  const operations = operationsOf(state, result, draft);
  if (operations.length > 0) {
    const written = deps.store.write(operations);
    writing.set(id, written);
    const untrack = (): void => {
      if (writing.get(id) === written) writing.delete(id);
    };
    written.then(untrack, untrack);
  }
  // Even a reply that changes nothing reveals earlier writes, so wait until they are on disk.
  await Promise.all([writing.get(id), deps.replica.live(id)?.committed]);
  evict(state, id);
  return result.reply;
}

/** For a key whose task is unknown here, the register starts empty and needs no Create. */
function keySpaceOf(state: State, draft: TaskRecord | undefined): AcceptorContext["keySpace"] {
  if (draft === undefined || !isForNewKey(state, draft)) return undefined;
  const { origin, boot, seq, chain } = draft;
  const voters = chain[0]?.voters;
  if (voters === undefined || !state.deps.isKeyVoter(voters)) return undefined;
  return { voters, origin, boot, seq };
}

/** Treats the vote on a deleted task as absent, even if its deletion is not on disk yet. */
function unlessGone({ deps }: State, vote: CachedVote): CachedVote {
  if (vote === undefined || vote === "damaged") return vote;
  return deps.gone.has(vote) ? undefined : vote;
}

/**
 * A promise or accepted value survives a change of the key space's voters and passes to the current
 * ones. The old voters may have been permanently removed, and then could never decide.
 */
function withCurrentVoters(vote: CachedVote, keySpace: KeySpace): CachedVote {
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
  result: Answer,
  draft: TaskRecord | undefined,
): readonly StoreOperation[] {
  if (result.state === undefined) return [];
  const vote = cast(state, result.state);
  const { id, accepted } = result.state;
  // Store a draft only if its spec was accepted. A promise alone stores none, and must not replace
  // the draft of a value that was accepted earlier.
  const isNew = draft !== undefined && accepted?.specHash === draft.decided.value.specHash;
  if (!isNew || isKnown(state, id)) return [vote];
  state.drafts.set(id, draft);
  return [vote, { kind: "put", table: "draft", key: id, value: draft }];
}

/** A pending submission is in the task index too, but it is not the key's task. */
function isKnown({ deps }: State, id: TaskId): boolean {
  const isNamed = deps.replica.live(id)?.published?.decided.spec.named !== undefined;
  return isNamed || (deps.replica.rows.get(id) !== undefined && !deps.isPending(id));
}

/**
 * Evicts the votes on a closed or unknown task, and those of a live task's old epochs, but not
 * while they are being written. They stay on disk, where they still answer delayed requests.
 */
function evict({ deps, votes, drafts, writing }: State, id: TaskId): void {
  if (writing.has(id) || drafts.has(id)) return;
  const task = deps.replica.live(id);
  if (task === undefined) return void votes.delete(id);
  const epochs = votes.get(id);
  if (epochs === undefined || task.pending > 0) return;
  // An owner that has not heard of the last move still asks for leases in the previous epoch.
  const previous = epochOf(task.working) - 1;
  for (const epoch of epochs.keys()) if (epoch < previous) epochs.delete(epoch);
}

function isCached({ votes }: State, id: TaskId, epoch: number): boolean {
  return votes.get(id)?.has(epoch) === true;
}

function fetchVote(state: State, id: TaskId, epoch: number): Promise<void> {
  const key = `${id}/${epoch}`;
  const inFlight = state.reading.get(key);
  if (inFlight !== undefined) return inFlight;
  const read = readVote(state, id, epoch)
    .then((found) => {
      if (state.reading.get(key) === read && !isCached(state, id, epoch)) {
        cache(state, id, epoch, found);
      }
    })
    .finally(() => state.reading.delete(key));
  state.reading.set(key, read);
  return read;
}

async function readVote({ deps }: State, id: TaskId, epoch: number): Promise<CachedVote> {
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
    leaseMayBeActive: (_id, attempt) =>
      !isOwnerAndOnlyVoter(state, id) && deps.leases.mayBeActive(id, attempt),
    contentOf: (hash) => contentIn(deps.replica.live(id)?.working ?? drafts.get(id), hash),
  };
}

/** An owner that is the only voter needs no lease: no other node can allow another attempt. */
function isOwnerAndOnlyVoter({ deps, votes }: State, id: TaskId): boolean {
  const { self, replica } = deps;
  const record = replica.live(id)?.working;
  if (record === undefined || !isOnlyVoter(self, record)) return false;
  const vote = votes.get(id)?.get(epochOf(record));
  const value = vote === "damaged" ? undefined : vote?.accepted;
  return isClaimedBy(value, self);
}

function contentIn(record: TaskRecord | undefined, hash: string): TaskSpec | undefined {
  return record?.decided.value.specHash === hash ? record.decided.spec : undefined;
}

/** Makes up for a missed Create in any epoch. The record has each epoch's initial value. */
function missedCreate(state: State, request: CreateRequest): readonly StoreOperation[] {
  const { id, epoch } = request;
  const cached = state.votes.get(id)?.get(epoch);
  // The previous voters may have granted leases that this node does not know about.
  if (epoch > 0 && cached === undefined) state.deps.leases.tookOver(id);
  if (cached === "damaged") return [];
  if (cached !== undefined) return repairVote(state, cached, request);
  const created = answer(undefined, request, contextFor(state, id)).state;
  return created === undefined ? [] : [cast(state, created)];
}

/**
 * Repairs a vote on a keyed task. This node may have promised and then missed the decision, or the
 * voters may have changed since it first voted on the key.
 */
function repairVote(
  state: State,
  cached: RegisterState,
  { init, voters }: CreateRequest,
): readonly StoreOperation[] {
  if (cached.accepted !== undefined && sameData(cached.voters, voters)) return [];
  const accepted = cached.accepted === undefined ? { init, accepted: init } : {};
  return [cast(state, { ...cached, ...accepted, voters })];
}
