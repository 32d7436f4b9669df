import type { LogStream } from "../task/results.ts";
import type { LogHole } from "./hole.ts";

/** The size in bytes of each of an attempt's logs at one moment. */
export type LogSizes = Readonly<Record<LogStream, number>>;

/**
 * Records how stdout and stderr interleave: the moments, oldest first, at which stdout grew again
 * after stderr had grown. Within each interval stdout comes first, so most logs need no entries. A
 * line belongs to the interval in which it ends.
 */
export type LogOrder = readonly LogSizes[];

/** The file, next to the logs, that stores their order. */
export const logOrderName = "blanket.order";

export const logStart: LogSizes = { stdout: 0, stderr: 0 };

/** A sentinel that comes after every entry. */
export const logEnds: LogSizes = { stdout: Infinity, stderr: Infinity };

/** One `OUT-ERR` line per entry. */
export function formatLogOrder(order: LogOrder): string {
  return order.map(({ stdout, stderr }) => `${stdout}-${stderr}\n`).join("");
}

/** The task can write to this file, so malformed and decreasing entries are skipped. */
export function parseLogOrder(text: string): LogOrder {
  const order: LogSizes[] = [];
  for (const [, stdout, stderr] of text.matchAll(/^(\d{1,15})-(\d{1,15})\n/gm)) {
    const sizes = { stdout: Number(stdout), stderr: Number(stderr) };
    if (!hasShrunk(order.at(-1) ?? sizes, sizes)) order.push(sizes);
  }
  return order;
}

/** Whether either log was truncated between two moments. */
export function hasShrunk(before: LogSizes, now: LogSizes): boolean {
  return now.stdout < before.stdout || now.stderr < before.stderr;
}

/**
 * Drops at least half of the older half of the entries, because the end of a log is read most. Only
 * short intervals are merged, so a burst of switches does not cost the order of all earlier output.
 */
export function thinned(order: LogOrder): LogOrder {
  const olderCount = Math.floor(order.length / 2);
  // Any two neighbours among the remaining intervals are longer than this together.
  const mergedBytesMax = (4 * totalOf(order[olderCount])) / olderCount;
  let keptAt = 0;
  return order.filter((sizes, index) => {
    if (index < olderCount && totalOf(order[index + 1]) - keptAt <= mergedBytesMax) return false;
    keptAt = totalOf(sizes);
    return true;
  });
}

function totalOf({ stdout, stderr }: LogSizes = logStart): number {
  return stdout + stderr;
}

/** The position that is `sizeBytes` before `end` in the interleaved log. A hole has no size. */
export function rewind(
  end: LogSizes,
  sizeBytes: number,
  order: LogOrder,
  holes: Readonly<Partial<Record<LogStream, LogHole | undefined>>>,
): LogSizes {
  const position = { ...end };
  let left = sizeBytes;
  const back = (stream: LogStream, floor: number): void => {
    const step = Math.max(0, Math.min(left, position[stream] - floor));
    position[stream] -= step;
    left -= step;
  };
  for (const start of [...order.toReversed(), logStart]) {
    for (const stream of ["stderr", "stdout"] as const) {
      const hole = holes[stream];
      if (hole !== undefined && position[stream] > hole.from) {
        back(stream, Math.max(start[stream], hole.to));
        if (left > 0 && start[stream] < hole.to) position[stream] = hole.from;
      }
      back(stream, start[stream]);
    }
  }
  return position;
}
