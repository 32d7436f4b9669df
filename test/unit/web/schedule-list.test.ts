import { expect, test } from "vitest";

import { scheduleOf } from "../../../src/cli/crontab/crontab-schedules.ts";
import { nameEntries } from "../../../src/cli/crontab/name-entries.ts";
import { renderSchedules } from "../../../src/cli/schedule/render-list.ts";
import { parseSchedule } from "../../../src/contract/rest/schedule.ts";
import { toEditableTask } from "../../../src/core/schedule/cron-wrapper.ts";
import { troubleCauses } from "../../../src/core/schedule/trouble.ts";
import { toDefinitionView, privateSchedule } from "../../../src/core/schedule/view.ts";
import { maskSecrets } from "../../../src/core/task-type/mask.ts";
import { scheduleFindings } from "../../../src/present/health/cluster.ts";
import { scriptText } from "../../../src/present/schedule.ts";
import { bodyOfCopy, copyOf } from "../../../src/web/pages/schedules/copy.ts";
import { formOf, patchOf } from "../../../src/web/pages/schedules/form.ts";
import {
  matching,
  parseOrder,
  parseStateFilter,
  sorted,
} from "../../../src/web/pages/schedules/list-order.ts";

function view(name, body = {}, more = {}) {
  const { definition, task } = parseSchedule({ when: "@daily", task: { type: "plain" }, ...body });
  const status = { state: "ACTIVE", reason: null, next: [], recentRuns: [], typicalDuration: null };
  return {
    name,
    ...toDefinitionView({ ...definition, task: { ...task, files: [] } }),
    ...status,
    ...more,
  };
}

function duplicate(original) {
  const copy = copyOf(original);
  return bodyOfCopy(copy, formOf(copy.name, copy));
}

test("a title is one private line, and an empty one is none", () => {
  expect(view("a", { title: " " })).not.toHaveProperty("title");
  expect(privateSchedule(view("a", { title: "Taxes" }))).not.toHaveProperty("title");
  for (const title of ["a\nb", "\u001B[2J", "\uD800", "x".repeat(201)])
    expect(() => view("a", { title })).toThrow(/title/);
});

test("lists find by title, and sort by title and health", () => {
  const failed = { recentRuns: [{ state: "ERROR", finishedAt: null }], typicalDuration: 1 };
  const all = [view("a", { title: "Disk 10" }, failed), view("b", { title: "disk 9\u202E" })];
  const first = (order) => sorted(all, parseOrder(order))[0].name;
  expect(["toString", "state", "takes", "-takes"].map(first)).toEqual(["b", "a", "a", "a"]);
  expect(first("")).toBe("a");
  expect(matching(all, "10 DISK")).toEqual([all[0]]);
  expect(renderSchedules(all, { now: 0 })).toMatch(/ACTIVE,failing.*Disk 10[^\u202E]*$/);
});

test("the search reads a title, and the filter reads the state", () => {
  const healthy = view("a", { title: "Report failing disks" });
  const failing = view("b", {}, { recentRuns: [{ state: "ERROR" }] });
  const refused = view("c", {}, { cause: "refused", reason: "REGION is required" });
  const all = [healthy, failing, refused];
  expect(matching(all, "failing")).toEqual([healthy]);
  expect(all.filter(parseStateFilter("trouble").matches)).toEqual([failing, refused]);
  expect(all.filter(parseStateFilter("active").matches)).toEqual([healthy]);
  expect(all.filter(parseStateFilter("unknown").matches)).toEqual(all);
});

test("a schedule is in trouble exactly if doctor warns of it", () => {
  const statuses = [
    ...troubleCauses.map((cause) => ({ state: "ACTIVE", cause, reason: "why" })),
    { state: "ACTIVE", cause: null },
    { state: "HELD", cause: "quorum", reason: "why" },
    { state: "PAUSED", cause: "file-gone", reason: "why" },
    { state: "PAUSED", cause: null, reason: "why" },
    { state: "FINISHED", cause: null, reason: "why" },
  ];
  for (const status of statuses) {
    for (const state of ["SUCCESS", "ERROR", "STOPPED"]) {
      const schedule = view("a", {}, { ...status, recentRuns: [{ state }] });
      const isWarned = scheduleFindings([schedule]).some(({ severity }) =>
        ["bad", "warning"].includes(severity),
      );
      const isListed = parseStateFilter("trouble").matches(schedule);
      expect({ status, state, isListed }).toEqual({ status, state, isListed: isWarned });
    }
  }
});

test("a copy keeps uploads and the pause, and no import prunes it", () => {
  const options = { node: "rabbit", origin: "mine", source: "mine", timezone: "UTC" };
  const entry = { schedule: "@daily", command: "ls", stdin: null, environment: {}, user: null };
  const job = view("job", scheduleOf(entry, options), { paused: true });
  job.task.uploads = [{ path: "a", sha256: "0" }];
  const copy = { ...duplicate(job), name: "job-copy", source: null };
  expect(copy).toMatchObject({ paused: true, task: { ...job.task, labels: { crontab: "mine" } } });
  expect(nameEntries([], [job, copy], options).stale).toEqual(["job"]);
});

test("a page shows no mask for a password that every reader can fetch", () => {
  const command = "dump --password=hunter2";
  const task = { type: "bash_task", environment: { DEFAULT_COMMAND: command }, cron: true };
  const stored = toEditableTask(view("job", { task }).task);
  const fetched = maskSecrets(stored.environment);
  expect(fetched["DEFAULT_COMMAND"]).toContain(command);
  expect(scriptText({ ...stored, environment: fetched })).toBe(command);
});

test("a copy never stores a mask", () => {
  const task = { type: "plain", environment: { API_TOKEN: "***" } };
  expect(() => duplicate(view("a", { task }))).toThrow(/API_TOKEN/);
});

function importedJob() {
  const environment = { DEFAULT_COMMAND: "cat", PATH: "/bin" };
  const labels = { crontab: "mine", "crontab-line": "a", "crontab-parts": "b" };
  const task = { type: "bash_task", environment, labels, cron: true, cronInput: "in" };
  const stored = view("job", { title: "x".repeat(200), task });
  return { stored, shown: { ...stored, task: toEditableTask(stored.task) } };
}

test("the form hides the notes of an import, and does not remove them", () => {
  const form = formOf("job", importedJob().shown);
  expect(form.options.labels).toBe("crontab=mine");
  expect(patchOf(form, { ...form, options: {} })).toEqual({ task: { labels: { crontab: null } } });
});

test("the copy of an imported job runs alike, or runs a type instead", () => {
  const { stored, shown } = importedJob();
  const labels = { crontab: "mine", "crontab-source": "(copy)" };
  expect(view("copy", duplicate(shown)).task).toEqual({ ...stored.task, labels });
  const copy = copyOf(shown);
  const form = { ...formOf("copy", copy), runs: "type", type: "plain" };
  expect(view("copy", bodyOfCopy(copy, form)).task.type).toBe("plain");
});

test.each([60, 80, 100])("schedule ls fits %i columns, with whole names", (columns) => {
  const name = "cron-sync-photos-0a1b2c3d";
  const definition = { title: "Sync photos to the disk in the attic", timezone: "Europe/Berlin" };
  const all = [view(name, definition, { recentRuns: [{ state: "ERROR", finishedAt: null }] })];
  const text = renderSchedules(all, { now: 0, columns });
  expect(text.split("\n").filter((line) => line.length > columns)).toEqual([]);
  expect(text).toMatch(new RegExp(`${name} .*failing.*Sync photos`));
});
