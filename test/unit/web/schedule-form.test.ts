import { expect, test } from "vitest";

import { parseSchedule, patchSchedule } from "../../../src/contract/rest/schedule.ts";
import { scheduleDefaults } from "../../../src/core/spec/schedule-definition.ts";
import { environmentError } from "../../../src/core/task-type/environment.ts";
import { bodyOfCopy, formOfCopy } from "../../../src/web/pages/schedules/copy.ts";
import { fieldLabels } from "../../../src/web/pages/schedules/draft-shape.ts";
import { bodyOf, emptyForm, formOf, patchOf } from "../../../src/web/pages/schedules/form.ts";
import { spansOf } from "../../../src/web/pages/schedules/timeline-layout.ts";
import { formMessage } from "../../../src/web/task-form/messages.ts";
import { options } from "../../../src/web/task-form/options.ts";
import { withText } from "../../../src/web/task-form/texts.ts";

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

const valid = { ...emptyForm("UTC"), command: "true" };
const storedOf = (task: object) => ({
  ...bodyOf(valid),
  catchUpWindow: 3_600,
  jitter: 0,
  keepRuns: 100,
  task: { type: "backup", environment: {}, ...task },
});

test("a command of spaces is refused", () => {
  const refusal = expect.objectContaining({ details: { field: "command" } });
  expect(() => bodyOf({ ...valid, command: " \n" })).toThrow(refusal);
  expect(() => patchOf(form, { ...form, command: " " })).toThrow(refusal);
});

test("the time for overdue can be cleared, and the fields show the true defaults", () => {
  const stored = storedOf({ notify: { to: ["ops"], on: ["failure", "overdue"], overdue: 60 } });
  const before = formOf("a", stored);
  const patch = patchOf(before, { ...before, options: withText(before.options, "overdue", "") });
  const { task } = parseSchedule(patchSchedule(stored, patch));
  expect(task.notify).toEqual({ to: ["ops"], on: ["failure"] });
  expect(options.overdue.placeholder).toBe("Never");
  expect(options.on.hint).toContain("failure, recovery, lost, missed");
});

test("a copy asks for the values of its secrets", () => {
  const copy = { name: "a", ...storedOf({ secretNames: ["WORD"] }) };
  expect(() => bodyOfCopy(copy, formOfCopy(copy))).toThrow("WORD");
  const filled = { ...formOfCopy(copy), secrets: [{ name: "WORD", value: "carrot" }] };
  expect(parseSchedule(bodyOfCopy(copy, filled)).task.secrets).toEqual({ WORD: "carrot" });
});

test.each([
  [{ startAt: "2027-02-01T00:00", endAt: "2027-01-01T00:00" }, /^End is before Start/],
  [{ keepRuns: "0" }, /Runs to keep/],
  [{ keepRuns: "many" }, /Runs to keep/],
  [{ catchUpWindow: "endAt" }, /^Catch-up window is "endAt"/],
  [{ when: "@always", endAt: "2027-01-01T00:00" }, /^End does not apply.*ticks\.$/],
  [{ when: "@always", nodes: "2" }, /^Nodes is 2.*every node\.$/],
  [{ options: { to: "ops", on: "overdue" } }, /set Overdue after/],
  [{ options: { killGrace: "soon" } }, /^Kill grace/],
])("the error for %j uses the labels of the form", (fields, expected) => {
  let message;
  try {
    parseSchedule(bodyOf({ ...valid, ...fields }));
  } catch (error) {
    message = formMessage(error, fieldLabels);
  }
  expect(message).toMatch(expected);
  expect(message).not.toMatch(/keepRuns|startAt|`|--/);
});

test("the error for a missing variable names no flag", () => {
  const problem = { code: "VARIABLE_MISSING", name: "DB", message: "pass -e DB=VALUE." };
  expect(formMessage(environmentError([problem]))).toMatch(/^(?!.*-e).*DB/);
});
