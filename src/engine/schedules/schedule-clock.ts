import type { NodeId } from "../../core/ids.ts";
import { correctedTime } from "../../core/membership/clocks.ts";
import { namedId } from "../../core/named/named.ts";
import { votersOf } from "../../core/record/record.ts";
import { type Loop, createPeriodic } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import { scheduleTime, votersTime } from "../membership/cluster-time.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";

interface ScheduleClockDeps {
  readonly ports: Pick<EnginePorts, "clock" | "hash">;
  readonly session: Session;
  readonly members: Members;
  readonly replica: Replica;
  readonly keySpace: KeySpace;
}

/**
 * The time by which this node judges the ticks of the schedule `name`, in Unix milliseconds.
 * Without a name, it is that of a new schedule.
 */
export interface ScheduleClock extends Loop {
  /** The local time, or the schedule's time if the local clock is clearly ahead of it. */
  now(name?: string): number;
  /** The longest wait for a tick. Timers follow a jump of the local clock, but not of another. */
  waitMsMax(name?: string): number;
  /**
   * The time of a user's change. A slow clock only delays a tick, but it would make a change apply
   * to the past, so the schedule's time also replaces a local clock that is clearly behind.
   */
  changeTime(name: string): number;
  /** The time up to which its voters handle ticks. They do not go beyond their own clocks. */
  dueUntil(name: string): number;
  /**
   * Since when this node has run without interruption, in monotonic milliseconds. A restart, a
   * failed store, a suspended machine and a jump of the clock are interruptions.
   */
  runningSince(): number;
  /** Calls `listener` when the clock has jumped back. No timer fires then. */
  onJumpBack(listener: () => void): void;
}

const recheckMs = 15_000;
const heartbeatMs = 2_000;
/** A longer time between two heartbeats is an interruption. */
const gapMsMax = heartbeatMs + 4_000;

export function createScheduleClock(deps: ScheduleClockDeps): ScheduleClock {
  const { ports, session, members } = deps;
  const { clock } = ports;
  let beatAt = -Infinity;
  let since = 0;
  const listeners: (() => void)[] = [];

  function timeWith(voters: () => readonly NodeId[]): number {
    return correctedTime(clock.now(), scheduleTime(clock, members.all(), voters));
  }
  const timeOf = (name?: string): number => timeWith(() => votersFor(deps, name));
  const localTime = (): number => Math.floor(clock.now());

  function beat(): number {
    // Only a majority corrects this clock here, because schedules differ in their voters.
    const agreed = timeWith(() => []);
    const time = Math.min(localTime(), agreed);
    if (session.phase !== "ready" || Math.abs(time - beatAt) > gapMsMax) since = clock.monotonic();
    const isBack = beatAt - time > gapMsMax;
    beatAt = time;
    if (isBack) for (const listener of listeners) listener();
    return since;
  }

  const heartbeat = createPeriodic(clock, heartbeatMs, () => void beat());
  return {
    now: (name) => Math.min(localTime(), timeOf(name)),
    waitMsMax: (name) => (localTime() > timeOf(name) ? recheckMs : Infinity),
    changeTime: timeOf,
    dueUntil: (name) =>
      Math.min(timeOf(name), votersTime(clock, members.all(), votersFor(deps, name))),
    runningSince: beat,
    onJumpBack: (listener) => void listeners.push(listener),
    start() {
      beat();
      heartbeat.start();
    },
    stop: () => heartbeat.stop(),
  };
}

/** A new schedule gets the voters of the key space. */
function votersFor(
  { ports, replica, keySpace }: ScheduleClockDeps,
  name: string | undefined,
): readonly NodeId[] {
  const task = name === undefined ? undefined : replica.live(namedId(ports.hash, "schedule", name));
  return task === undefined ? (keySpace.voters()?.voters ?? []) : votersOf(task.working);
}
