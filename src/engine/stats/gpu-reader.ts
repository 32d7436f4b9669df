import { gpuPace, overdueAfter, pauseAfter } from "../../core/gpu/pace.ts";
import { limits } from "../../core/limits.ts";
import type { GpuReading } from "../../ports/gpus.ts";
import type { EnginePorts } from "../base/ports.ts";
import { createTimer, type Timer } from "../base/timer.ts";

type Ports = Pick<EnginePorts, "clock" | "gpus">;

interface ReaderCallbacks {
  /** Whether a task uses the cards or waits for them. */
  isNeeded(): boolean;
  hasProblem(): boolean;
  /** According to the last reading, however old. */
  hasBusyCard(): boolean;
  take(reading: GpuReading): void;
  /** A reading is slow, and there is no current one. */
  late(): void;
  /** The last reading has become too old to keep tasks away from this node. */
  forget(): void;
}

/** Decides when to call `nvidia-smi`. It polls while there is a need, and otherwise sleeps. */
export interface GpuReader {
  /** Whether the last reading still holds. */
  isCurrent(): boolean;
  /** Begins to poll, if it sleeps. */
  wake(): void;
  /** Reads unless a reading is recent, and waits at most this long for the result. */
  refresh(waitMs: number): Promise<void>;
  /** Refreshes for a viewer. */
  look(waitMs?: number): Promise<void>;
  /** How long the last reading took. */
  tookMs(): number;
  stop(): void;
}

/** Times are on the monotonic clock. */
interface State {
  readonly ports: Ports;
  readonly callbacks: ReaderCallbacks;
  readonly timer: Timer;
  /** Looks for a need that an unavailable card hides, or that a hung call keeps waiting. */
  readonly needTimer: Timer;
  isCurrent: boolean;
  isStopped: boolean;
  answeredAt: number;
  lookedAt: number;
  tookMs: number;
  /** How long the last successful reading took. */
  usualMs: number;
  /** Since when the polls have failed. */
  failingSince?: number | undefined;
  /** It has woken by itself for the present problem. */
  hasRetried?: boolean;
  underWay?: PromiseWithResolvers<void> | undefined;
}

/** Failures replace a current reading once they have lasted this long, so one alone never does. */
const toleratedMs = 3_000;

export function createGpuReader(ports: Ports, callbacks: ReaderCallbacks): GpuReader {
  const state: State = {
    ports,
    callbacks,
    timer: createTimer(ports.clock),
    needTimer: createTimer(ports.clock),
    isCurrent: ports.gpus === undefined,
    isStopped: false,
    answeredAt: -Infinity,
    lookedAt: -Infinity,
    tookMs: 0,
    usualMs: 0,
  };
  return {
    isCurrent: () => state.isCurrent,
    wake() {
      if (!state.isCurrent) read(state);
    },
    refresh: (waitMs) => refresh(state, waitMs),
    look(waitMs = limits.gpuLookWaitMs) {
      state.lookedAt = ports.clock.monotonic();
      return refresh(state, waitMs);
    },
    tookMs: () => state.tookMs,
    stop() {
      state.isStopped = true;
      state.timer.clear();
      state.needTimer.clear();
      state.underWay?.resolve();
    },
  };
}

async function refresh(state: State, waitMs: number): Promise<void> {
  const { clock } = state.ports;
  const ageMs = clock.monotonic() - state.answeredAt;
  if (ageMs >= Math.max(gpuPace.sharedMs, pauseAfter(state.tookMs))) read(state);
  if (state.underWay === undefined) return;
  const timeout = Promise.withResolvers<void>();
  const cancel = clock.after(waitMs, timeout.resolve);
  await Promise.race([state.underWay.promise, timeout.promise]).finally(cancel);
}

function read(state: State): void {
  const { clock, gpus } = state.ports;
  if (gpus === undefined || state.underWay !== undefined || state.isStopped) return;
  const underWay = Promise.withResolvers<void>();
  state.underWay = underWay;
  state.timer.set(state.isCurrent ? overdueAfter(state.tookMs) : limits.gpuLookWaitMs, () => {
    state.isCurrent = false;
    state.callbacks.late();
  });

  const ask = async (withinMs?: number): Promise<void> => {
    const askedAt = clock.monotonic();
    const reading = await gpus.read(withinMs);
    if (state.underWay !== underWay || state.isStopped) return;
    // The first call may only be slow, so a shorter one does not fail in its place.
    if (reading.kind === "failed" && withinMs !== undefined) return askAgainAfter(gpuPace.pollMs);
    state.underWay = undefined;
    underWay.resolve();
    onAnswer(state, reading, askedAt);
  };
  // A call can stay hung although the driver answers new ones.
  const askAgainAfter = (delayMs: number): void =>
    onceNeeded(state, delayMs, () => void ask(gpuPace.pollMs + state.usualMs));

  askAgainAfter(overdueAfter(state.usualMs));
  void ask();
}

function onceNeeded(state: State, delayMs: number, act: () => void): void {
  state.needTimer.set(delayMs, () => {
    if (state.callbacks.isNeeded()) act();
    else onceNeeded(state, gpuPace.pollMs, act);
  });
}

function onAnswer(state: State, reading: GpuReading, askedAt: number): void {
  const { callbacks } = state;
  const now = state.ports.clock.monotonic();
  const hasFailed = reading.kind === "failed";
  state.answeredAt = now;
  state.tookMs = Math.round(now - askedAt);
  if (!hasFailed) state.usualMs = state.tookMs;
  state.failingSince = hasFailed ? (state.failingSince ?? now) : undefined;
  const failingMs = now - (state.failingSince ?? now);
  const isTolerated = hasFailed && state.isCurrent && failingMs < toleratedMs;
  state.isCurrent = true;
  const pauseMs = Math.max(gpuPace.pollMs, hasFailed ? 0 : pauseAfter(state.tookMs));
  state.needTimer.clear();
  state.timer.set(pauseMs, () => pollOrSleep(state));
  if (!isTolerated) callbacks.take(reading);
  if (!callbacks.hasProblem()) state.hasRetried = false;
}

function pollOrSleep(state: State): void {
  const { ports, callbacks, timer } = state;
  // A viewer cannot wait for a slow reading, so the next one must be ready for them.
  const isSlow = state.tookMs >= limits.gpuLookWaitMs;
  const hasViewer = ports.clock.monotonic() - state.lookedAt < gpuPace.viewerMs;
  if (callbacks.isNeeded() || (isSlow && hasViewer)) return read(state);
  state.isCurrent = false;
  state.failingSince = undefined;
  if (!callbacks.hasProblem() && !callbacks.hasBusyCard())
    return timer.set(gpuPace.forgetMs, () => callbacks.forget());
  // While no card is available, gangs and the tasks of pools join no queue, so no pick wakes it.
  onceNeeded(state, gpuPace.pollMs, () => read(state));
  timer.set(gpuPace.forgetMs, () => {
    callbacks.forget();
    // The first retry is early, because the driver may just be late after a boot.
    const isFirst = callbacks.hasProblem() && !state.hasRetried;
    timer.set(isFirst ? 0 : gpuPace.idleRetryMs, () => read(state));
    state.hasRetried = true;
  });
}
