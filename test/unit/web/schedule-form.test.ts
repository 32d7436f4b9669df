import { expect, test } from "vitest";

import { parseSchedule } from "../../../src/contract/rest/schedule.ts";
import { scheduleDefaults } from "../../../src/core/spec/schedule-definition.ts";
import { bodyOf, emptyForm, formOf, patchOf } from "../../../src/web/pages/schedules/form.ts";
import { spansOf } from "../../../src/web/pages/schedules/timeline-layout.ts";

const form = formOf("sync", {
  when: "@daily",
  timezone: "UTC",
  overlap: "skip",
  catchUp: "latest",
  catchUpWindow: 3_661,
  jitter: 30,
  startAt: "2027-01-04T10:00:30.000Z",
  endAt: null,
  nodes: "all",
  keepRuns: 100,
  source: null,
  task: {
    type: "bash_task",
    tags: ["gpu"],
    labels: { team: "data" },
    environment: { DEFAULT_COMMAND: "sync", API_TOKEN: "***", DB: "pg://app:***@db/a" },
  },
});

test("a new form leaves the defaults to the node", () => {
  const { definition } = parseSchedule(bodyOf({ ...emptyForm("UTC"), command: "true" }));
  expect(definition).toEqual({ ...scheduleDefaults, when: "0 9 * * mon-fri" });
});

test("a patch has no hidden, rounded or masked field", () => {
  expect(patchOf(form, form)).toEqual({});
  expect(
    patchOf(form, { ...form, when: "@hourly", jitter: "", options: { ...form.options, tags: "" } }),
  ).toEqual({
    when: "@hourly",
    jitter: null,
    task: { tags: [] },
  });
});

test("a patch removes the command and the variables that are gone", () => {
  const variables = form.variables.slice(1);
  expect(patchOf(form, { ...form, runs: "type", type: "backup", variables })).toEqual({
    task: { type: "backup", environment: { DEFAULT_COMMAND: null, API_TOKEN: null } },
  });
});

test.each([
  ["API_TOKEN", "***", false],
  ["API_TOKEN", "new", false],
  ["API_TOKEN", "***2", true],
  ["RENAMED_TOKEN", "***", true],
  ["DB", "pg://app:***@db/b", true],
  ["DEFAULT_COMMAND", "twice", true],
])("%s=%s is a problem: %s", (name, value, isProblem) => {
  let field;
  try {
    patchOf(form, { ...form, variables: [{ name, value }] });
  } catch (error) {
    field = error.details.field;
  }
  expect(field).toBe(isProblem ? "environment" : undefined);
});

test("the timeline joins the adjacent steps of a dense schedule only", () => {
  const at = (hour: number) => new Date(hour * 3_600_000).toISOString();
  const spans = (isDense: boolean) =>
    spansOf(
      { name: "a", isDense, ticks: [1, 2, 5].map(at) },
      { from: at(0), to: at(10), step: 3_600 },
    ).map(({ left, width }) => [left, width].join("+"));
  expect(spans(true)).toEqual(["10+20", "50+10"]);
  expect(spans(false)).toEqual(["10+0", "20+0", "50+0"]);
});
