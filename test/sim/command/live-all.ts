import { fork } from "node:child_process";
import { fileURLToPath } from "node:url";

import type { Order } from "./order.ts";
import type { LifeReport } from "./worker.ts";

/** One seed takes less than a second; one that takes this long never ends. */
const patienceMs = 120_000;

const worker = fileURLToPath(new URL("worker.ts", import.meta.url));

/**
 * Has worker processes live through all seeds of the order, and hears of each; ends early at the
 * first finding, unless the order says otherwise.
 */
export async function liveAll(order: Order, heard: (life: LifeReport) => void): Promise<void> {
  const stop = new AbortController();
  const timeIsUp = setTimeout(() => stop.abort(), order.minutes * 60_000);
  const ends = Array.from({ length: order.workers }, (_, index) =>
    runWorker(order, index, stop.signal, (life) => {
      heard(life);
      if (life.finding !== undefined && !order.goesOn) stop.abort();
    }),
  );
  await Promise.all(ends);
  clearTimeout(timeIsUp);
}

function runWorker(
  order: Order,
  index: number,
  signal: AbortSignal,
  heard: (life: LifeReport) => void,
): Promise<void> {
  const child = fork(worker, [JSON.stringify([order, index])]);
  let seed = order.firstSeed + index;

  /** What a process can't say itself. */
  function lose(why: string): void {
    heard({ seed, virtualMs: 0, lines: [], counts: [], finding: { kind: "crash", text: why } });
    child.kill("SIGKILL");
  }

  const watchdog = setTimeout(() => lose("it does not end"), patienceMs);
  const end = (): void => void child.kill("SIGKILL");
  signal.addEventListener("abort", end);
  child.on("message", (life) => {
    if (signal.aborted) return;
    watchdog.refresh();
    seed += order.workers;
    heard(life as LifeReport);
  });
  return new Promise((resolve) => {
    // Not "exit", which can fire before the last report has been read.
    child.on("close", (code) => {
      clearTimeout(watchdog);
      signal.removeEventListener("abort", end);
      if (code !== null && code > 0) lose(`its process ended with ${code}`);
      resolve();
    });
  });
}
