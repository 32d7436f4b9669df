import { sameData } from "../../core/compare.ts";
import { BlanketError } from "../../core/errors.ts";
import { hexOf, type TaskId } from "../../core/ids.ts";
import { namedId, namedSpec, valueIn } from "../../core/named/named.ts";
import type { NamedKind, NamedValues } from "../../core/named/values.ts";
import { assertSendable } from "../../core/peer/record-size.ts";
import { type TaskRecord, votersOf, withSpec } from "../../core/record/record.ts";
import { specHash, type TaskSpec } from "../../core/spec/spec.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import type { ChangeResult, Decisions } from "../consensus/decisions.ts";
import { replicateBlobs } from "../files/replicate-blobs.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import { fetchRecords, storeRecords } from "../membership/record-rpc.ts";
import type { Replica } from "../replica/replica.ts";
import type { Merger } from "../replication/merge-records.ts";
import { moveVoters } from "../replication/move-voters.ts";
import { assertSpecSize } from "../submission/submission-spec.ts";
import type { KeyedSubmitter } from "../submission/submit-keyed.ts";

interface NamedRecordsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly decisions: Decisions;
  readonly merger: Merger;
  readonly keyedSubmitter: KeyedSubmitter;
}

/** Computes a record's next value from its current one. Undefined means that it does not exist. */
export type Update<K extends NamedKind> = (
  value: NamedValues[K] | undefined,
) => NamedValues[K] | undefined | Promise<NamedValues[K] | undefined>;

type RevisionCheck = (revision: number | undefined) => void;

export interface Updated<K extends NamedKind> {
  readonly before: NamedValues[K] | undefined;
  readonly after: NamedValues[K] | undefined;
}

/** Changes named records. @see docs/protocol.md#named-records */
export interface NamedRecords {
  /**
   * Creates, changes or deletes a record, and resolves once the reachable nodes have the result.
   * `update` runs again if another change is decided first, and may throw to refuse the change.
   * So may `check`, which gets the revision that would be replaced, if the record exists.
   * @throws TASK_UNDECIDED, FEATURE_UNSUPPORTED, SPEC_TOO_LARGE, RECORD_TOO_LARGE
   */
  update<K extends NamedKind>(
    kind: K,
    name: string,
    update: Update<K>,
    check?: RevisionCheck,
  ): Promise<Updated<K>>;
  /**
   * Proposes one change, which applies only if `base` is still the latest revision. The clocks of a
   * quorum must have reached `notBefore`. The value must not refer to new uploads.
   */
  propose<K extends NamedKind>(
    base: TaskRecord,
    kind: K,
    value: NamedValues[K],
    notBefore?: number,
  ): Promise<ChangeResult>;
}

interface Target<K extends NamedKind> {
  readonly id: TaskId;
  readonly kind: K;
  readonly name: string;
}

/** Limits retries under concurrent changes. Each retry starts from the latest revision. */
const triesMax = 16;

export function createNamedRecords(deps: NamedRecordsDeps): NamedRecords {
  const locks = createKeyedQueue<TaskId>();
  return {
    update(kind, name, update, check) {
      const id = namedId(deps.ports.hash, kind, name);
      return locks.run(id, () => updateRecord(deps, { id, kind, name }, update, check));
    },
    propose: (base, kind, value, notBefore) =>
      propose(deps, base, namedSpec(kind, base.decided.spec.named?.name ?? "", value), notBefore),
  };
}

async function updateRecord<K extends NamedKind>(
  deps: NamedRecordsDeps,
  target: Target<K>,
  update: Update<K>,
  check?: RevisionCheck,
): Promise<Updated<K>> {
  const { id, kind, name } = target;
  assertReady(deps);
  assertClusterSupports(deps, { requires: [kind] }, `the ${kind} ${name}`);
  await refresh(deps, target);
  for (let tries = 0; tries < triesMax; tries += 1) {
    const base = deps.replica.live(id)?.working;
    const before = valueIn(base, kind);
    check?.(before === undefined ? undefined : base?.decided.value.rev);
    const after = await update(before);
    if (sameData(before, after)) return { before, after: before };
    const spec = namedSpec(kind, name, after);
    assertSpecSize(spec);
    const record = await (base ? edit(deps, target, base, spec) : create(deps, target, spec));
    if (record === undefined) continue;
    await share(deps, record);
    if (base === undefined) await spread(deps, record);
    return { before, after };
  }
  throw undecided(target, "other requests keep changing it");
}

