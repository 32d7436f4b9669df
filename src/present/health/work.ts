// Findings about tasks: those that are stuck, and those that have failed.

import type { Finding } from "../../core/health/finding.ts";
import { shortIdDigits } from "../../core/ids.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import { failureReason } from "../../core/stats/failures.ts";
import type { CurrentStatsView, FailuresView } from "../../core/stats/view.ts";
import { hasFailed, statedReason, taskStates } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted } from "../count.ts";
import { harmless } from "../harmless.ts";
import { conditionOf } from "../schedule.ts";
import { taskName } from "../task-name.ts";
import { findingOn } from "./finding.ts";

export interface WorkFacts {
  readonly current?: CurrentStatsView | undefined;
  readonly failures?: FailuresView | undefined;
  /** The tasks of `troubledIds`, and the first that are held. */
  readonly troubled?: readonly TaskView[] | undefined;
  readonly schedules?: readonly ScheduleView[] | undefined;
}

/** Further queues, groups or schedules are only counted. */
const namedMax = 5;

const onCluster = findingOn("cluster");

export const failedStates = taskStates.filter(hasFailed).join();

/** The tasks that the findings describe. */
export function troubledIds(failures: FailuresView | undefined): readonly string[] {
  const { tasks = [], groups = [] } = failures ?? {};
  const named = tasks.filter(({ schedule }, at) => schedule === null || at < 4 * namedMax);
  return [...named.map(({ newest }) => newest), ...groups.slice(0, namedMax).map(({ id }) => id)];
}

/** A task can be held although no node is at fault, for example if its node was stopped cleanly. */
export function heldFindings(count: number, { troubled = [] }: WorkFacts): readonly Finding[] {
  if (count === 0) return [];
  const first = troubled.find(({ state, group }) => state === "HELD" && group === null);
  const why = first && statedReason(first);
  const detail = first ? `: ${taskName(first)}${why ? `: ${harmless(why)}` : ""}` : "";
  const text = `${counted(count, "task")} ${count === 1 ? "is" : "are"} held${detail}`;
  const target =
    count === 1 && first ? { task: first.id } : { filter: { states: "HELD", members: "true" } };
  return [{ ...onCluster("warning", "tasks", text, "blanket ps --states HELD"), ...target }];
}

export function queueFindings({ current }: WorkFacts): readonly Finding[] {
  const stuck = (current?.queues ?? []).filter(({ problem }) => problem !== null);
  const named = stuck.slice(0, namedMax);
  const findings = named.map(({ type, waiting, next, problem }) => {
    const why = problem?.includes(type) ? problem : `${type}: ${problem}`;
    return aboutTask("tasks", `${counted(waiting, "task")} cannot run: ${harmless(why)}`, next);
  });
  const rest = named.reduce((left, { waiting }) => left - waiting, current?.unrunnable ?? 0);
  if (rest <= 0) return findings;
  const text = `${counted(rest, "more task")} cannot run`;
  const filter = { states: "WAITING", members: "true" };
  return [...findings, { ...onCluster("warning", "tasks", text, "blanket ps -s waiting"), filter }];
}

/** Each group and schedule has its own finding, so that a frequent job hides no other failure. */
export function failureFindings(facts: WorkFacts): readonly Finding[] {
  const { failures, schedules = [] } = facts;
  if (failures === undefined) return [];
  const filter = { states: failedStates, finishedAfter: failures.since, retried: "false" };
  const withSchedule = failures.tasks.map((entry) => ({
    ...entry,
    view: schedules.find(({ name }) => name === entry.schedule),
  }));
  // A schedule that is still failing has a finding of its own.
  const unreported = withSchedule.filter(({ view }) => !view || conditionOf(view) !== "failing");
  const named = unreported.filter(({ view }) => view !== undefined).slice(0, namedMax);
  const others = unreported.filter((entry) => !named.includes(entry));
  return [
    ...groupFindings(facts, failures),
    ...otherFindings(facts, others, filter),
    ...named.flatMap(({ view, count }) => (view ? recoveredFinding(view, count, filter) : [])),
  ];
}

type Filter = NonNullable<Finding["filter"]>;

function groupFindings({ troubled = [] }: WorkFacts, { groups }: FailuresView): readonly Finding[] {
  const findings = groups.slice(0, namedMax).map(({ id, failed }) => {
    const task = troubled.find((each) => each.id === id);
    const kind = `${task?.state === "STOPPED" ? "a cancelled" : "an unfinished"} ${task?.group?.kind ?? "group"}`;
    const text = `${counted(failed, "task")} ${failed === 1 ? "has" : "have"} failed in ${kind}`;
    return aboutTask("failures", task ? `${text}: ${taskName(task)}` : text, id);
  });
  if (groups.length <= namedMax) return findings;
  const text = `tasks have failed in ${counted(groups.length - namedMax, "more group")}`;
  const ids = groups.slice(namedMax, 20 * namedMax).map(({ id }) => id);
  const more = onCluster("warning", "failures", text, "blanket ps -a --since 1d");
  return [...findings, { ...more, filter: { ids: ids.join() } }];
}

function otherFindings(
  { troubled = [], failures }: WorkFacts,
  entries: FailuresView["tasks"],
  filter: Filter,
): readonly Finding[] {
  const [first] = entries;
  if (first === undefined) return [];
  const count = entries.reduce((sum, entry) => sum + entry.count, 0);
  const isAll = entries.length === failures?.tasks.length;
  const subject = counted(count, isAll ? "failure" : "other failure");
  const task = troubled.find(({ id }) => id === first.newest);
  const example = task ? `${count === 1 ? ":" : ", including"} ${describeFailure(task)}` : "";
  const text = `${subject} of the last day ${count === 1 ? "was" : "were"} not retried${example}`;
  if (count === 1) return [aboutTask("failures", text, first.newest)];
  return [{ ...onCluster("warning", "failures", text, "blanket ps -s failed --since 1d"), filter }];
}

function recoveredFinding(schedule: ScheduleView, count: number, filter: Filter): Finding {
  const { name, title } = schedule;
  const runs = `${counted(count, "failed run")} from the last day`;
  const text = `the schedule ${name} has ${runs}: ${title ? `${harmless(title)}; ` : ""}${sinceFailure(schedule)}`;
  const finding = findingOn("schedule", name);
  const command = `blanket schedule show ${name}`;
  return {
    ...finding("warning", "failures", text, command),
    filter: { ...filter, schedule: name },
  };
}

function sinceFailure({ lastSuccessAt, lastFailure, recentRuns }: ScheduleView): string {
  if ((lastSuccessAt ?? "") > (lastFailure?.finishedAt ?? "")) return "it has succeeded since";
  const isRunning = recentRuns.some(({ state }) => state === "RUNNING");
  return isRunning ? "it is running now" : "it has not succeeded since";
}

/** Why the newest of a schedule's runs failed, if that was in the last day. */
export function lastReason(
  { failures, troubled = [] }: WorkFacts,
  name: string,
): string | undefined {
  const newest = failures?.tasks.find(({ schedule }) => schedule === name)?.newest;
  const task = troubled.find(({ id }) => id === newest);
  return task && harmless(failureReason(task));
}

function describeFailure(task: TaskView): string {
  return `${taskName(task)}: ${harmless(failureReason(task))}`;
}

function aboutTask(about: Finding["about"], text: string, task: string): Finding {
  const command = `blanket why ${task.slice(0, shortIdDigits)}`;
  return { ...onCluster("warning", about, text, command), task };
}
