import { BlanketError } from "../../core/errors.ts";
import { hexOf, type TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import type { Submission } from "../../core/task/submission.ts";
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
import { asksForSame } from "./submission-spec.ts";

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

/** What a user hands in under a key, and the task that it would make. */
export interface KeyedSubmission {
  readonly submission: Submission;
  readonly spec: TaskSpec;
}

/** The task of a key, and whether this submission made it. */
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
  submit(id: TaskId, given: KeyedSubmission): Promise<KeyedTask>;
  /** Tries a pending submission again with the current voters; it may stay pending. */
  settlePending(pending: TaskRecord): Promise<void>;
  /** Runs `work` while no submission can create a task with this id. */
  withKeyLock<T>(id: TaskId, work: () => Promise<T>): Promise<T>;
  reset(): void;
}

export function createKeyedSubmitter(deps: KeyedSubmitterDeps): KeyedSubmitter {
  const locks = createKeyedQueue<TaskId>();
  return {
    submit: (id, given) => locks.run(id, () => decideKey(deps, id, given)),
    settlePending: (pending) => locks.run(pending.id, () => settle(deps, pending)),
    withKeyLock: locks.run,
    reset: locks.clear,
  };
}

async function decideKey(
  deps: KeyedSubmitterDeps,
  id: TaskId,
  given: KeyedSubmission,
): Promise<KeyedTask> {
  const { replica, ports, pendingSubmissions } = deps;
  await replica.live(id)?.committed;
  await deps.expiredKeys.dropIfExpired(id, () => true);
  const there = await replica.fetch(id);
  const pending = pendingSubmissions.reasonFor(id);
  if (there !== undefined && pending !== undefined) return stillHeld(deps, there, given, pending);
  if (there !== undefined) return { record: same(deps, there, given), created: false };
  // The store may have failed while it was asked.
  assertReady(deps);
  const spec = { ...given.spec, nonce: hexOf(ports.random.bytes(8)) };
  const now = deps.keySpace.voters();
  if (now === undefined) throw unverified(given.spec, notHeard);
  const draft = draftFor(deps, now, id, spec);
  const claim = await deps.claimKey(now, draft);
  if (claim.kind === "settled") {
    const created = claim.record.decided.spec.nonce === spec.nonce;
    return { record: same(deps, claim.record, given), created };
  }
  // It may have come from another node meanwhile.
  const late = await replica.fetch(id);
  if (late !== undefined) return { record: same(deps, late, given), created: false };
  await pendingSubmissions.keep(draft, `its key can't be decided now: ${claim.reason}`);
  // While that was written another node may have told what the key had made.
  if (!pendingSubmissions.has(id)) return decideKey(deps, id, given);
  return { record: draft, created: true };
}

const notHeard = "this node has not heard yet who decides about keys";

function draftFor(
  deps: KeyedSubmitterDeps,
  { voters }: KeyVoters,
  id: TaskId,
  spec: TaskSpec,
): TaskRecord {
  const { ports, options, session, votes } = deps;
  session.seq += 1;
  const { seq } = session;
  const createdAt = ports.clock.now();
  return newRecord(
    { hash: ports.hash, self: options.nodeId, boot: session.boot },
    { id, seq, createdAt, spec, voters, fast: undefined },
    false,
    votes.contextFor(id),
  ).record;
}

function same(
  { ports }: KeyedSubmitterDeps,
  there: TaskRecord,
  { submission }: KeyedSubmission,
): TaskRecord {
  if (asksForSame(ports.hash, submission, there.decided.spec)) return there;
  const { id } = there;
  const { key } = submission;
  throw new BlanketError(
    "KEY_REUSED",
    `the key ${key ?? ""} belongs to task ${id}, which asks for something else; use another key.`,
    { id, key },
  );
}

/** The key may have made another task elsewhere: nothing is found yet, and nothing refused. */
function stillHeld(
  { ports }: KeyedSubmitterDeps,
  draft: TaskRecord,
  { submission, spec }: KeyedSubmission,
  reason: string,
): KeyedTask {
  if (!asksForSame(ports.hash, submission, draft.decided.spec)) throw unverified(spec, reason);
  return { record: draft, created: true };
}

function unverified({ key }: TaskSpec, reason: string): BlanketError {
  return new BlanketError(
    "TASK_UNDECIDED",
    `the key ${key ?? ""} can't be decided about: ${reason}; try again in a moment.`,
    { key },
  );
}

async function settle(deps: KeyedSubmitterDeps, kept: TaskRecord): Promise<void> {
  // It may have been removed while others were settled.
  if (!deps.pendingSubmissions.has(kept.id)) return;
  const { spec } = kept.decided;
  const now = deps.keySpace.voters();
  if (now === undefined) return;
  const draft = { ...draftFor(deps, now, kept.id, spec), createdAt: kept.createdAt };
  const claim = await deps.claimKey(now, draft);
  if (claim.kind === "held") return;
  const winner = claim.record.decided.spec;
  if (winner.nonce !== spec.nonce && winner.givenHash !== spec.givenHash) {
    deps.ports.log.warn("a submission was dropped: another one had its key before", {
      task: kept.id,
      key: spec.key,
    });
  }
}
