import { errnoOf } from "../../core/errors.ts";
import { namedId } from "../../core/named/named.ts";
import { alarmReceipt } from "../../core/notify/alarms.ts";
import { receiptOf } from "../../core/notify/receipt.ts";
import { isAlways, type Schedule } from "../../core/schedule/schedule.ts";
import { cursorAheadMsMax } from "../../core/schedule/step.ts";
import { startGraceMs, type Trouble, type Watch } from "../../core/schedule/trouble.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import { errorMessage, isCaughtUp } from "../base/session.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { NoticeIndex } from "../replica/notice-index.ts";
import { ruleOf } from "./plan-runs.ts";
import { type NamedSchedule, type TroubleDeps, troubleOf } from "./trouble.ts";

interface WatchdogDeps extends TroubleDeps {
  readonly named: NamedIndex;
  readonly noticeIndex: NoticeIndex;
}

/** Notices the schedules whose ticks do not start, and has the notifier report them. */
export interface Watchdog extends Loop {
  /** As of the last round. */
  isStuck(name: string): boolean;
}

const roundEveryMs = 5_000;

export function createWatchdog(deps: WatchdogDeps): Watchdog {
  const { ports, session, named, replica, members, scheduleClock, runHistory } = deps;
  /** The schedules that time alone could make stuck. An idle one costs nothing. */
  const watched = new Set<string>();
  const stuck = new Set<string>();
  let surroundings = "";
  named.onChange("schedule", (name) => watched.add(name));
  replica.onPublished(({ record }) => {
    const name = record.decided.spec.schedule?.name;
    if (name !== undefined) watched.add(name);
  });

  function check(name: string): void {
    const [id, value] = [namedId(ports.hash, "schedule", name), named.get("schedule", name)];
    const found = value && troubleOf(deps, { id, name, value });
    // A quorum may well be back before the next tick.
    const isEarly =
      found?.cause === "quorum" && scheduleClock.now(name) < found.tick + startGraceMs;
    const trouble = isEarly ? undefined : found;
    deps.noticeIndex.setWatch(
      id,
      value && watchOf(deps, { id, name, value }, trouble, stuck.has(name)),
    );
    if (trouble === undefined) stuck.delete(name);
    else stuck.add(name);
    if (found === undefined && runHistory.unfinished(name).length === 0) watched.delete(name);
  }

  function round(): void {
    if (!isCaughtUp(session)) return;
    const now = `${scheduleClock.runningSince()} ${members.others().join()}`;
    if (now !== surroundings) for (const { name } of named.all("schedule")) watched.add(name);
    surroundings = now;
    for (const name of watched) {
      try {
        check(name);
      } catch (error) {
        // A zone or an expression that only a newer node knows.
        if (errnoOf(error) === "FIELD_INVALID") watched.delete(name);
        else ports.log.warn("could not check a schedule", { name, reason: errorMessage(error) });
      }
    }
  }

  return {
    ...createPeriodic(ports.clock, roundEveryMs, round),
    isStuck: (name) => stuck.has(name),
  };
}

/** An `@always` schedule has no ticks to miss, and no success that would end an alarm. */
function missedRuleOf(deps: WatchdogDeps, schedule: Schedule): ReturnType<typeof ruleOf> {
  const rule = ruleOf(deps, schedule);
  return rule?.on.includes("missed") && !isAlways(schedule.definition) ? rule : undefined;
}

function watchOf(
  deps: WatchdogDeps,
  schedule: NamedSchedule,
  trouble: Trouble | undefined,
  wasStuck: boolean,
): Watch | undefined {
  const { noticeIndex, replica, runHistory } = deps;
  const { id, name, value } = schedule;
  const rule = missedRuleOf(deps, value);
  if (rule === undefined) return undefined;
  const { on, to } = rule;
  const before = noticeIndex.watchOf(id)?.alarm;
  // A refused run is a failure, and has that message.
  const isNew = trouble && trouble.cause !== "refused" && !(wasStuck && before);
  const alarm = isNew ? alarmOf(deps, schedule, trouble) : before;
  const record = replica.live(id)?.published;
  const isTold = record && to.some((channel) => receiptOf(record, alarmReceipt, channel));
  if (alarm === undefined && !isTold) return undefined;
  const isWell = trouble === undefined && on.includes("recovery");
  return {
    to,
    ...(alarm && { alarm }),
    ...(isWell && { recoveredAt: runHistory.lastSuccessAt(name) }),
  };
}

function alarmOf(
  { runHistory, scheduleClock }: WatchdogDeps,
  { name, value }: NamedSchedule,
  trouble: Trouble,
): Watch["alarm"] {
  const now = scheduleClock.changeTime(name);
  // The runs on its other nodes do not show that a schedule for several nodes works.
  const ends = value.definition.nodes
    ? [runHistory.lastSuccessAt(name), value.lastSuccessAt ?? 0]
    : runHistory.runs(name).flatMap((run) => (run.node === undefined ? [] : run.finishedAt));
  const workedAt = ends.reduce(
    (last, at) => (at < now + cursorAheadMsMax ? Math.max(last, at) : last),
    0,
  );
  return { ...trouble, workedAt, since: Math.max(now, workedAt) };
}
