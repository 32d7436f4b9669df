import { createHeldRuns } from "../../../src/adapters/runner-keeper/held-runs.ts";
import type { Runner, RunnerListener } from "../../../src/ports/runner.ts";
import type { Timeline } from "../../support/timeline.ts";
import type { HostClock } from "./host-clock.ts";
import { runKey, type SimKeeper } from "./sim-keeper.ts";
import type { SimProcess } from "./sim-process.ts";

/**
 * The Runner port of a daemon on the keeper of its machine. Lines take their time and keep their
 * order, and what a daemon has said reaches the keeper even if it dies meanwhile. What it waits to
 * hear is kept by the real adapter's own code.
 */
export function connectRunner(
  timeline: Timeline,
  keeper: SimKeeper,
  daemon: SimProcess,
  lagMs: number,
  clock: HostClock,
): Runner {
  const asked = new Set<string>();
  let listener: RunnerListener = silence;
  const held = createHeldRuns(() => listener);

  function say(act: () => void): void {
    const to = keeper.process();
    timeline.after(lagMs, () => to.enter(act));
  }

  function hear(act: () => void): void {
    timeline.after(lagMs, () => daemon.enter(act));
  }

  keeper.listen((line) => hear(() => held.take(line)));
  return {
    listen(next) {
      listener = next;
    },
    launch(request) {
      const { id, attempt } = request;
      asked.add(runKey(id, attempt));
      held.hold({ id, attempt, request, isStartedTold: false, ...fresh });
      say(() => keeper.start(request));
    },
    withdraw: () => say(keeper.withdraw),
    inquire(id, attempt) {
      asked.add(runKey(id, attempt));
      return new Promise((resolve) => {
        say(() => {
          const facts = keeper.factsOf(id, attempt);
          hear(() => {
            if (facts.kind === "running") {
              const known = { request: undefined, isStartedTold: true, ...fresh };
              held.hold({ id, attempt, ...known });
            }
            resolve(facts);
          });
        });
      });
    },
    stop: (id, attempt, graceMs) => say(() => keeper.stop(id, attempt, graceMs)),
    retime: (id, attempt, timeoutMs) => say(() => keeper.retime(id, attempt, timeoutMs)),
    extend(id, attempt, leaseMs) {
      const untilMs = leaseMs === 0 ? Number.NEGATIVE_INFINITY : clock.monotonic() + leaseMs;
      say(() => keeper.extend(id, attempt, untilMs));
    },
    usage: (id, attempt) =>
      new Promise((resolve) => {
        say(() => {
          const usage = keeper.usageOf(id, attempt);
          hear(() => resolve(usage));
        });
      }),
    acknowledge: (id, attempt) => say(() => keeper.acknowledge(id, attempt)),
    recovered: () => say(() => keeper.recovered(asked)),
    kernelBootId: keeper.kernelBootId,
    status: () => ({
      connected: true,
      keeperPid: 1,
      keeperVersion: null,
      spawner: null,
      running: held.count(),
    }),
    start: () => Promise.resolve(),
    disconnect() {
      listener = silence;
      return Promise.resolve();
    },
  };
}

const fresh = { stopGraceMs: undefined, leaseUntilMs: undefined };

const silence: RunnerListener = {
  started() {},
  ended() {},
  voided() {},
};
