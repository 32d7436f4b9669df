import { compareData } from "../compare.ts";
import { assert } from "../errors.ts";
import type { Outcome } from "../register/value.ts";
import { firstKnownAttempt, newestAttempts } from "./attempts.ts";
import { type Chain, compareChains, continues } from "./chain.ts";
import { joinExtensionFields, extensionFields } from "./extension-fields.ts";
import type { Decided, Started, TaskRecord } from "./record.ts";

/** The fields that never change after a task is created. */
export type CreationFacts = Pick<
  TaskRecord,
  "origin" | "boot" | "seq" | "createdAt" | "fast" | "retryOf"
>;

/**
 * Reports two contradictory facts, which means a broken invariant or a faulty peer. `aside` is the
 * one that was left out of the record; the caller must store and report it.
 */
export type JoinAlarm =
  | { readonly part: "creation"; readonly kept: CreationFacts; readonly aside: CreationFacts }
  /** Neither chain is a prefix of the other. */
  | { readonly part: "chain"; readonly kept: Chain; readonly aside: Chain }
  /** Two different values or specs at the same (epoch, seq). */
  | { readonly part: "decided"; readonly kept: Decided; readonly aside: Decided }
  | {
      readonly part: "started";
      readonly n: number;
      readonly kept: Started;
      readonly aside: Started;
    }
  | {
      readonly part: "ended" | "late";
      readonly n: number;
      readonly kept: Outcome;
      readonly aside: Outcome;
    };

export interface Joined {
  /** Identical (`===`) to `a` if `b` adds nothing. */
  readonly record: TaskRecord;
  readonly alarms: readonly JoinAlarm[];
}

/**
 * Merges two replicas of a task record. Each part is a join-semilattice, so the result does not
 * depend on the order, grouping or repetition of updates (docs/protocol.md).
 *
 * If two facts conflict, every node keeps the greater one by an arbitrary total order and raises an
 * alarm. The join never reads a clock.
 * @see Shapiro et al., "Conflict-free Replicated Data Types", 2011
 */
export function joinRecords(a: TaskRecord, b: TaskRecord): Joined {
  assert(a.id === b.id, `records of ${a.id} and ${b.id} were joined`);
  const alarms: JoinAlarm[] = [];
  const creation = joinCreation(a, b, alarms);
  const chain = joinChains(a.chain, b.chain, alarms);
  const decided = joinDecided(a.decided, b.decided, alarms);
  const started = joinAttempts(a.started, b.started, (n, kept, aside) =>
    alarms.push({ part: "started", n, kept, aside }),
  );
  const ended = joinAttempts(a.ended, b.ended, (n, kept, aside) =>
    alarms.push({ part: "ended", n, kept, aside }),
  );
  const late = joinAttempts(a.late, b.late, (n, kept, aside) =>
    alarms.push({ part: "late", n, kept, aside }),
  );
  const removed = a.removed || b.removed;
  const forced = a.forced || b.forced;
  const ours = extensionFields(a);
  const extensions = joinExtensionFields(ours, extensionFields(b));
  const parts = { id: a.id, chain, decided, started, ended, late, removed, forced };
  const record = { ...extensions, ...creation, ...parts };
  return { record: extensions === ours && addsNothing(a, record) ? a : record, alarms };
}

function joinCreation(a: TaskRecord, b: TaskRecord, alarms: JoinAlarm[]): CreationFacts {
  const ours = creationOf(a);
  const theirs = creationOf(b);
  const order = compareData(ours, theirs);
  const [kept, aside] = order < 0 ? [theirs, ours] : [ours, theirs];
  if (order !== 0) alarms.push({ part: "creation", kept, aside });
  return kept;
}

function creationOf({ origin, boot, seq, createdAt, fast, retryOf }: TaskRecord): CreationFacts {
  return {
    origin,
    boot,
    seq,
    createdAt,
    ...(fast === undefined ? {} : { fast }),
    ...(retryOf === undefined ? {} : { retryOf }),
  };
}

function joinChains(a: Chain, b: Chain, alarms: JoinAlarm[]): Chain {
  const order = compareChains(a, b);
  const [kept, aside] = order < 0 ? [b, a] : [a, b];
  if (order !== 0 && !continues(kept, aside)) {
    alarms.push({ part: "chain", kept, aside });
  }
  return kept;
}

/**
 * Positive if `a` supersedes `b`, zero if they should be equal. At the same (epoch, seq) a first
 * claim loses: it may have been piggybacked on a Create that never reached a quorum, which is the
 * only way for an undecided value to get into a record.
 */
export function compareDecided(
  a: Pick<Decided, "epoch" | "value">,
  b: Pick<Decided, "epoch" | "value">,
): number {
  const byPosition = a.epoch - b.epoch || a.value.seq - b.value.seq;
  return byPosition || Number(isFirstClaim(b)) - Number(isFirstClaim(a));
}

function isFirstClaim({ epoch, value }: Pick<Decided, "epoch" | "value">): boolean {
  return epoch === 0 && value.seq === 1 && value.phase === "CLAIMED";
}

function joinDecided(a: Decided, b: Decided, alarms: JoinAlarm[]): Decided {
  const byPosition = compareDecided(a, b);
  if (byPosition !== 0) return byPosition > 0 ? a : b;
  // By value first, like chains. Of two tasks with one key, the kept voters then find their spec.
  const order = compareData(a.value, b.value) || compareData(a, b);
  const [kept, aside] = order < 0 ? [b, a] : [a, b];
  if (order !== 0) alarms.push({ part: "decided", kept, aside });
  return kept;
}

/** Merges per-attempt facts and keeps the newest. Only an attempt's owner writes one, once. */
function joinAttempts<T>(
  a: Readonly<Record<number, T>>,
  b: Readonly<Record<number, T>>,
  conflict: (n: number, kept: T, aside: T) => void,
): Readonly<Record<number, T>> {
  const first = firstKnownAttempt(a);
  let joined = a;
  for (const [key, theirs] of Object.entries(b)) {
    const n = Number(key);
    if (n < first) continue;
    const ours = a[n];
    const order = ours === undefined ? -1 : compareData(ours, theirs);
    if (order < 0) joined = { ...joined, [n]: theirs };
    if (ours === undefined || order === 0) continue;
    if (order < 0) conflict(n, theirs, ours);
    else conflict(n, ours, theirs);
  }
  return newestAttempts(joined);
}

/**
 * Compares unchanged parts by identity. The creation facts are small enough to compare by value.
 */
function addsNothing(a: TaskRecord, joined: TaskRecord): boolean {
  return (
    joined.chain === a.chain &&
    joined.decided === a.decided &&
    joined.started === a.started &&
    joined.ended === a.ended &&
    joined.late === a.late &&
    joined.removed === a.removed &&
    joined.forced === a.forced &&
    compareData(creationOf(joined), creationOf(a)) === 0
  );
}
