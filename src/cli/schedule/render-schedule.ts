import { formatDuration } from "../../core/duration.ts";
import { fromResourcesView, resourcesText } from "../../core/resources/resources.ts";
import { shownLabels } from "../../core/schedule/imported.ts";
import type { ScheduleView, TemplateView } from "../../core/schedule/view.ts";
import { isAlways } from "../../core/spec/schedule-definition.ts";
import { counted } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { byText, privateText } from "../../present/owners.ts";
import { portTexts } from "../../present/ports.ts";
import { gpuChoiceText } from "../../present/resource-input.ts";
import { adviceFor, keptText } from "../../present/schedule.ts";
import { checkpointPathsText, killGraceText } from "../../present/stop-options.ts";
import { shownPath } from "../../present/submitted-file.ts";
import { age, shortDuration } from "../../present/times.ts";
import { colourOf, paint } from "../present/colour.ts";
import { describeAlerts, describeNotification } from "../present/notifications.ts";
import { shortId } from "../present/short-id.ts";
import { renderRows, type ListScreen } from "../present/table.ts";
import {
  describeOutdated,
  nextTicks,
  runText,
  skippedText,
  timeIn,
  timingText,
} from "./describe.ts";

/** A row without a value is omitted. */
type Row = readonly [label: string, value: string | null | undefined | false];

const seconds = (count: number): string => formatDuration(count * 1_000);

/** One line per field, followed by the recent runs. */
export function renderSchedule(schedule: ScheduleView, screen: ListScreen): string {
  const { name, when, state, reason, queued, lastSuccessAt, typicalDuration, updatedAt } = schedule;
  const { now } = screen;
  const rows: readonly Row[] = [
    ["name", name],
    ["title", schedule.title],
    ["when", `${when}: ${timingText(schedule)}`],
    [
      "state",
      reason === null || (state === "PAUSED" && !schedule.cause) ? state : `${state}: ${reason}`,
    ],
    ...adviceFor(schedule).map((sentence): Row => ["advice", sentence]),
    ["outdated", describeOutdated(schedule)],
    ...nextTicks(schedule, now).map((tick): Row => ["next", tick]),
    ["queued", queued > 0 && counted(queued, "tick")],
    ...(schedule.private ? [["private", privateText(schedule)] as const] : taskRows(schedule.task)),
    ["notify", !schedule.private && describeAlerts(schedule)],
    ...policyRows(schedule),
    ["voters", schedule.voters.join(", ")],
    ["source", schedule.source],
    ["owner", schedule.owner],
    ["account", schedule.account],
    ["changed", `${age(updatedAt, now)} ago${byText(schedule.updatedBy, schedule)}`],
    ["last success", lastSuccessAt && `${age(lastSuccessAt, now)} ago (${lastSuccessAt})`],
    ["last failure", schedule.lastFailure && runText(schedule.lastFailure, now)],
    ["takes", typicalDuration !== null && shortDuration(typicalDuration * 1_000)],
    ...schedule.skipped.map((ticks): Row => [ticks.kind, skippedText(schedule, ticks)]),
    ...schedule.notifications.map((message): Row => ["message", describeNotification(message)]),
  ];
  const shown = rows.flatMap(([label, value]) => (value ? [[label, value] as const] : []));
  const width = Math.max(...shown.map(([label]) => label.length));
  const lines = shown.map(([label, value], index) => {
    const isRepeat = shown[index - 1]?.[0] === label;
    const colour = label === "state" && reason !== null ? "yellow" : undefined;
    const text = paint(harmless(value), colour, screen.colour);
    return `${(isRepeat ? "" : label).padEnd(width)}  ${text}\n`;
  });
  return `${lines.join("")}\n${renderRuns(schedule, screen)}`;
}

function taskRows(task: TemplateView): readonly Row[] {
  const { type, environment, tags, labels = {}, uploads = [], timeout, ...rest } = task;
  const {
    name,
    cwd,
    onLost,
    notify: _notify,
    resources,
    gpuMemory,
    gpuModel,
    killGrace,
    checkpointPaths,
    data,
    ports,
    driverOptions = {},
    cron,
    cronInput,
    cronUser,
    hasSealedEnvironment,
    secretNames = [],
    ...others
  } = rest;
  const { DEFAULT_COMMAND: command, ...variables } = environment;
  const isCommand = type === "bash_task" && command !== undefined;
  const files = uploads.map(({ path, unpack }) => shownPath(type, path) + (unpack ? "/" : ""));
  return [
    ...(isCommand ? commandRows(command) : [["type", type] as const]),
    ...pairs(isCommand ? variables : environment).map((pair): Row => ["variable", pair]),
    ...[...new Set(files)].map((file): Row => ["file", file]),
    ["data", dataText(data)],
    ["needs", tags.join(", ")],
    ["resources", resources && resourcesText(fromResourcesView(resources))],
    ["GPU choice", gpuChoiceText({ gpuMemory, gpuModel })],
    ["ports", portTexts(ports).join(", ")],
    ["task name", name],
    ["labels", pairs(shownLabels(labels)).join(", ")],
    ["runs in", cwd ?? (cron && "the home directory")],
    ["environment", hasSealedEnvironment && "the owner's, sealed"],
    ["secrets", secretNames.join(", ")],
    ["input", cronInput],
    ["user", cronUser],
    ["timeout", timeout !== undefined && (timeout === 0 ? "none" : seconds(timeout))],
    ["kill grace", killGraceText({ killGrace })],
    ["saves", checkpointPathsText({ checkpointPaths })],
    ["if lost", onLost],
    ...Object.entries(others).map(([field, value]): Row => [field, String(value)]),
    ["driver options", pairs(driverOptions).join(", ")],
  ];
}

/** An empty list, or an empty text in it, drops the type's data sets. */
function dataText(data: readonly string[] | undefined): string | undefined {
  return data && (data.filter((use) => use !== "").join(", ") || "none");
}

/** A blank line is a space, because an empty row would be omitted. */
function commandRows(command: string): readonly Row[] {
  return command
    .trim()
    .split(/\r?\n/)
    .map((line) => ["command", line || " "]);
}

function pairs(values: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(values).map((pair) => pair.join("="));
}

function policyRows(schedule: ScheduleView): readonly Row[] {
  const { overlap, catchUp, catchUpWindow, jitter, startAt, endAt, nodes } = schedule;
  const window = catchUpWindow === 0 ? "however late" : `within ${seconds(catchUpWindow)}`;
  return [
    ["start", startAt && timeIn(schedule, startAt)],
    ["end", endAt && timeIn(schedule, endAt)],
    ["jitter", jitter > 0 && seconds(jitter)],
    ["nodes", nodes !== null && String(nodes)],
    ["overlap", !isAlways(schedule) && overlap],
    ["catch-up", !isAlways(schedule) && (catchUp === "none" ? catchUp : `${catchUp}, ${window}`)],
    ["keeps", keptText(schedule)],
  ];
}

function renderRuns(schedule: ScheduleView, screen: ListScreen): string {
  const rows = schedule.recentRuns.map(({ id, scheduledAt, state, node, duration }) => [
    shortId(id),
    timeIn(schedule, scheduledAt),
    { text: state, colour: colourOf(state) },
    node ?? "-",
    duration === null ? "-" : shortDuration(duration * 1_000),
  ]);
  if (rows.length === 0) return "no runs\n";
  return renderRows([["RUN", "SCHEDULED", "STATE", "NODE", "RAN"], ...rows], screen);
}
