import type { Schedule } from "../../core/schedule/schedule.ts";
import { ticksOf, timingOf } from "../../core/schedule/ticks.ts";
import type { NamedGaugeName } from "../../ports/metrics.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { RunHistory } from "./run-history.ts";
import type { ScheduleClock } from "./schedule-clock.ts";
import type { Watchdog } from "./watchdog.ts";

interface ScheduleGaugesDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly scheduleClock: ScheduleClock;
  readonly runHistory: RunHistory;
  readonly watchdog: Watchdog;
}

/** Declares the gauges that have one value for each schedule. */
export function declareScheduleGauges(deps: ScheduleGaugesDeps): void {
  const { ports, replica, named, scheduleClock, runHistory } = deps;
  // Cached for each version of a schedule, so that a scrape reads no runs and parses no expression.
  const successes = new WeakMap<Schedule, number>();
  const nextTicks = new WeakMap<Schedule, number>();
  replica.onPublished(({ record: { decided } }) => {
    const name = decided.spec.schedule?.name;
    const schedule = name === undefined ? undefined : named.get("schedule", name);
    if (schedule !== undefined) successes.delete(schedule);
  });

  function lastSuccessAt(name: string, schedule: Schedule): number {
    const at =
      successes.get(schedule) ??
      Math.max(runHistory.lastSuccessAt(name), schedule.lastSuccessAt ?? 0);
    successes.set(schedule, at);
    return at;
  }

  /** Infinity if there is none. */
  function nextTickAt(name: string, schedule: Schedule): number {
    const now = scheduleClock.now(name);
    const cached = schedule.paused ? Infinity : (nextTicks.get(schedule) ?? 0);
    if (cached > now) return cached;
    let at = Infinity;
    try {
      const timetable = ports.calendar.timetable(timingOf(name, schedule));
      const after = Math.max(now, timetable.instant(schedule.cursor));
      at = ticksOf(schedule, timetable)(after) ?? Infinity;
    } catch {
      // A zone or an expression that only a newer node knows must not fail the whole scrape.
    }
    nextTicks.set(schedule, at);
    return at;
  }

  function declare(gauge: NamedGaugeName, read: (name: string, value: Schedule) => number) {
    ports.metrics.namedGauge(gauge, () => {
      const values = named
        .all("schedule")
        .map(({ name, value }) => [name, read(name, value)] as const);
      return new Map(values.filter(([, value]) => Number.isFinite(value)));
    });
  }

  declare("schedule_last_success_timestamp_seconds", (...of) => lastSuccessAt(...of) / 1_000);
  declare("schedule_next_tick_timestamp_seconds", (...of) => nextTickAt(...of) / 1_000);
  declare("schedule_paused", (_name, { paused }) => Number(paused));
  declare("schedule_stuck", (name) => Number(deps.watchdog.isStuck(name)));
}
