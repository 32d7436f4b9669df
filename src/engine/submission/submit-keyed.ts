import { BlanketError } from "../../core/errors.ts";
import { hexOf, type TaskId } from "../../core/ids.ts";
import { assertSendable } from "../../core/peer/record-size.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { sleep } from "../../core/sleep.ts";
import type { Checkpoint } from "../../core/spec/checkpoint.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { Submission } from "../../core/spec/submission.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import type { KeyVoters, KeySpace } from "../consensus/key-space.ts";
import { newRecord } from "../consensus/new-record.ts";
import type { Votes } from "../consensus/votes.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { Replica } from "../replica/replica.ts";
import type { ExpiredKeys } from "../retention/expired-keys.ts";
import type { ClaimKey } from "./claim-key.ts";
import { isSameSubmission } from "./submission-spec.ts";

interface KeyedSubmitterDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly votes: Votes;
  readonly keySpace: KeySpace;
  readonly expiredKeys: ExpiredKeys;
  readonly claimKey: ClaimKey;
}

/** A submission with an idempotency key, and the spec that it would create. */
export interface KeyedSubmission {
  readonly submission: Submission;
  readonly spec: TaskSpec;
}

/** A key's task, and whether this submission created it. */
export interface KeyedTask {
  readonly record: TaskRecord;
  readonly created: boolean;
}

/** Handles submissions with an idempotency key, one at a time for each key. */
export interface KeyedSubmitter {
  /**
   * Returns the key's task, created by this submission or an earlier one. Without a quorum the
   * submission is stored as pending and decided later.
   * @throws KEY_REUSED if the earlier submission was different
   */
  submit(id: TaskId, keyed: KeyedSubmission): Promise<KeyedTask>;
  /** The task that this submission would return, if this node has it. @throws KEY_REUSED */
  existing(id: TaskId, keyed: KeyedSubmission): Promise<TaskRecord | undefined>;
  /**
   * Creates the key's task already paused, or returns the existing one, whatever its spec. It is
   * never stored as pending, because a pending submission is created unpaused.
   * @throws TASK_UNDECIDED
   */
  submitPaused(id: TaskId, spec: TaskSpec, checkpoint?: Checkpoint): Promise<KeyedTask>;
  /** Tries a pending submission again with the current voters; it may stay pending. */
  settlePending(pending: TaskRecord): Promise<void>;
  /** Has the voters decide another node's draft, as that node would have. */
  settleOrphan(draft: TaskRecord): Promise<void>;
  /** Runs `work` while no submission can create a task with this id. */
  withKeyLock<T>(id: TaskId, work: () => Promise<T>): Promise<T>;
  reset(): void;
}

export function createKeyedSubmitter(deps: KeyedSubmitterDeps): KeyedSubmitter {
  const locks = createKeyedQueue<TaskId>();
  return {
    submit: (id, keyed) => locks.run(id, () => decideKey(deps, id, keyed)),
    existing: (id, keyed) =>
      locks.run(id, async () => {
        await deps.expiredKeys.dropIfExpired(id, () => true);
        const record = await deps.replica.fetch(id);
        return record && requireMatch(deps, record, keyed);
      }),
    submitPaused: (id, spec, checkpoint) =>
      locks.run(id, () => decidePaused(deps, id, spec, checkpoint)),
    settlePending: (pending) => locks.run(pending.id, () => settle(deps, pending)),
    settleOrphan: (draft) =>
      locks.run(draft.id, async () => {
        const keyVoters = deps.keySpace.voters();
        if (keyVoters && deps.keySpace.isVoter(votersOf(draft)))
          await deps.claimKey(keyVoters, draft);
      }),
    withKeyLock: locks.run,
    reset: locks.clear,
  };
}

async function decideKey(
  deps: KeyedSubmitterDeps,
  id: TaskId,
  keyed: KeyedSubmission,
): Promise<KeyedTask> {
  const { replica, ports, pendingSubmissions } = deps;
  await replica.live(id)?.committed;
  await deps.expiredKeys.dropIfExpired(id, () => true);
  const existing = await replica.fetch(id);
  const pendingReason = pendingSubmissions.reasonFor(id);
  if (existing !== undefined && pendingReason !== undefined) {
    return repeatPending(deps, existing, keyed, pendingReason);
  }
  if (existing !== undefined)
    return { record: requireMatch(deps, existing, keyed), created: false };
  // The store may have failed during the reads above.
  assertReady(deps);
  const spec = { ...keyed.spec, nonce: hexOf(ports.random.bytes(8)) };
  const keyVoters = deps.keySpace.voters();
  if (keyVoters === undefined) throw keyUndecided(keyed.spec, votersUnknown);
  const draft = draftFor(deps, keyVoters, id, spec);
  const claim = await deps.claimKey(keyVoters, draft);
  if (claim.kind === "settled") {
    const created = claim.record.decided.spec.nonce === spec.nonce;
    return { record: requireMatch(deps, claim.record, keyed), created };
  }
  // The task may have arrived from another node, or be decided without a confirmed record.
  const arrived = await replica.fetch(id);
  if (arrived !== undefined) {
    const created = arrived.decided.spec.nonce === spec.nonce;
    // A move of the key space may have adopted the draft on this node alone.
    if (created && !claim.isAccepted) throw keyUndecided(spec, claim.reason);
    return { record: requireMatch(deps, arrived, keyed), created };
  }
  const reason = `its key cannot be decided now: ${claim.reason}`;
  await pendingSubmissions.keep(draft, reason);
  // The key's task may have arrived from another node during that write.
  if (!pendingSubmissions.has(id)) return decideKey(deps, id, keyed);
  return { record: pendingSubmissions.snapshot(draft, reason), created: true };
}

