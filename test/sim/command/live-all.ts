import { fork } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { orUndefined } from "../../../src/core/errors.ts";
import type { Order } from "./order.ts";
import { simulationFlags } from "./v8-flags.ts";
import type { LifeReport } from "./worker.ts";

/** A seed takes seconds. One that takes this long, apart from waiting for a core, never ends. */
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
  const child = fork(worker, [JSON.stringify([order, index])], {
    execArgv: [...simulationFlags, ...process.execArgv],
  });
  let seed = order.firstSeed + index;

  /** What a process can't say itself. */
  function lose(why: string): void {
    heard({ seed, virtualMs: 0, lines: [], counts: [], finding: { kind: "crash", text: why } });
    child.kill("SIGKILL");
  }

  const ownMs = (): number => performance.now() - queuedMs(child.pid);
  let heardAt = ownMs();
  const watchdog = setInterval(() => {
    if (ownMs() - heardAt > patienceMs) lose("it does not end");
  }, 5_000);
  const end = (): void => void child.kill("SIGKILL");
  signal.addEventListener("abort", end);
  child.on("message", (life) => {
    if (signal.aborted) return;
    heardAt = ownMs();
    seed += order.workers;
    heard(life as LifeReport);
  });
  return new Promise((resolve) => {
    // Not "exit", which can fire before the last report has been read.
    child.on("close", (code) => {
      clearInterval(watchdog);
      signal.removeEventListener("abort", end);
      if (code !== null && code > 0) lose(`its process ended with ${code}`);
      resolve();
    });
  });
}

/** How long a process has waited for a core. 0 if it has ended, or the kernel does not say. */
function queuedMs(pid: number | undefined): number {
  const text = orUndefined(() => readFileSync(`/proc/${pid}/schedstat`, "utf8"));
  return Number(text?.split(" ")[1] ?? 0) / 1e6;
}
