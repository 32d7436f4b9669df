import { homedir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

/** Every task of a workload runs `sh -c COMMAND`. */
export interface Workload {
  /** Also the name of Blanket's task type. */
  readonly name: string;
  readonly command: string;
  readonly slots: number;
  /** What each task writes to stdout. */
  readonly outputBytes: number;
}

/** Runs that many tasks and returns the milliseconds. Rejects unless all of them succeeded. */
export type Round = (tasks: number) => Promise<number>;

/** Blanket in one of its setups, or a peer. */
export interface Tool {
  readonly name: string;
  /** What survives a power cut. */
  readonly durability: string;
  /** Undefined if the tool is not installed. */
  version(): string | undefined;
  /** Starts the tool, lets `act` measure it, and stops it. `checkout` selects Blanket's build. */
  use<T>(workload: Workload, act: (round: Round) => Promise<T>, checkout?: string): Promise<T>;
}

/** install.sh puts the npm and PyPI packages here. */
export const cacheDirectory = join(
  process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"),
  "blanket-bench-peers",
);

const pollMaxMs = 10;
const stallMs = 30_000;

/**
 * Polls a counter until it reaches `tasks`. Polls are rare until the end is near, so they neither
 * take CPU from the tasks nor add to the time.
 */
export async function untilCounted(tasks: number, count: () => Promise<number>): Promise<void> {
  const start = performance.now();
  let progress = { done: 0, at: start };
  for (let done = await count(); done < tasks; done = await count()) {
    const now = performance.now();
    if (done > progress.done) progress = { done, at: now };
    if (now - progress.at > stallMs) throw new Error(`Only ${done} of ${tasks} tasks succeeded.`);
    const leftMs = ((now - start) * (tasks - done)) / done;
    await delay(Math.min(pollMaxMs, leftMs));
  }
}

/** Fails the benchmark if a tool lost a task or some output. */
export function expectCount(what: string, actual: number, expected: number): void {
  if (actual !== expected) throw new Error(`Expected ${expected} ${what}, but found ${actual}.`);
}
