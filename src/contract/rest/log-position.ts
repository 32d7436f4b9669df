/** The bytes of each stream that a reader has seen. Mirrors `LogPosition` in the control port. */
export interface LogOffsets {
  readonly stdout: number;
  readonly stderr: number;
  /** Defaults to 1. */
  readonly attempt?: number;
}

export type LogChoice = "stdout" | "stderr" | "both";

/**
 * Formats a log event's id: a byte offset, or `OUT-ERR` for both streams, followed by `@n` from the
 * second attempt on.
 */
export function formatLogPosition(position: LogOffsets, choice: LogChoice): string {
  const { stdout, stderr, attempt = 1 } = position;
  const offsets = choice === "both" ? `${stdout}-${stderr}` : String(position[choice]);
  return attempt > 1 ? `${offsets}@${attempt}` : offsets;
}

/** Parses a `Last-Event-ID` header. Returns undefined if it is malformed. */
export function parseLogPosition(text: string, choice: LogChoice): LogOffsets | undefined {
  const match = /^(\d{1,15})(?:-(\d{1,15}))?(?:@([1-9]\d{0,8}))?$/.exec(text.trim());
  const hasBoth = match?.[2] !== undefined;
  if (match === null || hasBoth !== (choice === "both")) return undefined;
  const first = Number(match[1]);
  const attempt = Number(match[3] ?? 1);
  switch (choice) {
    case "stdout":
      return { stdout: first, stderr: 0, attempt };
    case "stderr":
      return { stdout: 0, stderr: first, attempt };
    case "both":
      return { stdout: first, stderr: Number(match[2]), attempt };
  }
}
