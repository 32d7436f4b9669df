import { isFinal, statedReason } from "../../../core/task/state.ts";
import type { AttemptView, TaskView } from "../../../core/task/task-view.ts";

export interface Outcome {
  readonly tone: "success" | "danger" | "warning" | "active" | "neutral";
  readonly text: string;
}

/** A wait or an attempt. Times are unix milliseconds. */
export interface Phase extends Outcome {
  readonly attempt: AttemptView | undefined;
  readonly from: number;
  /** Undefined if the attempt was lost, so that its end is unknown. */
  readonly to: number | undefined;
}

export function outcomeOf(attempt: AttemptView, task: TaskView): Outcome {
  const { exitCode, signal, finishedAt } = attempt;
  const reason = statedReason(attempt);
  const isLatest = attempt.attempt === task.attempt;
  if (finishedAt === null && reason === null && !isFinal(task.state)) {
    return task.state === "HELD"
      ? { tone: "warning", text: "outcome unknown" }
      : { tone: "active", text: "running" };
  }
  if (isLatest && task.state === "SUCCESS") return { tone: "success", text: "succeeded" };
  if (isLatest && task.state === "STOPPED") return { tone: "neutral", text: reason ?? "cancelled" };
  const end = signal === null ? exitCode !== null && `exit code ${exitCode}` : `signal ${signal}`;
  return { tone: "danger", text: reason ?? (end || "outcome unknown") };
}

/** The task's life from its submission until its end, or until `now`. */
export function phasesOf(task: TaskView, now: number): readonly Phase[] {
  const phases: Phase[] = [];
  let since: number | undefined = Date.parse(task.createdAt);
  const wait = (to: number): void => {
    if (since === undefined) return;
    // The clocks of two nodes can differ.
    const times = { from: since, to: Math.max(since, to) };
    phases.push({ tone: "neutral", text: "", attempt: undefined, ...times });
  };
  // Only the latest attempts are kept, and the time before them was not one wait.
  if ((task.attempts[0]?.attempt ?? 1) > 1) since = undefined;
  for (const attempt of task.attempts) {
    const from = Date.parse(attempt.startedAt);
    const outcome = outcomeOf(attempt, task);
    wait(from);
    since = attempt.finishedAt === null ? undefined : Date.parse(attempt.finishedAt);
    const to = outcome.tone === "active" ? Math.max(from, now) : since;
    phases.push({ ...outcome, attempt, from, to });
  }
  const end = task.finishedAt === null ? now : Date.parse(task.finishedAt);
  if (task.attempts.length === 0 || end > (since ?? end)) wait(end);
  return phases;
}
