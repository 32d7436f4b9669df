import type { SaidLine } from "../../../src/adapters/runner-keeper/session.ts";
import type { TaskId } from "../../../src/core/ids.ts";
import { limits } from "../../../src/core/limits.ts";
import type { LiveUsage } from "../../../src/core/resources/usage.ts";
import type { RunEnd, RunFacts } from "../../../src/core/store/journal.ts";
import { createStartQueue } from "../../../src/keeper/start-queue.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import type { Chance } from "../../support/chance.ts";
import type { Timeline } from "../../support/timeline.ts";
import { createCommands, type Command, type Commands, type Witness } from "./commands.ts";
import type { HostClock } from "./host-clock.ts";
import { createSimProcess, type SimProcess } from "./sim-process.ts";

/** What a keeper tells its daemon unasked. */
type ToldLine = Exclude<SaidLine, { kind: "facts" | "replaced" }>;

/** The keeper of one machine: starts each attempt once for ever, and outlives every daemon. */
export interface SimKeeper {
  /** What a daemon asks for happens here, in the order in which it was said. */
  readonly process: () => SimProcess;
  /** Replaces whoever was told before. */
  listen(tell: (line: ToldLine) => void): void;
  start(request: RunRequest): void;
  withdraw(): void;
  stop(id: TaskId, attempt: number, graceMs: number): void;
  retime(id: TaskId, attempt: number, timeoutMs: number): void;
  /** It may live until then, on the machine's steady clock. */
  extend(id: TaskId, attempt: number, untilMs: number): void;
  /** One that is not known never starts from now on. */
  factsOf(id: TaskId, attempt: number): RunFacts;
  usageOf(id: TaskId, attempt: number): LiveUsage | undefined;
  acknowledge(id: TaskId, attempt: number): void;
  /** Forgets the ends of all but these. */
  recovered(asked: ReadonlySet<string>): void;
  running(): number;
  /** Those of the commands that run now. */
  requests(): readonly RunRequest[];
  kernelBootId(): string;

  /** Another one follows, which sees that its commands end, and not how. */
  kill(): void;
  /** While nothing can be started, launches are voided. */
  isRefusing: boolean;
  readonly hurry: Commands["hurry"];
  /** All that runs is gone, and the end of its journal, which is not synced. */
  cutPower(): void;
}

export interface SimKeeperDeps {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly clock: HostClock;
  readonly witness: Witness;
  readonly crashed: (error: unknown) => void;
}

interface Run {
  readonly command: Command;
  /** What it knows of the end. */
  end: RunEnd | undefined;
  /** Virtual time of the last line about it in the journal. */
  notedAt: number;
  /** The keeper that started it is dead. */
  isOrphan: boolean;
  /** On the machine's steady clock; absent where it needs no lease. */
  leaseUntilMs: number | undefined;
}

/** How often leases are looked at. */
const leaseLookMs = 100;
/** Each command uses this much memory, and one CPU. */
const memoryBytes = 1_000_000;
/** Linux writes a changed file out within this time. */
const writtenOutMs = 30_000;

