// How the records of a backup continue in a new cluster. @see docs/protocol.md#backups

import { cleanupRecord } from "../cleanup/cleanup-record.ts";
import { needsCleanup } from "../cleanup/order.ts";
import type { Hash, NodeId } from "../ids.ts";
import type { Pool } from "../pool/pool.ts";
import { withoutHoldings } from "../record/holder.ts";
import type { TaskRecord } from "../record/record.ts";
import { apply } from "../register/commands.ts";
import {
  carried,
  type ClaimedValue,
  type CleanupOrder,
  type ClosedValue,
  initialValue,
  type OpenValue,
  type Outcome,
} from "../register/value.ts";
import { rfc3339 } from "../rfc3339.ts";
import { type ChangeFacts, withSettings } from "../schedule/change.ts";
import { pinnedNode } from "../schedule/runs.ts";
import type { Schedule } from "../schedule/schedule.ts";
import { specHash, type TaskSpec } from "../spec/spec.ts";
import { givenUp } from "../task/lost-owner.ts";
import { runsPoolSuffix } from "../task/permit-rule.ts";
import type { TaskEntry } from "./backup.ts";

export interface RestoreFacts {
  readonly hash: Hash;
  readonly backupAt: number;
  readonly now: number;
  /** The node that restores, and so stores the results. */
  readonly node: NodeId;
  readonly voters: readonly NodeId[];
  hasNode(name: string): boolean;
}

/** The value that a task has, or continues with after a move. */
export function currentValue({ decided: { value } }: TaskRecord) {
  return carried(value);
}

/** The task's record in the new cluster, after that of the cleanup that its lost attempt needs. */
export function restoredRecords(entry: TaskEntry, facts: RestoreFacts): readonly TaskRecord[] {
  const value = valueAfterLoss(entry, facts);
  const task = rebuilt(entry, value, facts);
  const order = currentValue(entry.record).phase === "CLAIMED" ? value.cleanup : undefined;
  if (order === undefined) return [task];
  const record = cleanupRecord(facts.hash, task, order);
  return [...restoredRecords({ ...entry, record }, facts), task];
}

function valueAfterLoss(entry: TaskEntry, facts: RestoreFacts): OpenValue | ClosedValue {
  const { record } = entry;
  const value = currentValue(record);
  if (value.phase === "CLOSED") return value;
  const { spec } = record.decided;
  if (record.forced) return closedAs(value, givenUp(facts.backupAt));
  const pinned = spec.schedule && pinnedNode(spec.tags);
  const isStranded = pinned !== undefined && !facts.hasNode(pinned);
  // It would never end, and its schedule would skip every tick meanwhile.
  if (isStranded) return closedAs(value, lost(facts, `the restored cluster has no node ${pinned}`));
  if (value.phase === "OPEN") return value;
  const { n } = value;
  const outcome = interruption(facts);
  const cleanup = needsCleanup(record, n, outcome) && cleanupOrder(entry, value, facts);
  const end = { n, outcome, ...(cleanup && { cleanup }) };
  const isRerun = spec.onLost === "rerun";
  const next = apply(
    value,
    isRerun ? { kind: "retry", ...end } : { kind: "giveup", why: "lost", ...end },
  );
  return next as OpenValue | ClosedValue;
}

function lost({ backupAt }: RestoreFacts, reason: string): Outcome {
  return { kind: "lost", at: backupAt, reason };
}

function interruption(facts: RestoreFacts): Outcome {
  return lost(facts, `it was running when the backup of ${rfc3339(facts.backupAt)} was taken`);
}

/** Closes an unfinished value without a vote, which is safe only outside its own cluster. */
export function closedAs(value: OpenValue | ClaimedValue, outcome: Outcome): ClosedValue {
  const { seq, n, rev, ops } = value;
  const why = outcome.kind === "lost" ? "lost" : "cancelled";
  return { phase: "CLOSED", why, outcome, seq: seq + 1, n, rev, specHash: value.specHash, ops };
}

function cleanupOrder(
  { record, nodes }: TaskEntry,
  { n, owner }: ClaimedValue,
  facts: RestoreFacts,
): CleanupOrder {
  const { checkpoint } = record;
  return {
    // No node has this id, so the number is free, and a repeated restore gives the same one.
    origin: `${record.id}/${record.createdAt}` as NodeId,
    boot: 1,
    seq: n,
    createdAt: facts.backupAt,
    voters: facts.voters,
    attempt: n,
    node: owner,
    nodeName: nodes[owner] ?? owner,
    outcome: interruption(facts),
    ...(checkpoint && { checkpoint }),
  };
}

/** Gives the record a new chain, and drops all that refers to the nodes of the old cluster. */
function rebuilt(
  { record, nodes: names }: TaskEntry,
  old: OpenValue | ClosedValue,
  facts: RestoreFacts,
): TaskRecord {
  const { hash, voters, now, node } = facts;
  const {
    fast: _fast,
    job: _job,
    ready: _ready,
    imported: _old,
    ...kept
  } = withoutHoldings(record);
  const spec = withoutOutbox(record.decided.spec);
  const digest = spec === record.decided.spec ? old.specHash : specHash(hash, spec);
  if (old.phase === "CLOSED") {
    return {
      ...kept,
      chain: [{ voters, init: initialValue(digest) }],
      decided: { epoch: 0, value: { ...old, specHash: digest }, spec },
      imported: { at: now, node, names, isRestored: true },
    };
  }
  const restored = old.restored ?? (old.paused ? "paused" : "active");
  const value: OpenValue = { ...old, specHash: digest, paused: true, restored };
  const wasRunning = currentValue(record).phase === "CLAIMED";
  return {
    ...kept,
    chain: [{ voters, init: value }],
    decided: { epoch: 0, value, spec },
    // A start names the node that has the attempt's files.
    started: {},
    ended: wasRunning ? { [old.n]: interruption(facts), ...kept.ended } : kept.ended,
  };
}

/**
 * The backup has the outbox's members, and the group must not create them again with old voters.
 */
function withoutOutbox(spec: TaskSpec): TaskSpec {
  if (spec.progress?.outbox === undefined) return spec;
  const { outbox: _delivered, ...progress } = spec.progress;
  return { ...spec, progress };
}

/** A paused schedule with no queue, no outbox and no message to send. */
export function restoredSchedule(saved: Schedule, facts: ChangeFacts): Schedule {
  // An instance would wait for ever for a run that the backup has left out.
  const { outbox: _delivered, instances: _instances, ...rest } = saved;
  const skipped = rest.skipped.map(({ notify: _sent, ...ticks }) => ticks);
  const { definition, updatedAt, updatedBy, goneFrom } = saved;
  // A paused schedule still starts backfills, and only a new pause empties the queue.
  const paused = saved.paused && saved.queue.length === 0;
  return {
    ...withSettings({ ...rest, skipped, paused }, { definition, paused: true }, facts),
    updatedAt,
    updatedBy,
    ...((!saved.paused || saved.isRestored) && { isRestored: true }),
    ...(saved.paused && goneFrom !== undefined && { goneFrom }),
  };
}

/** No restored task runs, but a workflow run that has begun still counts against `max_runs`. */
export function restoredPool(name: string, pool: Pool): Pool {
  return { ...pool, permits: name.endsWith(runsPoolSuffix) ? pool.permits : [], starts: [] };
}
