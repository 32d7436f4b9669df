/** Goal: each form offers the options that the node accepts, and sends only real changes. */
import { describe, expect, it } from "vitest";

import { parseEdit } from "../../../src/contract/rest/edit.ts";
import { mergePatch, parseSchedule } from "../../../src/contract/rest/schedule.ts";
import { EditBody } from "../../../src/contract/routes/edit.ts";
import { SubmitBody } from "../../../src/contract/routes/submit.ts";
import { toDefinitionView } from "../../../src/core/schedule/view.ts";
import { maskSecrets } from "../../../src/core/task-type/mask.ts";
import { bodyOf, emptyForm, formOf, patchOf } from "../../../src/web/pages/schedules/form.ts";
import { changesOf, draftOf, editableOptions } from "../../../src/web/pages/task/edit.ts";
import { optionChanges } from "../../../src/web/task-form/changes.ts";
import {
  editOptions,
  optionNames,
  options,
  scheduleOptions,
  sections,
} from "../../../src/web/task-form/options.ts";
import { optionProblems, textsOf } from "../../../src/web/task-form/texts.ts";
import { shownTask } from "../../support/shown.ts";

/** A valid text for each option, as the forms show it. */
const samples = {
  name: "nightly",
  tags: "gpu, linux",
  priority: "-5",
  timeout: "3630s",
  killGrace: "2m",
  checkpointPaths: "ckpt/\n*.pt",
  data: "cats@3\nbert:model",
  retries: "2",
  notBefore: "2099-01-02T03:04:05",
  expires: "2099-02-03T04:05:06",
  labels: "a=b=c\nd=",
  cpus: "1.5",
  memory: "2GiB",
  gpus: "1",
  pids: "99",
  named: "license=2",
  pool: "db",
  image: "debian",
  driver: "container",
  driverOptions: "network=none\ntoken=hunter2",
  after: "a",
  afterAny: "b",
  afterFailure: "c",
  range: "1-3",
  each: "items.csv",
  matrix: "A=1,2",
  maxParallel: "2",
  maxFailures: "1",
  pack: "auto",
  batch: "50",
  everyNode: "on",
  gang: "2",
  cwd: "/srv",
  stdin: "in.csv",
  onLost: "rerun",
  oomPolicy: "continue",
  gpuMemory: "20GB",
  gpuModel: "h100, RTX 4090",
  preemptible: "yes",
  outputs: "*.png\nout",
  to: "ops, mail",
  on: "failure, overdue",
  overdue: "3630s",
};

const pick = (names) => Object.fromEntries(names.map((name) => [name, samples[name]]));
const fieldsOf = (names) => new Set(names.map((name) => options[name].inside ?? name));
const without = ({ properties }, ...others) =>
  new Set(Object.keys(properties).filter((name) => !others.includes(name)));

function errorOf(run) {
  try {
    run();
  } catch (error) {
    return error;
  }
}

it("has each option of a submission and of an edit, in one section", () => {
  // The web UI has no terminal, so it cannot be the client that such a task waits for.
  const attached = ["interactive", "here"];
  expect(fieldsOf(optionNames)).toEqual(
    without(
      SubmitBody,
      "type",
      "environment",
      "uploads",
      "key",
      "sealedEnvironment",
      "secrets",
      "command",
      "jobScript",
      ...attached,
    ),
  );
  expect(fieldsOf(editOptions)).toEqual(
    without(EditBody, "environment", "secrets", "uploads", "files", ...attached),
  );
  expect(sections.flatMap(({ names }) => names).toSorted()).toEqual(optionNames.toSorted());
});

