import type { Finding } from "../../../core/health/finding.ts";
import type { ScheduleView } from "../../../core/schedule/view.ts";
import type { CurrentStatsView } from "../../../core/stats/view.ts";
import { statedReason } from "../../../core/task/state.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { counted } from "../../../present/count.ts";
import { restoreFindings } from "../../../present/health/cluster.ts";
import { findingText } from "../../../present/health/finding.ts";
import { taskName } from "../../../present/task-name.ts";

export const failedStates = "ERROR,TIMEDOUT,LOST";

export interface Problem {
  readonly key: string;
  readonly tone: "danger" | "warning";
  readonly icon: "alert" | "server" | "clock" | "hourglass" | "close";
  readonly title: string;
  readonly detail: string;
  /** The text of the link, and the page on which to fix the problem, if there is one. */
  readonly action?: string;
  readonly path?: readonly string[];
  readonly query?: Readonly<Record<string, string>>;
}

export interface Failures {
  /** Of the last day, without those that were retried. */
  readonly count: number;
  /** The query that lists them. */
  readonly filter: Readonly<Record<string, string>>;
  /** A recent one of those that `schedules` does not count, if it is known. */
  readonly newest: TaskView | undefined;
  /** The parts of `count` that get their own rows, so that a frequent job hides no other. */
  readonly schedules?: readonly ScheduleFailures[];
}

export interface ScheduleFailures {
  readonly schedule: ScheduleView;
  readonly count: number;
}

export interface Health {
  readonly status: { readonly restore?: "loading" | "paused" } | undefined;
  readonly findings: readonly Finding[];
  readonly current: CurrentStatsView | undefined;
  readonly firstHeld: TaskView | undefined;
  readonly failures: Failures | undefined;
}

/** Work that is stuck comes first, then the findings that may be the cause, then failures. */
export function problemsOf(health: Health): readonly Problem[] {
  // The row for held tasks follows events and links to the task, so it replaces their finding.
  const findings = health.findings.filter(({ about }) => about !== "tasks");
  return [
    ...restoreFindings(health.status?.restore).map((finding) => ({
      ...toProblem(finding, 0),
      key: "restore",
    })),
    ...heldProblems(health),
    ...queueProblems(health.current),
    ...findings.filter(({ severity }) => severity === "bad").map(toProblem),
    ...findings.filter(({ severity }) => severity === "warning").map(toProblem),
    ...failureProblems(health.failures),
    ...scheduleProblems(health),
  ];
}

function heldProblems({ current, firstHeld }: Health): readonly Problem[] {
  const count = current?.held ?? 0;
  if (count === 0) return [];
  const target =
    count === 1 && firstHeld
      ? { action: "Open task", path: ["tasks", firstHeld.id] }
      : { action: "Review", path: ["tasks"], query: { states: "HELD", members: "true" } };
  const title = `${counted(count, "task")} ${count === 1 ? "is" : "are"} held`;
  const detail = firstHeld ? describe(firstHeld) : "";
  return [{ key: "held", tone: "danger", icon: "alert", title, detail, ...target }];
}

function queueProblems(current: CurrentStatsView | undefined): readonly Problem[] {
  return (current?.queues ?? []).flatMap(({ type, tags, resources, waiting, next, problem }) =>
    problem === null
      ? []
      : {
          key: `queue ${type} ${tags.join()} ${JSON.stringify(resources)}`,
          tone: "warning",
          icon: "hourglass",
          title: `${counted(waiting, "task")} cannot run`,
          detail: problem.includes(type) ? problem : `${type}: ${problem}`,
          action: "See why",
          path: ["tasks", next],
        },
  );
}

const pages = { node: "nodes", type: "types", schedule: "schedules", pool: "pools" } as const;

function toProblem(finding: Finding, index: number): Problem {
  const { severity, about, subject } = finding;
  const { kind, name } = subject;
  const text = findingText(finding).replace(/^the /, "The ");
  const [title = "", detail = ""] = text.split(/[:;] (.*)/s);
  return {
    key: `${severity} ${index}`,
    tone: severity === "bad" ? "danger" : "warning",
    icon: about === "schedules" ? "clock" : kind === "node" ? "server" : "alert",
    title,
    detail,
    ...(kind !== "cluster" &&
      kind !== "channel" && { action: `Open ${kind}`, path: [pages[kind], name ?? ""] }),
  };
}

function failureProblems(failures: Failures | undefined): readonly Problem[] {
  if (failures === undefined) return [];
  const { filter, newest, schedules = [] } = failures;
  const count = schedules.reduce((rest, each) => rest - each.count, failures.count);
  if (count <= 0) return [];
  const target =
    count === 1 && newest
      ? { action: "Open task", path: ["tasks", newest.id] }
      : { action: "Review", path: ["tasks"], query: filter };
  const subject = counted(count, schedules.length > 0 ? "other failure" : "failure");
  const title = `${subject} of the last day ${count === 1 ? "was" : "were"} not retried`;
  const detail = newest ? (count === 1 ? "" : "Including ") + describe(newest) : "";
  return [{ key: "failures", tone: "danger", icon: "close", title, detail, ...target }];
}

/** A schedule that is still failing already has a row, from its finding. */
function scheduleProblems({ failures, findings }: Health): readonly Problem[] {
  const reported = new Set(
    findings
      .filter(({ severity }) => severity === "bad" || severity === "warning")
      .flatMap(({ subject }) => (subject.kind === "schedule" ? subject.name : [])),
  );
  return (failures?.schedules ?? [])
    .filter(({ schedule }) => !reported.has(schedule.name))
    .map(({ schedule, count }) => ({
      key: `failures ${schedule.name}`,
      tone: "warning",
      icon: "clock",
      title: `${schedule.title ?? schedule.name} has ${counted(count, "failed run")} from the last day`,
      detail: sinceFailure(schedule),
      action: "Review",
      path: ["tasks"],
      query: { ...failures?.filter, schedule: schedule.name },
    }));
}

function sinceFailure({ lastSuccessAt, lastFailure, recentRuns }: ScheduleView): string {
  if ((lastSuccessAt ?? "") > (lastFailure?.finishedAt ?? "")) return "It has succeeded since.";
  const isRunning = recentRuns.some(({ state }) => state === "RUNNING");
  return isRunning ? "It is running now." : "It has not succeeded since.";
}

function describe(task: TaskView): string {
  const why = statedReason(task) ?? (task.exitCode === null ? null : `exit code ${task.exitCode}`);
  return why === null ? taskName(task) : `${taskName(task)}: ${why}`;
}
