import { BlanketError } from "../../core/errors.ts";
import { hexOf, type TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import type { Submission } from "../../core/task/submission.ts";
import { keyVoters, type KeyVoters } from "../consensus/key-space.ts";
import { newRecord } from "../consensus/new-record.ts";
import { assertReady, type EngineContext } from "../context.ts";
import { dropOver } from "../retention/expired-keys.ts";
import { claimKey } from "./claim-key.ts";
import { asksForSame } from "./submission-spec.ts";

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

/**
 * The task that the key makes, for this submission or an earlier one. Where that can't be decided
 * now the submission is kept, and decided about later.
 * @throws KEY_REUSED where an earlier one asked for something else
 */
export function submitKeyed(
  context: EngineContext,
  id: TaskId,
  given: KeyedSubmission,
): Promise<KeyedTask> {
  return context.keyLocks.run(id, () => decideKey(context, id, given));
}

async function decideKey(
  context: EngineContext,
  id: TaskId,
  given: KeyedSubmission,
): Promise<KeyedTask> {
  const { replica, ports, pendingSubmissions } = context;
  await replica.live(id)?.committed;
  await dropOver(context, id, () => true);
  const there = await replica.fetch(id);
  const pending = pendingSubmissions.reasonFor(id);
  if (there !== undefined && pending !== undefined)
    return stillHeld(context, there, given, pending);
  if (there !== undefined) return { record: same(context, there, given), created: false };
  // The store may have failed while it was asked.
  assertReady(context);
  const spec = { ...given.spec, nonce: hexOf(ports.random.bytes(8)) };
  const now = keyVoters(context);
  if (now === undefined) throw unverified(given.spec, notHeard);
  const draft = draftFor(context, now, id, spec);
  const claim = await claimKey(context, now, draft);
  if (claim.kind === "settled") {
    const created = claim.record.decided.spec.nonce === spec.nonce;
    return { record: same(context, claim.record, given), created };
  }
  // It may have come from another node meanwhile.
  const late = await replica.fetch(id);
  if (late !== undefined) return { record: same(context, late, given), created: false };
  await pendingSubmissions.keep(draft, `its key can't be decided now: ${claim.reason}`);
  // While that was written another node may have told what the key had made.
  if (!pendingSubmissions.has(id)) return decideKey(context, id, given);
  return { record: draft, created: true };
}

const notHeard = "this node has not heard yet who decides about keys";

function draftFor(
  context: EngineContext,
  { voters }: KeyVoters,
  id: TaskId,
  spec: TaskSpec,
): TaskRecord {
  const { ports, options, session, votes } = context;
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
  { ports }: EngineContext,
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
  { ports }: EngineContext,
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

/** Decides about a submission that was kept, with the voters of now; it may have to wait on. */
export function settlePending(context: EngineContext, kept: TaskRecord): Promise<void> {
  return context.keyLocks.run(kept.id, () => settle(context, kept));
}

async function settle(context: EngineContext, kept: TaskRecord): Promise<void> {
  // It may have been removed while others were settled.
  if (!context.pendingSubmissions.has(kept.id)) return;
  const { spec } = kept.decided;
  const now = keyVoters(context);
  if (now === undefined) return;
  const draft = { ...draftFor(context, now, kept.id, spec), createdAt: kept.createdAt };
  const claim = await claimKey(context, now, draft);
  if (claim.kind === "held") return;
  const winner = claim.record.decided.spec;
  if (winner.nonce !== spec.nonce && winner.givenHash !== spec.givenHash) {
    context.ports.log.warn("a submission was dropped: another one had its key before", {
      task: kept.id,
      key: spec.key,
    });
  }
}