/** Reads the latest value, so that `update` neither refuses nor skips a change on stale data. */
async function refresh(deps: NamedRecordsDeps, target: Target<NamedKind>): Promise<void> {
  const { replica, decisions, members, merger } = deps;
  if (replica.live(target.id) === undefined) {
    const fetches = members.others().map((node) => fetchRecords(members.rpc, node, [target.id]));
    await merger.merge((await Promise.all(fetches)).flatMap(({ records }) => records));
  }
  const task = replica.live(target.id);
  if (task === undefined) return;
  await task.committed;
  const result = await decisions.decide(task, { command: { kind: "read" } });
  if (result.kind === "undecided") assertSendable(task.working);
  assertDecided(target, result);
}

/** Returns undefined if another node created the record first. */
async function create(
  { keyedSubmitter }: NamedRecordsDeps,
  target: Target<NamedKind>,
  spec: TaskSpec,
): Promise<TaskRecord | undefined> {
  try {
    const { record, created } = await keyedSubmitter.submitPaused(target.id, spec);
    return created ? record : undefined;
  } catch (error) {
    if (!(error instanceof BlanketError && error.code === "TASK_UNDECIDED")) throw error;
    throw undecided(target, String(error.details["reason"]));
  }
}

/** Returns undefined if another change was decided first. */
async function edit(
  deps: NamedRecordsDeps,
  target: Target<NamedKind>,
  base: TaskRecord,
  spec: TaskSpec,
): Promise<TaskRecord | undefined> {
  // The voters could decide it, but no other node would learn the new value.
  assertSendable(withSpec(base, spec));
  const isSame = sameData(base.decided.spec.files, spec.files);
  if (!isSame && !(await replicateBlobs(deps, votersOf(base), spec.files))) {
    throw undecided(target, "its files could not be copied to a quorum of its voters");
  }
  const result = await propose(deps, base, spec);
  assertDecided(target, result);
  return result.applied ? result.record : undefined;
}

async function propose(
  { ports, replica, decisions }: NamedRecordsDeps,
  { id, decided }: TaskRecord,
  next: TaskSpec,
  notBefore?: number,
): Promise<ChangeResult> {
  const task = replica.live(id);
  // The store is being read again.
  if (task === undefined) return { kind: "undecided" };
  const { nonce } = decided.spec;
  // The nonce tells the node that created the record that its submission won.
  const spec = { ...next, ...(nonce && { nonce }) };
  const hash = specHash(ports.hash, spec);
  const op = hexOf(ports.random.bytes(8));
  return decisions.decide(task, {
    command: { kind: "edit", op, rev: decided.value.rev, specHash: hash, paused: true },
    content: { hash, spec },
    ...(notBefore === undefined ? {} : { notBefore }),
  });
}

/** A broadcast would follow anyway, but the user's next request may reach another node sooner. */
async function share({ members }: NamedRecordsDeps, record: TaskRecord): Promise<void> {
  await Promise.all(members.others().map((node) => storeRecords(members.rpc, node, [record])));
}

/**
 * A new record has the key space's voters. In a larger cluster it moves to voters of its own, so
 * that the work on schedules is shared. If the move fails, the record works where it is.
 */
async function spread(deps: NamedRecordsDeps, record: TaskRecord): Promise<void> {
  const task = deps.replica.live(record.id);
  const to = deps.members.votersFor(record.id, record.decided.spec, new Set());
  if (task === undefined || to.length < 3 || to.every((id) => votersOf(record).includes(id)))
    return;
  await moveVoters(deps, task, to);
}

function assertDecided(
  target: Target<NamedKind>,
  result: ChangeResult,
): asserts result is Extract<ChangeResult, { kind: "decided" }> {
  if (result.kind === "decided") return;
  if (result.kind === "held") throw undecided(target, result.reason);
  throw undecided(target, "its voters did not agree in time, so the change may or may not apply");
}

function undecided({ kind, name }: Target<NamedKind>, reason: string): BlanketError {
  return new BlanketError(
    "TASK_UNDECIDED",
    `the ${kind.startsWith("data-") ? "data set" : kind} ${name} cannot be changed now: ${reason}; try again.`,
    { name },
  );
}
