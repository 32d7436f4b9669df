import { type Loop, createPeriodic } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Members } from "../membership/members.ts";

interface ScheduleClockDeps {
  readonly ports: Pick<EnginePorts, "clock">;
  readonly session: Session;
  readonly members: Members;
}

/** The time by which this node judges ticks, in Unix milliseconds. */
export interface ScheduleClock extends Loop {
  /** The local time, or cluster time if the local clock is clearly ahead of it. */
  now(): number;
  /** The longest wait for a tick. Timers follow a jump of the local clock, but not of another. */
  waitMsMax(): number;
  /**
   * The time of a user's change. A slow clock only delays a tick, but it would make a change apply
   * to the past, so cluster time also replaces a local clock that is clearly behind.
   */
  changeTime(): number;
  /**
   * Since when this node has run without interruption. A restart, a failed store, a suspended
   * machine and a jump of the clock are interruptions.
   */
  runningSince(): number;
  /** Calls `listener` when the clock has jumped back. No timer fires then. */
  onJumpBack(listener: () => void): void;
}

/** Cluster time lags by the delay of the latest probes, so a small difference means nothing. */
const aheadMsMax = 500;
const recheckMs = 15_000;
const heartbeatMs = 2_000;
/** A longer time between two heartbeats is an interruption. */
const gapMsMax = heartbeatMs + 4_000;

export function createScheduleClock({ ports, session, members }: ScheduleClockDeps): ScheduleClock {
  let beatAt = -Infinity;
  let since = 0;
  const listeners: (() => void)[] = [];

  function now(): number {
    const [local, cluster] = [ports.clock.now(), members.time()];
    return Math.floor(local - cluster > aheadMsMax ? cluster : local);
  }

  function beat(): number {
    const time = now();
    if (session.phase !== "ready" || Math.abs(time - beatAt) > gapMsMax) since = time;
    const isBack = beatAt - time > gapMsMax;
    beatAt = time;
    if (isBack) for (const listener of listeners) listener();
    return since;
  }

  const heartbeat = createPeriodic(ports.clock, heartbeatMs, () => void beat());
  return {
    now,
    waitMsMax: () => (ports.clock.now() - members.time() > aheadMsMax ? recheckMs : Infinity),
    changeTime() {
      const [local, cluster] = [now(), members.time()];
      return cluster - local > aheadMsMax ? Math.floor(cluster) : local;
    },
    runningSince: beat,
    onJumpBack: (listener) => void listeners.push(listener),
    start() {
      beat();
      heartbeat.start();
    },
    stop: () => heartbeat.stop(),
  };
}
