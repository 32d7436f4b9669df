import { sameData } from "../../core/compare.ts";
import type { TaskId } from "../../core/ids.ts";
import {
  isFailure,
  isMissedRun,
  isOwed,
  isRecentSuccess,
  noFacts,
  noticesOf,
} from "../../core/notify/notices.ts";
import { publicError } from "../../core/notify/recipients.ts";
import type { ShownPause } from "../../core/notify/view.ts";
import { endedElsewhere } from "../../core/record/imported.ts";
import { receiptsIn, recoveredBy } from "../../core/record/receipt.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { pinnedNode } from "../../core/schedule/runs.ts";
import type { Watch } from "../../core/schedule/trouble.ts";
import { firstPassing } from "../../core/sorted-list.ts";
import { typeKeyOf } from "../../core/spec/submitted-file.ts";
import { finishedAt } from "../../core/task/leaves-at.ts";
import { ownState } from "../../core/task/state.ts";
import type { NamedIndex } from "./named-index.ts";
import { createPauseIndex, type PauseIndex } from "./pause-index.ts";

/**
 * The records that may owe a message, and the outcomes of the tasks that have `notify`. It is built
 * from the records as they are loaded or written, so nothing else needs to be stored.
 */
export interface NoticeIndex {
  /** Indexes a record that is on disk. */
  put(record: TaskRecord): void;
  forget(id: TaskId): void;
  /** Calls `listener` whenever a record must be checked for messages. */
  onChange(listener: (id: TaskId) => void): void;
  /** The records that owe a message, may come to owe one, or have not been checked. */
  unsettled(): ReadonlySet<TaskId>;
  /** The record owes nothing until it changes. */
  settle(id: TaskId): void;
  /** The failed task of which this successful one is the recovery. */
  failureBefore(id: TaskId): TaskId | undefined;
  /** The task before this one in its series, if it failed. */
  previousFailure(id: TaskId): TaskId | undefined;
  /** Why the recipient's latest message did not reach everybody, if it did not. */
  lastError(recipient: string): string | undefined;
  /** The pause of a person's messages, or without `account` of those to the fixed addresses. */
  pauseOf(channel: string, account: string | undefined, now: number): ShownPause | undefined;
  /** Whether deleting the task now could lose a message. */
  isNeeded(id: TaskId): boolean;
  /** What this node has seen of a schedule's trouble. Records do not have it. */
  watchOf(schedule: TaskId): Watch | undefined;
  setWatch(schedule: TaskId, watch: Watch | undefined): void;
  reset(): void;
}

/** A success or a failure in a series: one account's runs of a schedule, or of a type and name. */
interface Ending {
  readonly id: TaskId;
  readonly at: number;
  /** 0 unless it is a schedule's run. */
  readonly tick: number;
  readonly series: string;
  readonly isFailure: boolean;
  readonly wantsRecovery: boolean;
  readonly schedule: string | undefined;
  readonly recoveredBy: string | undefined;
}

interface State {
  readonly unsettled: Set<TaskId>;
  readonly endings: Map<TaskId, Ending>;
  /** Oldest first. */
  readonly series: Map<string, Ending[]>;
  readonly watches: Map<TaskId, Watch>;
  /** The newest finished delivery, by recipient. */
  readonly deliveries: Map<string, { readonly at: number; readonly error: string | undefined }>;
  readonly pauses: PauseIndex;
  readonly now: () => number;
  readonly listeners: ((id: TaskId) => void)[];
}

export function createNoticeIndex(named: NamedIndex, now: () => number): NoticeIndex {
  const state: State = {
    unsettled: new Set(),
    endings: new Map(),
    series: new Map(),
    watches: new Map(),
    deliveries: new Map(),
    pauses: createPauseIndex(),
    now,
    listeners: [],
  };
  const { unsettled, endings, series, watches, deliveries, pauses, listeners } = state;
  return {
    put: (record) => put(state, record),
    forget(id) {
      unsettled.delete(id);
      removeEnding(state, id);
    },
    onChange: (listener) => void listeners.push(listener),
    unsettled: () => unsettled,
    settle: (id) => void unsettled.delete(id),
    failureBefore: (id) => failureBefore(state, id),
    previousFailure(id) {
      const ending = endings.get(id);
      const before = ending && standingFailure(state, ending);
      return before?.recoveredBy ? undefined : before?.id;
    },
    lastError: (recipient) => deliveries.get(recipient)?.error,
    pauseOf: pauses.find,
    isNeeded(id) {
      const ending = endings.get(id);
      return (
        unsettled.has(id) || (ending?.isFailure === true && decidesRecovery(state, named, ending))
      );
    },
    watchOf: (id) => watches.get(id),
    setWatch(id, watch) {
      if (sameData(watches.get(id), watch)) return;
      if (watch === undefined) watches.delete(id);
      else watches.set(id, watch);
      unsettle(state, id);
    },
    reset() {
      for (const each of [unsettled, endings, series, watches, deliveries, pauses]) each.clear();
    },
  };
}

