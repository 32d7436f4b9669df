import { causeOf } from "../../core/task/cause-of.ts";
import type { GroupCounts } from "../../core/task/group-view.ts";
import { statedReason, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { countText } from "../../present/count.ts";
import { damagedDataMark } from "../../present/damaged-data.ts";
import { shortDuration } from "../../present/times.ts";

/** A short detail to show next to the task's state, or "". */
export function taskDetail(task: TaskView, now: number): string {
  // The mark comes first, because a narrow terminal cuts the end.
  return [damagedDataMark(task), stateDetail(task, now)].filter((part) => part !== "").join("; ");
}

function stateDetail(task: TaskView, now: number): string {
  if (task.group && task.state !== "SCHEDULED") return statedReason(task) ?? countsText(task.group);
  const words = (details[task.state] ?? reasonOf)(task, now);
  if (task.attempt <= 1) return words;
  // A reason may be a full sentence.
  return `${words === "" ? "" : `${words.replace(/\.$/, "")}, `}attempt ${task.attempt}`;
}

const countNames = ["succeeded", "failed", "cancelled", "skipped", "running", "waiting"] as const;

/** Such as `143 succeeded, 2 failed, 6 running`. */
export function countsText(counts: GroupCounts): string {
  return countNames
    .flatMap((name) => (counts[name] === 0 ? [] : `${countText(counts[name])} ${name}`))
    .join(", ");
}

type Detail = (task: TaskView, now: number) => string;

/** States not listed here show the task's `reason`. */
const details: Readonly<Partial<Record<TaskState, Detail>>> = {
  RUNNING: (task) => (task.cause !== "command-failed" && progressText(task)) || reasonOf(task),
  SCHEDULED: startsIn,
  // The reason says what became of the checkpoint. An archived task may lack the field.
  ERROR: (task) => (task.checkpointPaths?.length && statedReason(task)) || failureText(task),
};

/** A signal or an exit code alone would hide which command failed, or why it was killed. */
export function failureText(
  end: Pick<TaskView, "exitCode" | "signal" | "reason" | "cause">,
): string {
  const reason = statedReason(end) ?? "";
  const cause = causeOf({ ...end, state: "ERROR" });
  if (cause === "out-of-memory" || cause === "node-out-of-memory" || endText(end) === "")
    return reason;
  return reason === "" ? endText(end) : `${endText(end)}: ${reason}`;
}

function reasonOf(task: TaskView): string {
  return statedReason(task) ?? "";
}

/** Returns `exit 3`, `signal SIGKILL`, or "" if unknown. */
export function endText({
  exitCode,
  signal,
}: {
  readonly exitCode: number | null;
  readonly signal: string | null;
}): string {
  if (signal !== null) return `signal ${signal}`;
  return exitCode === null ? "" : `exit ${exitCode}`;
}

function progressText({ progress, progressNote }: TaskView): string {
  const percent = progress > 0 ? `${Math.floor(progress)} %` : "";
  return [percent, progressNote ?? ""].filter((part) => part !== "").join("  ");
}

function startsIn({ notBefore, reason }: TaskView, now: number): string {
  if (notBefore === null) return reason ?? "";
  const ms = Date.parse(notBefore) - now;
  if (ms <= 0) return reason ?? "";
  const due = `starts in ${shortDuration(Math.ceil(ms / 1_000) * 1_000)}`;
  return reason === null ? due : `${due}: ${reason}`;
}