async function decidePaused(
  deps: KeyedSubmitterDeps,
  id: TaskId,
  given: TaskSpec,
  checkpoint: Checkpoint | undefined,
): Promise<KeyedTask> {
  const { replica, ports } = deps;
  await replica.live(id)?.committed;
  const existing = await replica.fetch(id);
  if (existing !== undefined) return { record: existing, created: false };
  assertReady(deps);
  const spec = { ...given, nonce: hexOf(ports.random.bytes(8)) };
  const keyVoters = deps.keySpace.voters();
  if (keyVoters === undefined) throw keyUndecided(spec, votersUnknown);
  const claimAt = (voters: KeyVoters) => {
    const draft = draftFor(deps, voters, id, spec, true);
    return deps.claimKey(voters, { ...draft, ...(checkpoint && { checkpoint }) });
  };
  const first = await claimAt(keyVoters);
  const moved = first.kind === "held" && first.mayBeMoving && (await nextVoters(deps, keyVoters));
  const claim = moved ? await claimAt(moved) : first;
  if (claim.kind === "held") {
    const keySpace = deps.replica.live(deps.keySpace.id);
    if (keySpace && claim.mayBeMoving) assertSendable(keySpace.working, { isProposed: true });
    throw keyUndecided(spec, claim.reason);
  }
  return { record: claim.record, created: claim.record.decided.spec.nonce === spec.nonce };
}

const moveWaitMs = 10_000;
const movePollMs = 100;

/** Voters that hand the key space over accept no new key. Undefined if it does not move soon. */
async function nextVoters(
  { ports, keySpace }: KeyedSubmitterDeps,
  { epoch }: KeyVoters,
): Promise<KeyVoters | undefined> {
  for (let waitedMs = 0; waitedMs < moveWaitMs; waitedMs += movePollMs) {
    const current = keySpace.voters();
    if (current !== undefined && current.epoch > epoch) return current;
    await sleep(ports.clock, movePollMs);
  }
  return undefined;
}

const votersUnknown = "this node does not know the key's voters yet";

function draftFor(
  deps: KeyedSubmitterDeps,
  { voters }: KeyVoters,
  id: TaskId,
  spec: TaskSpec,
  isPaused = false,
): TaskRecord {
  const { ports, options, session, votes } = deps;
  session.seq += 1;
  const { seq } = session;
  const createdAt = ports.clock.now();
  return newRecord(
    { hash: ports.hash, self: options.nodeId, boot: session.boot },
    { id, seq, createdAt, spec, voters, fast: undefined, isPaused },
    false,
    votes.contextFor(id),
  ).record;
}

function requireMatch(
  { ports }: KeyedSubmitterDeps,
  existing: TaskRecord,
  { submission }: KeyedSubmission,
): TaskRecord {
  if (isSameSubmission(ports.hash, submission, existing.decided.spec)) return existing;
  const { id } = existing;
  const { key } = submission;
  throw new BlanketError(
    "KEY_REUSED",
    `the key ${key ?? ""} was already used for task ${id} on ${rfc3339(existing.createdAt).slice(0, 10)}, with different content; use another key.`,
    { id, key },
  );
}

/**
 * Handles a repeat of a pending submission. The key may have created a different task elsewhere, so
 * this can report neither an existing task nor KEY_REUSED.
 */
function repeatPending(
  { ports, pendingSubmissions }: KeyedSubmitterDeps,
  draft: TaskRecord,
  { submission, spec }: KeyedSubmission,
  reason: string,
): KeyedTask {
  if (!isSameSubmission(ports.hash, submission, draft.decided.spec))
    throw keyUndecided(spec, reason);
  return { record: pendingSubmissions.snapshot(draft, reason), created: true };
}

function keyUndecided({ key }: TaskSpec, reason: string): BlanketError {
  return new BlanketError(
    "TASK_UNDECIDED",
    `the key ${key ?? ""} cannot be decided now: ${reason}; try again in a moment.`,
    { key, reason },
  );
}

async function settle(deps: KeyedSubmitterDeps, pending: TaskRecord): Promise<void> {
  // It may have been removed while it waited for its turn.
  if (!deps.pendingSubmissions.has(pending.id)) return;
  const { spec } = pending.decided;
  const keyVoters = deps.keySpace.voters();
  if (keyVoters === undefined) return;
  const draft = { ...draftFor(deps, keyVoters, pending.id, spec), createdAt: pending.createdAt };
  const claim = await deps.claimKey(keyVoters, draft);
  if (claim.kind === "held") return;
  const winner = claim.record.decided.spec;
  if (winner.nonce !== spec.nonce && winner.givenHash !== spec.givenHash) {
    deps.ports.log.warn("dropped a pending submission: a different submission used its key first", {
      task: pending.id,
      key: spec.key,
    });
  }
}