function put(state: State, record: TaskRecord): void {
  const { id, decided, removed } = record;
  if (decided.spec.notify === undefined) {
    const mayOwe = (decided.spec.named ?? decided.spec.publishTo) !== undefined;
    if (mayOwe) noteDeliveries(state, record);
    const isOwing = mayOwe && noticesOf(record, noFacts).some(isOwed);
    if (isOwing || state.unsettled.has(id) || state.watches.has(id)) unsettle(state, id);
    return;
  }
  noteDeliveries(state, record);
  removeEnding(state, id);
  const ending = endingOf(record);
  if (ending !== undefined) addEnding(state, ending);
  const facts = { ...noFacts, followsFailure: failureBefore(state, id) !== undefined };
  const isOpen = decided.value.phase !== "CLOSED" && !removed;
  // Only the notifier knows which channels are heartbeats.
  const mayOwe = isOpen || state.unsettled.has(id) || isRecentSuccess(record, state.now());
  if (mayOwe || noticesOf(record, facts).some(isOwed)) unsettle(state, id);
}

function noteDeliveries({ deliveries, pauses }: State, record: TaskRecord): void {
  for (const [recipient, receipt] of receiptsIn(record)) {
    pauses.note(record, recipient, receipt);
    const isSent = !isOwed({ receipt }) && receipt.withheld === undefined;
    if (isSent && receipt.at > (deliveries.get(recipient)?.at ?? 0))
      deliveries.set(recipient, { at: receipt.at, error: publicError(record, recipient, receipt) });
  }
}

function unsettle({ unsettled, listeners }: State, id: TaskId): void {
  unsettled.add(id);
  for (const listener of listeners) listener(id);
}

function endingOf(record: TaskRecord): Ending | undefined {
  const { name, schedule, tags, notify, workflow, member, account } = record.decided.spec;
  const [at, state] = [finishedAt(record), ownState(record)];
  if (at === 0 || state === "STOPPED" || endedElsewhere(record) || isMissedRun(record))
    return undefined;
  // A nested run reports only its approvals.
  if (workflow && member) return undefined;
  const type = typeKeyOf(record.decided.spec);
  // A success on one node says nothing about the runs that are pinned to another.
  const series = schedule ? [schedule.name, pinnedNode(tags)] : { type, name };
  // A deep copy, because a decoded string is a slice that keeps its whole record in memory.
  return JSON.parse(
    JSON.stringify({
      id: record.id,
      at,
      tick: schedule?.at ?? 0,
      series: JSON.stringify([account, series]),
      isFailure: isFailure(state),
      wantsRecovery: notify?.on.includes("recovery") === true,
      schedule: schedule?.name,
      recoveredBy: recoveredBy(record),
    }),
  ) as Ending;
}

function addEnding(state: State, ending: Ending): void {
  const list = state.series.get(ending.series) ?? [];
  list.splice(positionOf(list, ending), 0, ending);
  state.series.set(ending.series, list);
  state.endings.set(ending.id, ending);
  // Records arrive in any order, so the success may have been checked before the failure came.
  const next = ending.isFailure ? neighbour(state, ending, 1) : undefined;
  if (next?.wantsRecovery === true && !next.isFailure) unsettle(state, next.id);
}

function removeEnding({ endings, series }: State, id: TaskId): void {
  const ending = endings.get(id);
  if (ending === undefined) return;
  const list = series.get(ending.series) ?? [];
  list.splice(positionOf(list, ending), 1);
  if (list.length === 0) series.delete(ending.series);
  endings.delete(id);
}

function failureBefore(state: State, id: TaskId): TaskId | undefined {
  const ending = state.endings.get(id);
  if (ending?.isFailure !== false) return undefined;
  const before = standingFailure(state, ending);
  const isEnded = before && before.tick <= ending.tick && (before.recoveredBy ?? id) === id;
  return isEnded ? before.id : undefined;
}

const lateSuccessesMax = 20;

/** The failure before this ending. The success of an older tick, such as its retry, ends none. */
function standingFailure({ series }: State, ending: Ending): Ending | undefined {
  const list = series.get(ending.series) ?? [];
  const position = positionOf(list, ending);
  const earlier = list.slice(Math.max(0, position - 1 - lateSuccessesMax), position);
  const [failure, ...later] = earlier.slice(earlier.findLastIndex((one) => one.isFailure));
  return failure?.isFailure && later.every(({ tick }) => tick < failure.tick) ? failure : undefined;
}

/** Whether deleting this failure could lose a recovery or a count, or cause a second recovery. */
function decidesRecovery(state: State, named: NamedIndex, failure: Ending): boolean {
  const [before, next] = [neighbour(state, failure, -1), neighbour(state, failure, 1)];
  if (next !== undefined && state.unsettled.has(next.id)) return true;
  // An earlier failure would look as if it had not recovered.
  if (failure.recoveredBy !== undefined) return before?.isFailure === true && !before.recoveredBy;
  // The next run of a rare schedule may come after the failure's retention.
  const isWaiting = next === undefined && failure.wantsRecovery;
  return isWaiting && named.get("schedule", failure.schedule ?? "") !== undefined;
}

function neighbour({ series }: State, ending: Ending, step: 1 | -1): Ending | undefined {
  const list = series.get(ending.series) ?? [];
  return list[positionOf(list, ending) + step];
}

function positionOf(list: readonly Ending[], { at, id }: Ending): number {
  return firstPassing(0, list.length, (index) => {
    const other = list[index];
    return other === undefined || other.at > at || (other.at === at && other.id >= id);
  });
}
