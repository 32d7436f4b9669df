// The subcommands that do one thing to each of several schedules.

import type { Client } from "../../client/client.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import { isAlways } from "../../core/spec/schedule-definition.ts";
import { isFinal } from "../../core/task/state.ts";
import { counted } from "../../present/count.ts";
import { skippedPrivateText } from "../../present/owners.ts";
import { forEachId } from "../actions/for-each-id.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { say } from "../terminal/terminal.ts";
import { schedulesArgument } from "./arguments.ts";
import { timeIn, timeUntil } from "./describe.ts";
import { quietFlag, type OutputFlags } from "./report.ts";

const changeFlags = { ...quietFlag, ...connectionFlags, ...jsonFlag } as const;

export class SchedulePause extends Command {
  static override summary = "Stop schedules from starting runs.";
  static override description =
    "Queued ticks are dropped. Runs that already exist continue; `blanket cancel all --schedule NAME` stops them.";
  static override usage = "schedule pause SCHEDULE…|all";
  static override examples = ["blanket schedule pause backup", "blanket schedule pause all"];
  static override args = { schedule: schedulesArgument };
  static override flags = oclifFlags(changeFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(SchedulePause);
    const client = connect(flags);
    const [paused, kept]: [string[], string[]] = [[], []];
    await changeEach(await orAll(client, args.schedule), flags, async (name) => {
      const { queued } = await client.schedule(name);
      const saved = await client.editSchedule(name, { paused: true });
      const dropped = queued - saved.queued;
      if (dropped > 0) say(`${name}: dropped ${counted(dropped, "queued tick")}`);
      (saved.result === "unchanged" ? kept : paused).push(name);
      const verb = saved.result === "unchanged" ? "was already paused" : "is paused";
      return [saved, `${name} ${verb}${openRunsNote(saved)}`];
    });
    if (!args.schedule.includes("all") || kept.length === 0 || paused.length === 0) return;
    say(
      `\`resume all\` would also resume ${kept.join(", ")}. To undo only this command: blanket schedule resume ${paused.join(" ")}`,
    );
  }
}

export class ScheduleResume extends Command {
  static override summary = "Resume paused schedules.";
  static override description =
    "The ticks that passed during the pause do not run. To run them, use `blanket schedule backfill`.";
  static override usage = "schedule resume SCHEDULE…|all";
  static override examples = ["blanket schedule resume backup"];
  static override args = { schedule: schedulesArgument };
  static override flags = oclifFlags(changeFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(ScheduleResume);
    const client = connect(flags);
    const earlier = args.schedule.includes("all") ? pausedEarlier(await client.schedules()) : [];
    await changeEach(await orAll(client, args.schedule), flags, async (name) => {
      const saved = await client.editSchedule(name, { paused: false });
      const verb = saved.result === "unchanged" ? "was not paused" : "was resumed";
      return [saved, `${name} ${verb}${nextNote(saved)}`];
    });
    if (earlier.length === 0) return;
    say(
      `this includes ${earlier.join(", ")}, which an earlier command may have paused. To pause again: blanket schedule pause ${earlier.join(" ")}`,
    );
  }
}

/** One `pause` command changes its schedules in quicker succession. */
const samePauseMs = 2_000;

/** The paused schedules that the latest `pause` did not change. */
export function pausedEarlier(
  all: readonly Pick<ScheduleView, "name" | "paused" | "updatedAt" | "private" | "cause">[],
): readonly string[] {
  const paused = all
    .filter((each) => !each.private && each.cause !== "file-gone")
    .flatMap(({ name, paused: isPaused, updatedAt }) =>
      isPaused ? { name, at: Date.parse(updatedAt) } : [],
    )
    .toSorted((a, b) => a.at - b.at);
  const latest = paused.findLastIndex(
    ({ at }, index) => at - (paused[index - 1]?.at ?? 0) > samePauseMs,
  );
  return paused.slice(0, latest).map(({ name }) => name);
}

export class ScheduleRm extends Command {
  static override summary = "Remove schedules.";
  static override description =
    "Their runs remain; `blanket rm all --schedule NAME` removes those too.";
  static override usage = "schedule rm SCHEDULE…";
  static override examples = ["blanket schedule rm backup ping"];
  static override args = { schedule: schedulesArgument };
  static override flags = oclifFlags(changeFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(ScheduleRm);
    const client = connect(flags);
    await changeEach(args.schedule, flags, async (name) => {
      const removed = await client.removeSchedule(name);
      return [removed, removedSentence(removed)];
    });
  }
}

export function removedSentence(schedule: ScheduleView): string {
  return `${schedule.name} was removed${openRunsNote(schedule)}`;
}

async function orAll(client: Client, names: readonly string[]): Promise<readonly string[]> {
  if (!names.includes("all")) return names;
  const listed = await client.schedules();
  const all = listed.flatMap((each) => (each.private ? [] : each.name));
  if (listed.length === 0) say("there are no schedules");
  if (all.length < listed.length) say(skippedPrivateText(listed.length - all.length, "schedule"));
  // After a rename, resuming these would run their jobs twice.
  const fileless = listed.flatMap((each) => (each.cause === "file-gone" ? each.name : []));
  if (fileless.length > 0)
    say(`these stay paused until their files return: ${fileless.join(", ")}`);
  const chosen = all.filter((name) => !fileless.includes(name));
  return names.flatMap((name) => (name === "all" ? chosen : name));
}

function changeEach(
  names: readonly string[],
  { json, quiet }: OutputFlags,
  change: (name: string) => Promise<readonly [ScheduleView, line: string]>,
): Promise<void> {
  return forEachId([...new Set(names)], async (name) => {
    const [schedule, line] = await change(name);
    return json === true ? asJson(schedule) : `${quiet === true ? name : line}\n`;
  });
}

function openRunsNote({ name, when, recentRuns }: ScheduleView): string {
  if (recentRuns.every(({ state }) => isFinal(state))) return "";
  const note = isAlways({ when })
    ? "its current runs continue until you cancel them, and are not restarted"
    : "a run has not ended";
  return `; ${note} (blanket cancel all --schedule ${name})`;
}

function nextNote(schedule: ScheduleView): string {
  const [next] = schedule.next;
  if (schedule.reason !== null) return `, but ${schedule.reason}`;
  if (next === undefined) return "";
  return `; it is next due ${timeUntil(next, Date.now())}, at ${timeIn(schedule, next)}`;
}
