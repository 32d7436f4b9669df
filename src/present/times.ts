/**
 * Formats a duration in one unit, rounded down: `40ms`, `0.2s`, `90s`, `3m`, `26h`, `5d`. Moves to
 * a larger unit only at two of that unit, to limit the rounding error.
 */
export function shortDuration(durationMs: number): string {
  const ms = Math.max(0, Math.floor(durationMs));
  if (ms < 100) return ms === 0 ? "0s" : `${ms}ms`;
  const seconds = ms / 1_000;
  if (seconds < 10) return `${Math.floor(seconds * 10) / 10}s`;
  if (seconds < 120) return `${Math.floor(seconds)}s`;
  if (seconds < 7_200) return `${Math.floor(seconds / 60)}m`;
  if (seconds < 172_800) return `${Math.floor(seconds / 3_600)}h`;
  return `${Math.floor(seconds / 86_400)}d`;
}

/** Time since an RFC 3339 time. Clamped at zero, because another node's clock may be ahead. */
export function age(at: string, now: number): string {
  return shortDuration(Math.floor(Math.max(0, now - Date.parse(at)) / 1_000) * 1_000);
}

interface Run {
  readonly startedAt: string | null;
  readonly finishedAt: string | null;
}

/** Returns `-` if the task has not started. Between two attempts, it is that of the last one. */
export function ranFor(task: Run & { readonly attempts?: readonly Run[] }, now: number): string {
  if (task.startedAt === null) return "-";
  const finishedAt = task.finishedAt ?? task.attempts?.at(-1)?.finishedAt ?? null;
  const end = finishedAt === null ? now : Date.parse(finishedAt);
  const ms = Math.max(0, end - Date.parse(task.startedAt));
  return shortDuration(finishedAt === null ? Math.floor(ms / 1_000) * 1_000 : ms);
}
