import type { LogStream } from "../task/results.ts";

/** Bytes that each log of an attempt had at one moment. */
export type LogSizes = Readonly<Record<LogStream, number>>;

/**
 * Moments at which stdout went on after stderr had grown, oldest first. Before, between and behind
 * them stdout comes first, so that most logs need none. A line stands where its end does.
 */
export type LogOrder = readonly LogSizes[];

/** The file beside the logs in which their order is noted. */
export const logOrderName = "blanket.order";

/** Behind all that is noted. */
export const logEnds: LogSizes = { stdout: Infinity, stderr: Infinity };

/** One line `OUT-ERR` a moment. */
export function formatLogOrder(order: LogOrder): string {
  return order.map(({ stdout, stderr }) => `${stdout}-${stderr}\n`).join("");
}

/** A task may write anything there: what is no whole note, or goes back, is left out. */
export function parseLogOrder(text: string): LogOrder {
  const order: LogSizes[] = [];
  for (const [, stdout, stderr] of text.matchAll(/^(\d{1,15})-(\d{1,15})\n/gm)) {
    const sizes = { stdout: Number(stdout), stderr: Number(stderr) };
    if (!hasShrunk(order.at(-1) ?? sizes, sizes)) order.push(sizes);
  }
  return order;
}

/** Whether one of the logs was emptied between two moments. */
export function hasShrunk(before: LogSizes, now: LogSizes): boolean {
  return now.stdout < before.stdout || now.stderr < before.stderr;
}

/** Without every second note of the older half: the end of a log is what is read most. */
export function thinned(order: LogOrder): LogOrder {
  return order.filter((_sizes, index) => index % 2 === 1 || index >= order.length / 2);
}