export function createSimKeeper(deps: SimKeeperDeps): SimKeeper {
  const { timeline, chance, clock, crashed } = deps;
  const runs = new Map<string, Run>();
  const voided = new Set<string>();
  /** Acknowledged, and when: known for days as not to be started again. */
  const forgotten = new Map<string, number>();
  const isForgotten = (key: string): boolean =>
    clock.now() - (forgotten.get(key) ?? -Infinity) < limits.keeperForgottenMs;
  let process = createSimProcess(timeline, crashed);
  let tell: Parameters<SimKeeper["listen"]>[0] = () => undefined;
  let kernels = 1;

  const commands = createCommands({
    ...deps,
    parent: () => process,
    ended(command) {
      const run = runs.get(runKey(command.request.id, command.request.attempt));
      if (run === undefined) return;
      run.end = run.isOrphan ? lostEnd("nobody saw its end") : command.end;
      if (run.end?.cause === "lapsed") run.end = { ...run.end, reason: "its node was cut off" };
      if (!run.isOrphan && run.end !== undefined) run.end = { ...run.end, usage: used(command) };
      run.notedAt = timeline.now();
      repeat(run);
      queue.advance();
    },
  });
  const queue = createStartQueue<RunRequest>(
    () => commands.running().filter(({ request }) => !request.sparesDescendants).length,
    ({ maxRunning: _maxRunning, ...request }) => keeper.start(request),
  );

  function refuseQueued({ id, attempt }: Pick<RunRequest, "id" | "attempt">): void {
    voided.add(runKey(id, attempt));
    tell({ kind: "voided", id, attempt, reason: "it was withdrawn" });
  }

  function used({ startedAt }: Command) {
    const cpuMs = Math.max(0, Math.round(clock.now() - startedAt));
    return { cpuMs, memoryBytesPeak: memoryBytes };
  }

  function lostEnd(reason: string): RunEnd {
    return { cause: "lost", at: clock.now(), reason };
  }

  /** All that is known of a run: who was told before may be gone, and who was not waits for it. */
  function repeat({ command, end }: Run): void {
    const { pid, startedAt, request } = command;
    const { id, attempt } = request;
    tell({ kind: "started", id, attempt, pid, at: startedAt });
    if (end !== undefined) tell({ kind: "ended", id, attempt, end });
  }

  function acknowledge(key: string): void {
    if (runs.get(key)?.end === undefined) return;
    runs.delete(key);
    forgotten.set(key, clock.now());
  }

  function watchLease(run: Run): void {
    if (run.leaseUntilMs === undefined || run.end !== undefined) return;
    const leftMs = run.leaseUntilMs - clock.monotonic();
    if (leftMs <= 0) return commands.stop(run.command, "lapsed", 0);
    const parent = process;
    timeline.after(Math.min(leftMs, leaseLookMs), () => parent.enter(() => watchLease(run)));
  }

  const keeper: SimKeeper = {
    isRefusing: false,
    process: () => process,
    listen(listener) {
      tell = listener;
      queue.removeAll();
    },
    withdraw: () => queue.removeAll().forEach(refuseQueued),
    start(request) {
      if (request.maxRunning !== undefined) {
        queue.put(request);
        return queue.advance();
      }
      const { id, attempt } = request;
      const key = runKey(id, attempt);
      const known = runs.get(key);
      if (known !== undefined) return repeat(known);
      if (isForgotten(key)) {
        return tell({ kind: "ended", id, attempt, end: lostEnd("its end was acknowledged") });
      }
      if (keeper.isRefusing || voided.has(key)) {
        voided.add(key);
        return tell({ kind: "voided", id, attempt, reason: "it can't be started" });
      }
      const { leaseMs } = request;
      if (leaseMs === 0) {
        voided.add(key);
        return tell({ kind: "voided", id, attempt, reason: "its lease is over" });
      }
      const command = commands.start(request);
      const leaseUntilMs = leaseMs === undefined ? undefined : clock.monotonic() + leaseMs;
      const notedAt = timeline.now();
      const run: Run = { command, end: undefined, notedAt, isOrphan: false, leaseUntilMs };
      runs.set(key, run);
      watchLease(run);
      repeat(run);
    },
    stop(id, attempt, graceMs) {
      if (queue.remove({ id, attempt })) return refuseQueued({ id, attempt });
      const run = runs.get(runKey(id, attempt));
      if (run !== undefined) commands.stop(run.command, "stopped", graceMs);
    },
    retime(id, attempt, timeoutMs) {
      const run = runs.get(runKey(id, attempt));
      if (run !== undefined) commands.retime(run.command, timeoutMs);
    },
    extend(id, attempt, untilMs) {
      const run = runs.get(runKey(id, attempt));
      if (run === undefined) return;
      const isWatched = run.leaseUntilMs !== undefined;
      // A lease of nothing ends it, whatever was granted before.
      run.leaseUntilMs = Number.isFinite(untilMs)
        ? Math.max(run.leaseUntilMs ?? untilMs, untilMs)
        : untilMs;
      if (!isWatched || !Number.isFinite(untilMs)) watchLease(run);
    },
    factsOf(id, attempt) {
      queue.remove({ id, attempt });
      const key = runKey(id, attempt);
      if (isForgotten(key)) return { kind: "vanished", pid: 0, startedAt: 0 };
      const run = runs.get(key);
      if (run === undefined) {
        voided.add(key);
        return { kind: "voided" };
      }
      const { pid, startedAt } = run.command;
      return run.end === undefined
        ? { kind: "running", pid, startedAt }
        : { kind: "ended", pid, startedAt, end: run.end };
    },
    usageOf(id, attempt) {
      const run = runs.get(runKey(id, attempt));
      if (run === undefined || run.end !== undefined) return undefined;
      return { ...used(run.command), memoryBytes };
    },
    acknowledge: (id, attempt) => acknowledge(runKey(id, attempt)),
    recovered(asked) {
      for (const key of runs.keys()) if (!asked.has(key)) acknowledge(key);
    },
    running: () => commands.running().length,
    requests: () => commands.running().map(({ request }) => request),
    kernelBootId: () => `kernel-${kernels}`,
    kill() {
      for (const run of runs.values()) run.isOrphan ||= run.end === undefined;
    },
    hurry: commands.hurry,
    cutPower() {
      process.kill();
      process = createSimProcess(timeline, crashed);
      kernels += 1;
      queue.removeAll();
      commands.cutPower();
      const keptUntil = timeline.now() - chance.float() * writtenOutMs;
      for (const [key, run] of runs) {
        if (run.end === undefined || run.notedAt > keptUntil) run.end = lostEnd("the power went");
        if (run.notedAt > keptUntil && chance.holds(0.5)) runs.delete(key);
      }
    },
  };
  return keeper;
}

/** What an attempt is known by, to a keeper and in a start journal. */
export function runKey(id: TaskId, attempt: number): string {
  return `${id}/${attempt}`;
}
