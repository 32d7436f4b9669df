import { read, type Api } from "./api.ts";

/**
 * How long a node takes to reach its steady state. Arrays, workflows and scheduled runs are not in
 * the prefilled history, so they accumulate for their hour of retention, and until the next round
 * of the node's cleaner, which runs once a minute. V8 also compiles and enlarges its tables then.
 */
export const warmUpMs = 65 * 60_000;

/** Counts the tasks that ended over `warmUpMs` ago. With any, the node has no steady state. */
export function countUnexpired(node: Api, now: number): Promise<number> {
  return read(node, `/task/?count=true&finishedBefore=${new Date(now - warmUpMs).toISOString()}`);
}
