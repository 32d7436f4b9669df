/** Goal: a printed schedule reads back as the same schedule, or names what it lacks. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";

import * as fc from "fast-check";
import { expect, test } from "vitest";

import { loadTypeText, scheduleFile } from "../../src/config/task-type/schedule-file.ts";
import { parseSchedule } from "../../src/contract/rest/schedule.ts";
import { changedByAdoption } from "../../src/core/named/applied-type.ts";
import { wrapperMistake } from "../../src/core/schedule/cron-wrapper.ts";
import { toDefinitionView } from "../../src/core/schedule/view.ts";
import { withInterpreter } from "../../src/core/task-type/shebang.ts";
import { renderTemplate } from "../../src/core/task-type/template.ts";

const settings = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 150) };
const bash = readFileSync(new URL("../../task-types/bash_task.toml", import.meta.url), "utf8");
const one = fc.constantFrom;
const text = fc.string({
  unit: one(
    "{{",
    "{",
    "}}",
    ".A",
    "$labels",
    "'",
    "'''",
    '"',
    "\\",
    "\n",
    "\r",
    "\t",
    " ",
    "\u007f",
    "é",
    "#",
  ),
});
const seconds = fc.oneof(
  one(0, 90, 3_600),
  fc.nat(1e9).map((ms) => ms / 1_000),
);
const some = (fields) => fc.record(fields, { requiredKeys: [], noNullPrototype: true });

const timings = some({
  title: one('The "big" one'),
  timezone: one("Europe/Berlin"),
  overlap: one("skip", "queue"),
  catchUp: one("latest", "none"),
  catchUpWindow: seconds,
  jitter: seconds,
  startAt: one("2030-01-01T00:00:00.123Z"),
  endAt: one("2040-01-01"),
  keepRuns: one(5, 100),
  keepRunsChosen: one(true),
});
const tasks = some({
  name: one("a run"),
  tags: one([], ["node:a"]),
  labels: one({ "a.b/c": "1" }),
  priority: one(0, -1e9),
  timeout: seconds,
  killGrace: one(1, 90),
  retries: one(0, 3),
  onLost: one("hold", "skip"),
  tty: fc.boolean(),
  ports: one([], ["web"]),
  outputs: one([], ["a,b"]),
  oomPolicy: one("continue"),
  resources: one({ cpus: 1.5, memory: "2GB" }, { gpus: 0.25 }),
  gpuMemory: one(0, "20GB"),
  gpuModel: one([], ["h100"]),
  preemptible: fc.boolean(),
  pool: one("db"),
  driver: one("podman"),
  image: one("alpine"),
  data: one([], ["cats", "dogs@2:pets"], ["", "cats"]),
  driverOptions: one({ network: "none" }),
  environment: some({ A: text, N: one("007") }),
  notify: one({ to: [] }, { to: ["ops"], on: ["failure"], overdue: 61.5, afterFailures: 2 }),
});
/** Some of these exclude each other. */
const extras = one(
  [{}, { gang: 2 }],
  [{ nodes: "all" }, { cwd: "/srv" }],
  [{ nodes: 2 }, { checkpointPaths: ["a"] }],
);
const bodies = fc.tuple(timings, tasks, extras).map(([timing, task, [more, options]]) => ({
  ...timing,
  ...more,
  task: { ...task, ...options },
}));

function definitionOf(task, timing = {}) {
  const parsed = parseSchedule({ when: "@daily", ...timing, task });
  return { ...parsed.definition, task: { ...parsed.task, files: [] } };
}

function print(schedules: object, stored: Record<string, string> = {}) {
  const printed = scheduleFile("job", {
    schedules: Object.entries(schedules).map(([name, each]) =>
      Object.assign(toDefinitionView(each), { name }),
    ),
    types: Object.entries(stored).map(([name, toml]) => ({ name, toml, uploads: [] })),
    entries: [{ ...loadTypeText("bash_task", bash), configFile: "bash_task.toml" }],
  });
  return { ...printed, ...loadTypeText(printed.file.replace(".toml", ""), printed.toml) };
}

