import { gpuPace, overdueAfter, pauseAfter, retryAfter } from "../../core/gpu/pace.ts";
import { limits } from "../../core/limits.ts";
import type { GpuReading } from "../../ports/gpus.ts";
import type { EnginePorts } from "../base/ports.ts";
import { createTimer } from "../base/timer.ts";

type Ports = Pick<EnginePorts, "clock" | "gpus">;

interface ReaderCallbacks {
  /** Whether a task uses the cards or waits for them. */
  isNeeded(): boolean;
  hasCards(): boolean;
  hasProblem(): boolean;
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
  readonly timer: ReturnType<typeof createTimer>;
  isCurrent: boolean;
  isStopped: boolean;
  answeredAt: number;
  lookedAt: number;
  tookMs: number;
  /** Since when the polls have failed. Sleep resets it, so that a new task gets quick retries. */
  failingSince?: number | undefined;
  /** It has woken by itself for the present problem. */
  hasRetried?: boolean;
  underWay?: Promise<void> | undefined;
}

/** Failures replace a current reading once they have lasted this long, so one alone never does. */
const toleratedMs = 3_000;

export function createGpuReader(ports: Ports, callbacks: ReaderCallbacks): GpuReader {
  const state: State = {
    ports,
    callbacks,
    timer: createTimer(ports.clock),
    isCurrent: ports.gpus === undefined,
    isStopped: false,
    answeredAt: -Infinity,
    lookedAt: -Infinity,
    tookMs: 0,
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
  await Promise.race([state.underWay, timeout.promise]).finally(cancel);
}

function read(state: State): void {
  const { clock, gpus } = state.ports;
  if (gpus === undefined || state.underWay !== undefined || state.isStopped) return;
  const askedAt = clock.monotonic();
  state.timer.set(state.isCurrent ? overdueAfter(state.tookMs) : limits.gpuLookWaitMs, () => {
    state.isCurrent = false;
    state.callbacks.late();
  });
  state.underWay = gpus.read().then((reading) => {
    state.underWay = undefined;
    state.answeredAt = clock.monotonic();
    state.tookMs = Math.round(state.answeredAt - askedAt);
    if (!state.isStopped) onAnswer(state, reading);
  });
}

function onAnswer(state: State, reading: GpuReading): void {
  const { callbacks, answeredAt } = state;
  const hasFailed = reading.kind === "failed";
  state.failingSince = hasFailed ? (state.failingSince ?? answeredAt) : undefined;
  const failingMs = answeredAt - (state.failingSince ?? answeredAt);
  const isTolerated = hasFailed && state.isCurrent && failingMs < toleratedMs;
  state.isCurrent = true;
  const retryMs = retryAfter(failingMs, callbacks.hasCards());
  const pauseMs = Math.max(gpuPace.pollMs, pauseAfter(state.tookMs), retryMs);
  state.timer.set(Math.ceil(pauseMs), () => pollOrSleep(state));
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
  timer.set(gpuPace.forgetMs, () => {
    callbacks.forget();
    if (!callbacks.hasProblem()) return;
    // The first retry is early, because the driver may just be late after a boot.
    timer.set(state.hasRetried ? gpuPace.idleRetryMs : 0, () => read(state));
    state.hasRetried = true;
  });
}
