import { expect, it } from "vitest";

import { longestStopMs } from "../../../../src/core/stop/grace.ts";
import {
  advanceStop,
  createStop,
  firstRound,
  limitStop,
  type StopDeps,
} from "../../../../src/core/stop/stop.ts";

interface Behaviour {
  readonly below?: string;
  readonly catches?: true;
  /** From its SIGTERM to its exit. */
  readonly takesMs?: number;
  readonly reads?: string;
  readonly writes?: string;
}

const killGraceMs = 10_000;
const stepMs = 100;

/** Returns when each process got SIGTERM, and when the last one was gone. */
function play(
  tree: Record<string, Behaviour>,
  { graceMs = killGraceMs, isOnTerminal = false } = {},
) {
  const names = Object.keys(tree);
  const all = Object.entries(tree).map(([name, behaviour], pid) => {
    return { ...behaviour, name, pid, parent: names.indexOf(behaviour.below ?? ""), startTicks: 0 };
  });
  const told: Record<string, number> = {};
  let now = 0;
  const deps: StopDeps<(typeof all)[number]> = {
    describe: ({ name, catches, reads, writes = "log" }) => {
      return { names: [name], catchesTerm: catches === true, input: reads, outputs: [writes] };
    },
    terminate(processes) {
      for (const { name } of processes) {
        expect(told).not.toHaveProperty(name);
        told[name] = now;
      }
    },
    signal: () => undefined,
    isOnTerminal,
  };
  const stop = createStop(killGraceMs);
  limitStop(stop, graceMs, now);
  firstRound(stop, deps, all);
  const alive = () =>
    all.filter(({ name, takesMs = stepMs }) => now < (told[name] ?? Infinity) + takesMs);
  while (alive().length > 0 && advanceStop(stop, deps, alive(), now) > 0) now += stepMs;
  return { told, endMs: now, isKilled: stop.isKilled };
}

const train = { catches: true, takesMs: 3_000 } as const;
const stubborn = { catches: true, takesMs: Infinity } as const;
const worker = { below: "train" };

it("signals all at once if only a shell catches SIGTERM", () => {
  const { told } = play({ bash: train, train: { below: "bash" }, worker });
  expect(told).toEqual({ bash: 0, train: 0, worker: 0 });
});

it("keeps both sides of the pipeline, but no other job", () => {
  const { told } = play({
    cat: { writes: "in" },
    train: { ...train, reads: "in", writes: "out" },
    pv: { catches: true, reads: "out" },
    sleep: {},
  });
  expect(told).toEqual({ train: 0, sleep: 0, cat: 3_000, pv: 3_500 });
});

it.each([
  ["make", 0, 0],
  ["npm run train", 0, 0],
  ["uv", 3_500, 0],
  ["pt_elastic", 3_500, 0],
  ["java", 0, stepMs],
])("finds the program behind %s", (name, launcherMs, trainMs) => {
  const { told } = play({ [name]: { catches: true }, train: { ...train, below: name }, worker });
  expect(told).toEqual({ [name]: launcherMs, train: trainMs, worker: trainMs + 3_000 });
});

it("keeps a launcher until the trap below it has run", () => {
  const bash = { below: "timeout", catches: true, takesMs: 8_000 } as const;
  const { told } = play({ timeout: { catches: true }, bash, train: { ...train, below: "bash" } });
  expect(told).toEqual({ bash: 0, train: 0, timeout: 8_500 });
});

it.each(["train", "bash"])("keeps Apptainer's image until %s has saved", (name) => {
  const runtime = "Apptainer runtime parent: a.sif";
  const { told } = play({
    [runtime]: { catches: true },
    squashfuse_ll: { below: runtime, catches: true },
    sh: { below: runtime },
    [name]: { ...train, below: "sh" },
  });
  expect(told).toEqual({ sh: 0, [name]: 0, [runtime]: 3_500, squashfuse_ll: 3_600 });
});

it("keeps the shell of a terminal", () => {
  const { told } = play({ sh: {}, train: { ...train, below: "sh" } }, { isOnTerminal: true });
  expect(told).toEqual({ train: 0, sh: 3_500 });
});

it.each([
  ["alone", {}, killGraceMs],
  ["after its worker", { worker }, killGraceMs + stepMs + 1_000],
  ["with its worker", { worker: { ...worker, ...stubborn } }, longestStopMs(killGraceMs)],
])("kills a stubborn program %s", (_, others, endMs) => {
  expect(play({ train: stubborn, ...others })).toMatchObject({ endMs, isKilled: true });
});

it("does not blame the program for a worker that ignores SIGTERM", () => {
  const end = play({ train, worker: { ...worker, takesMs: Infinity } });
  expect(end).toMatchObject({ endMs: 3_000 + killGraceMs, isKilled: false });
});

it("ends by the caller's deadline, and signals every process before it", () => {
  const end = play({ train: stubborn, worker: { ...worker, ...stubborn } }, { graceMs: 4_000 });
  expect(end).toEqual({ told: { train: 0, worker: 3_000 }, endMs: 4_000, isKilled: true });
});