test("a command and every setting survive", async () => {
  const starts = one("echo ", "\nx", "'", "#!/bin/bash -e\n", "#!/usr/bin/env python3\n");
  await fc.assert(
    fc.property(bodies, starts, text, ({ task, ...timing }, start, rest) => {
      const environment = { ...task.environment, DEFAULT_COMMAND: start + rest };
      const job = definitionOf({ ...task, type: "bash_task", environment }, timing);
      const { type, problems, omitted } = print({ job });
      expect([problems, omitted]).toEqual([[], []]);
      expect(renderTemplate(type.command, {})).toBe(start + rest);
      const [{ definition }] = type.schedules;
      expect(definition).toEqual(
        definitionOf({ ...task, type: "job" }, { ...timing, source: "type:job" }),
      );
      expect(changedByAdoption(job, definition, type)).toEqual([]);
    }),
    settings,
  );
});

test("a workflow keeps its text, unless its own schedule was edited", () => {
  const flow =
    '# Mine\n[steps.a]\ncommand = "true"\neach = ["x", "y"]\n[[schedule]]\nwhen = "@daily"';
  for (const when of ["@daily", "@hourly"]) {
    const own = definitionOf({ type: "flow" }, { when, source: "type:flow" });
    const job = definitionOf({ type: "flow", notify: { to: ["ops"] } });
    const { file, toml, type } = print({ flow: own, job }, { flow });
    expect([file, toml.includes("# Mine")]).toEqual(["flow.toml", when === "@daily"]);
    expect(type.steps).toEqual(loadTypeText("flow", flow).type.steps);
    expect(type.schedules).toMatchObject([
      { name: "flow", definition: own },
      { name: "job", definition: job },
    ]);
  }
});

test("an imported job keeps its driver", () => {
  const task = { type: "bash_task", environment: { DEFAULT_COMMAND: "id" } };
  const job = definitionOf({ ...task, labels: { crontab: "tab" } });
  expect(print({ job }).type.driver).toBe("crontab");
});

test("stdin, a later release's field, a secret and a taken name are all named", () => {
  const environment = { DEFAULT_COMMAND: "cat", DB_PASSWORD: "hush" };
  const job = definitionOf({ type: "bash_task", environment });
  Object.assign(job.task, { stdin: "in", later: 1 });
  expect(print({ job }, { job: 'command = "id"' })).toMatchObject({
    file: "job-2.toml",
    toml: expect.stringMatching(/^# .*stdin/),
    omitted: [expect.stringContaining("stdin"), expect.stringContaining("later")],
    warnings: [expect.stringContaining("secret"), expect.stringContaining("job-2.toml")],
  });
});

test.each([
  [`echo "$0 $PWD $PATH" '{{.A}}'; cat`, { PATH: "/bin:$A" }, { cronInput: "{{'$A\nINPUT" }, true],
  ["echo $0\npwd # note", { SHELL: "/bin/bash" }, { cwd: "/" }, true],
  ["#!/bin/bash -e\necho $-; pwd", {}, { cwd: "/" }, true],
  ["#!/bin/bash -e\necho $-; pwd", {}, {}, false],
])("the file of the imported job %j runs alike", (command, variables, fields, isOpen) => {
  const environment = { ...variables, DEFAULT_COMMAND: command };
  const labels = { crontab: "tab", "crontab-parts": "abc" };
  const job = definitionOf({ type: "bash_task", environment, labels, cron: true, ...fields });
  const { type, toml } = print({ job });
  const [{ definition }] = type.schedules;
  expect(toml).not.toContain("crontab-parts");
  expect(changedByAdoption(job, definition, type)).toEqual([]);
  const env = { PATH: "/usr/bin:/bin", HOME: "/usr", ...definition.task.environment };
  const run = (shell, code) =>
    execFileSync(shell, ["-c", withInterpreter(code)], { env, cwd: "/", encoding: "utf8" });
  const longer = `${renderTemplate(type.command, {})}\necho more`;
  const before = run("bash", job.task.environment.DEFAULT_COMMAND);
  expect(run(type.executor, longer)).toBe(isOpen ? `${before}more\n` : before);
  expect(wrapperMistake(longer) === undefined).toBe(isOpen);
});