describe("a schedule", () => {
  const blank = { ...emptyForm("UTC"), command: "true" };
  function saved(body) {
    const { definition, task } = parseSchedule(body);
    return toDefinitionView({ ...definition, task: { ...task, files: [] } });
  }
  const stored = saved(bodyOf({ ...blank, options: pick(scheduleOptions) }));
  const form = formOf("sync", {
    ...stored,
    task: { ...stored.task, driverOptions: maskSecrets(stored.task.driverOptions) },
  });
  const edited = (texts) =>
    saved(mergePatch(stored, patchOf(form, { ...form, options: { ...form.options, ...texts } })))
      .task;

  it("shows every option as it was entered", () => {
    expect(formOf("sync", stored).options).toEqual(pick(scheduleOptions));
  });

  it.each(optionNames.filter((name) => !scheduleOptions.includes(name)))(
    "cannot have %s",
    (name) => {
      expect(errorOf(() => saved(bodyOf({ ...blank, options: pick([name]) })))?.code).toBe(
        "FIELD_INVALID",
      );
    },
  );

  // The event `overdue` needs a time, so the node refuses to clear that alone.
  it.each(scheduleOptions.filter((name) => name !== "overdue"))(
    "loses only %s if that is cleared",
    (name) => {
      const on = "failure, recovery, lost, missed, overdue";
      const left = pick(scheduleOptions.filter((other) => other !== name));
      expect(textsOf(edited({ [name]: "" }))).toEqual(name === "on" ? { ...left, on } : left);
    },
  );

  it("keeps a masked driver option beside a changed one, and never stores the mask", () => {
    expect(edited({ driverOptions: "token=***" }).driverOptions).toEqual({ token: "hunter2" });
    for (const driverOptions of ["token=***2", "other_token=***"])
      expect(errorOf(() => edited({ driverOptions }))?.details).toEqual({ field: "driverOptions" });
  });

  it("returns to its type's rule if all notify fields are cleared", () => {
    expect(edited({ to: "", on: "", overdue: "" })).not.toHaveProperty("notify");
  });
});

describe("an edit", () => {
  const notify = { to: ["ops"], on: ["failure", "overdue"], overdue: 3_630.5 };
  const task = shownTask({ notify, labels: { a: " padded ", b: "c" }, resources: { cpus: 1 } });
  const before = draftOf(task);
  const changes = (texts, current = task) =>
    changesOf(before, { ...before, options: { ...before.options, ...texts } }, current);

  it.each(editOptions)("of %s sends only that field", (name) => {
    const body = changes(pick([name]));
    const isSame = before.options[name] === samples[name];
    expect(new Set(Object.keys(body))).toEqual(fieldsOf(isSame ? [] : [name]));
    expect(errorOf(() => parseEdit(body))).toBeUndefined();
  });

  it.each(editOptions)("clears %s unless the node refuses that", (name) => {
    const body = optionChanges(pick([name]), {});
    expect(errorOf(() => parseEdit(body)) !== undefined).toBe(options[name].isAlwaysSet === true);
  });

  it("drops the data sets that the form no longer has", () => {
    expect(changes({ data: "dogs" })).toEqual({ data: ["", "dogs"] });
  });

  it("sends only the changed entries of a map", () => {
    expect(changes({ labels: "a= padded \nd=***", cpus: "", named: "license=1" })).toEqual({
      labels: { b: null, d: "***" },
      resources: { cpus: null, license: "1" },
    });
  });

  it("repeats the rest of the notify rule, as the task has it now", () => {
    expect(changes({ to: "mail" })).toEqual({ notify: { ...notify, to: ["mail"] } });
    expect(changes({ on: "lost", overdue: "" })).toEqual({ notify: { to: ["ops"], on: ["lost"] } });
    const current = { ...task, notify: { to: ["ops"], on: ["success"] } };
    expect(changes({ to: "mail" }, current)).toEqual({ notify: { to: ["mail"], on: ["success"] } });
  });

  it("offers less for a group, and to a restricted token", () => {
    const group = { ...task, group: { kind: "array" } };
    const common = ["name", "notBefore", "expires", "labels"];
    expect(editableOptions(group, false)).toEqual([
      ...common,
      "to",
      "on",
      "overdue",
      "afterFailures",
    ]);
    expect(editableOptions(group, true)).toEqual(common);
  });

  it.each([
    ["priority", ""],
    ["timeout", "soon"],
    ["memory", "2G"],
    ["named", "memory=1GB"],
    ["overdue", "0"],
    ["to", "https://example.com"],
  ])("shows the problem of %s = %j at that field", (name, text) => {
    const error = errorOf(() => parseEdit(changes({ [name]: text })));
    const problems = optionProblems(error, { ...before.options, [name]: text }, editOptions);
    expect(Object.keys(problems)).toEqual([name]);
  });
});
