import { parseTime } from "../parse-time.ts";
import { rfc3339 } from "../rfc3339.ts";
import type { Environment } from "../task-type/environment.ts";
import { causeOf } from "../task/cause-of.ts";
import { stateOfCode } from "../task/item-states.ts";
import type { LogStream } from "../task/results.ts";
import { impliedReason, isFinal, type TaskState } from "../task/state.ts";
import type { TaskView } from "../task/task-view.ts";
import type { ItemRun, ReportedItem } from "./report.ts";

/** A part of an item's log. A `cut` stands for bytes that are missing. */
export type LogPiece = { readonly stream: LogStream } & (
  | { readonly kind: "bytes"; readonly bytes: Uint8Array }
  | { readonly kind: "cut"; readonly sizeBytes: number }
);

type Ending = Pick<TaskView, "reason" | "cause" | "exitCode" | "signal">;

/** An item of a pack. Its `attempt` is 0 if it has not started. */
export interface PackItem extends Ending, Pick<TaskView, "state" | "result" | "attempt"> {
  readonly index: number;
  readonly item: string;
  /** Its own variables, such as the cells of a table's row. */
  readonly row?: Environment;
  /** The pack that runs it, which is an earlier one if a retry has kept the item. */
  readonly task: string;
  /** Only while it runs: an estimate from the durations of the items before it. */
  readonly startedAt?: string;
  readonly durationMs: number | null;
  /** That pack has uploads or inputs, which its own tarball does not repeat for each item. */
  readonly hasInputs: boolean;
  /** Set on request, if the item has ended and its log is small. */
  readonly log?: readonly LogPiece[];
}

/** A pack in one of these states can have items in other states. */
export const mixedStates: readonly TaskState[] = ["RUNNING", "ERROR", "STOPPED", "LOST"];

/** `code` is the item's in the pack's record. */
export function itemState(pack: TaskView, code: string, run: ItemRun | undefined): TaskState {
  if (isFinal(pack.state)) return stateOfCode(code) ?? "SKIPPED";
  if (run !== undefined) return stateOfCode(run.code ?? "") ?? "RUNNING";
  const isRunning = pack.state === "RUNNING" || pack.state === "CLAIMED";
  return stateOfCode(code) ?? (isRunning ? "WAITING" : pack.state);
}

export function packItem(
  pack: TaskView,
  { index, text, row, run }: ReportedItem,
  state: TaskState,
): PackItem {
  // The end of a pack can overrule that of its items, as when their outputs cannot be stored.
  const own = stateOfCode(run?.code ?? "") === state ? run : undefined;
  return {
    index,
    item: text,
    ...(row && { row }),
    task: pack.id,
    state,
    ...endingOf(pack, own, state),
    result: own?.result ?? null,
    attempt: run?.attempt ?? 0,
    durationMs: run?.code ? run.durationUs / 1_000 : null,
    hasInputs: false,
  };
}

function endingOf(pack: TaskView, own: ItemRun | undefined, state: TaskState): Ending {
  const exitCode = state === "SUCCESS" ? 0 : (own?.exitCode ?? null);
  const exit = { exitCode, signal: own?.signal ?? null };
  if (state === pack.state && state !== "SUCCESS" && (own === undefined || state === "STOPPED")) {
    const cause = causeOf(pack);
    return { ...exit, reason: pack.reason, cause: cause === "members-failed" ? "failed" : cause };
  }
  const reason = reasonOf(pack, own, state, exit);
  return { ...exit, reason, cause: reason === null ? null : causeOf({ ...own, state }) };
}

function reasonOf(
  pack: TaskView,
  own: ItemRun | undefined,
  state: TaskState,
  exit: Pick<Ending, "exitCode" | "signal">,
): string | null {
  if (state === "SKIPPED") return null;
  if (state === "TIMEDOUT" && own === undefined && pack.timeoutMax !== undefined)
    return "its pack reached timeout_max; retry, or use a smaller --pack";
  return own?.reason ?? impliedReason(state, exit);
}

/** An item as if it were a task. Once it has ended, it has the start time of its pack. */
export function itemView({ pack: _pack, ...task }: TaskView, item: PackItem): TaskView {
  const { index, state, reason, cause, exitCode, signal, result, attempt } = item;
  const startedAt = attempt === 0 ? null : (item.startedAt ?? task.startedAt);
  const endMs =
    item.durationMs === null ? unixMs(task.finishedAt) : unixMs(startedAt) + item.durationMs;
  const finishedAt = isFinal(state) && endMs > 0 ? rfc3339(Math.round(endMs)) : null;
  const end = { attempt, reason, cause, exitCode, signal, usage: null, finishedAt };
  const last = attempt === 0 ? undefined : task.attempts.at(-1);
  const variables = { ...item.row, BLANKET_ITEM: item.item, BLANKET_INDEX: String(index) };
  return {
    ...task,
    ...end,
    index,
    item: item.item,
    defaultEnv: { ...task.defaultEnv, ...variables },
    state,
    result,
    progress: state === "SUCCESS" ? 100 : 0,
    progressNote: null,
    attempts: last ? [{ ...last, ...end }] : [],
    startedAt,
    startedTs: Math.floor(unixMs(startedAt) / 1_000),
    finishedTs: Math.floor(unixMs(finishedAt) / 1_000),
  };
}

function unixMs(time: string | null): number {
  return time ? (parseTime(time) ?? 0) : 0;
}
