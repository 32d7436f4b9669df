// The sentences about kept room that the CLI and the web UI share.
import { formatDuration } from "../core/duration.ts";
import type { Blocker, KeptForOther, KeptRoomView } from "../core/placement/explanation.ts";

/** Formats an RFC 3339 time. */
type TimeText = (at: string) => string;

/** Such as `in 1h 59m`. */
export function distanceTo(at: string, now: number): string {
  const ms = Math.ceil((Date.parse(at) - now) / 1_000) * 1_000;
  return ms < 0 ? `${formatDuration(-ms)} ago` : `in ${formatDuration(ms)}`;
}

export function describeDeadline({ startedAt, deadline }: Blocker, timeText: TimeText): string {
  if (deadline !== null) return `deadline ${timeText(deadline)}`;
  return startedAt === null ? "not started yet" : "no time limit";
}

export function describeLatestStart(
  { nodes, startsBy }: KeptRoomView,
  timeText: TimeText,
): readonly string[] {
  if (startsBy !== null) {
    return [
      `By the timeouts of the tasks in its way, it starts by ${timeText(startsBy)}.`,
      "It can be later if another task goes ahead, a timeout is extended, or another node is chosen.",
      "It starts sooner if any node has room before that.",
    ];
  }
  const isUnbounded = nodes
    .flatMap(({ blockers }) => blockers)
    .some(({ startedAt, deadline }) => startedAt !== null && deadline === null);
  if (isUnbounded)
    return ["There is no latest start, because a task in its way has no time limit."];
  return ["Its latest start is not known."];
}

/** Empty if the task has no way to use the room. */
export function describeWaysIn({ timeout, preemptible }: KeptForOther): string {
  const ways = [];
  if (timeout !== null) ways.push(`with --timeout ${formatDuration(timeout * 1_000)} or less`);
  if (preemptible) ways.push("with --preemptible");
  return ways.length === 0 ? "" : `This task could use that room ${ways.join(", or ")}.`;
}
