import { describe, expect, it } from "vitest";

import { Run } from "../../../src/cli/commands/run.ts";
import { Submit } from "../../../src/cli/commands/submit.ts";
import { readUserFields } from "../../../src/cli/flags/user-fields.ts";
import { parseSubmission } from "../../../src/contract/rest/submission.ts";
import { nextAttempt, storableAttempt } from "../../../src/web/pages/submit/attempt.ts";
import { blanketCommand } from "../../../src/web/pages/submit/commands.ts";
import {
  draftOf,
  emptyDraft,
  groupToCopy,
  missedVariables,
} from "../../../src/web/pages/submit/draft.ts";
import { bodyOf, problemsOf, submissionOf } from "../../../src/web/pages/submit/submission.ts";
import { formType } from "../../../src/web/task-form/form-type.ts";
import { optionNames, options as optionTable } from "../../../src/web/task-form/options.ts";
import { noneText } from "../../../src/web/task-form/texts.ts";
import { shownTask } from "../../support/shown.ts";

const type = formType({
  name: "load",
  tags: ["unix"],
  timeout: "5m",
  resources: { memory: "0.5 GB" },
  environment: {
    required: [{ name: "DB" }],
    default: [
      { name: "API_KEY", value: "***" },
      { name: "MODE", value: "fast" },
    ],
    optional: [{ name: "LIMIT", type: "integer" }],
  },
});

const copyOf = (task) =>
  draftOf({ ...shownTask(), tags: ["unix"], timeout: 300, defaultEnv: {}, ...task }, type, []);

describe("a copy of a task", () => {
  it("has only what the type does not supply", () => {
    const draft = copyOf({
      tags: ["gpu", "unix"],
      priority: 5,
      labels: { a: "b=c" },
      defaultEnv: { DB: "x", MODE: "", API_KEY: "***", OTHER: "1\n2" },
    });
    expect(bodyOf(submissionOf(draft, type))).toEqual({
      type: "load",
      environment: { DB: "x", MODE: "", OTHER: "1\n2" },
      tags: ["gpu"],
      priority: 5,
      labels: { a: "b=c" },
    });
  });

  it.each([
    [{ memory: 5e8, cpus: 1.5 }, { cpus: "1.5" }],
    [
      { memory: 2 ** 31, gpus: 1, license: 2 },
      { memory: "2GiB", gpus: "1", license: "2" },
    ],
    [{ gpus: 0.25 }, { gpus: "0.25" }],
    [{ memory: 123_456_789 }, { memory: "123456789" }],
  ])("keeps the resources %j exactly", (resources, sent) => {
    const body = bodyOf(submissionOf(copyOf({ resources }), type));
    expect(body).toEqual({ type: "load", resources: sent });
  });

  it("keeps the timeout exactly, and leaves out the times", () => {
    const at = "2099-01-02T03:04:05.000Z";
    const draft = copyOf({ timeout: 3_630, notBefore: at, expires: at });
    expect(bodyOf(submissionOf(draft, type))).toEqual({ type: "load", timeout: "3630s" });
  });

  it("leaves out Blanket's own variables, and names those that the command uses", () => {
    const defaultEnv = { DB: "x", BLANKET_GROUP: "a", BLANKET_ITEM: "b", BLANKET_INDEX: "2" };
    expect(
      submissionOf(copyOf({ type: "load", defaultEnv, parent: "a" }), type).environment,
    ).toEqual({
      DB: "x",
    });
    expect(missedVariables({ defaultEnv, parent: "a" }, { command: "load $BLANKET_ITEM" })).toEqual(
      ["BLANKET_ITEM=b"],
    );
  });

  it("has one command, also if an earlier release has put another in a comment", () => {
    const shell = formType({
      name: "bash_task",
      environment: { default: [{ name: "DEFAULT_COMMAND" }] },
    });
    const defaultEnv = { DEFAULT_COMMAND: '# blanket run: echo {LR} 99\necho "$LR" 10', LR: "1" };
    const task = shownTask({ type: "bash_task", parent: "a", tags: [], defaultEnv });
    expect(bodyOf(submissionOf(draftOf(task, shell, []), shell))).toMatchObject({
      command: 'echo "$LR" 10',
      environment: { LR: "1" },
    });
  });

  it("asks for a new item if the command uses one that has a changed value", () => {
    const shell = formType({
      name: "bash_task",
      environment: { default: [{ name: "DEFAULT_COMMAND" }] },
    });
    function problems(DEFAULT_COMMAND: string, changes: object) {
      const defaultEnv = { DEFAULT_COMMAND, LR: "0.1", BLANKET_ITEM: "LR=0.1" };
      const draft = draftOf(shownTask({ parent: "a", tags: [], defaultEnv }), shell, []);
      const extras = draft.extras.map(({ name, value }) => ({
        name,
        value: changes[name] ?? value,
      }));
      return Object.keys(submissionOf({ ...draft, extras }, shell).problems);
    }
    const usesItem = 'train --out runs/"$BLANKET_ITEM"';
    expect(problems(usesItem, {})).toEqual([]);
    expect(problems(usesItem, { LR: "0.5" })).toEqual(["$BLANKET_ITEM"]);
    expect(problems(usesItem, { LR: "0.5", BLANKET_ITEM: "LR=0.5" })).toEqual([]);
    expect(problems('train "$LR"', { LR: "0.5" })).toEqual([]);
  });

  it("starts from the group of a pack, a batch or a gang's member", () => {
    const member = shownTask({ parent: "a" });
    expect(groupToCopy(member)).toBeNull();
    expect(groupToCopy({ ...member, pack: { size: 2 } })).toBe("a");
    expect(groupToCopy({ ...member, files: [{ path: "blanket.batch" }] })).toBe("a");
    expect(groupToCopy({ ...member, defaultEnv: { BLANKET_GANG_TRY: "1" } })).toBe("a");
  });

  it("leaves out the files that came from the original's dependencies", () => {
    const uploads = ["run.sh", "inputs/up", "blanket.inputs/up.tsv"].map((path) => ({ path }));
    const task = shownTask({ after: [{ id: "up", on: "success" }] });
    expect(draftOf(task, type, uploads).uploads).toEqual([{ path: "run.sh" }]);
    expect(draftOf(shownTask(), type, uploads).uploads).toEqual(uploads);
  });

  it("asks for the items of an array", () => {
    const draft = copyOf({ group: { kind: "array", maxParallel: 2 } });
    expect(submissionOf(draft, type).problems).toEqual({ range: expect.stringContaining("items") });
    const options = { ...draft.options, matrix: "A=1,2" };
    expect(submissionOf({ ...draft, options }, type).problems).toEqual({});
  });

  it("keeps the size of a gang", () => {
    const draft = copyOf({ group: { kind: "array", total: 3, maxFailures: 1, gang: {} } });
    const submission = submissionOf(draft, type);
    expect([bodyOf(submission), submission.problems]).toEqual([{ type: "load", gang: 3 }, {}]);
  });

  it("never sends a masked value", () => {
    const draft = copyOf({ defaultEnv: { DB: "postgres://me:***@db/", MY_TOKEN: "***" } });
    const { environment, problems } = submissionOf(draft, type);
    expect([environment, Object.keys(problems)]).toEqual([{}, ["$DB", "$MY_TOKEN"]]);
    const fixed = { ...draft, values: new Map([["DB", "postgres://me:pw@db/"]]), extras: [] };
    expect(submissionOf(fixed, type).problems).toEqual({});
  });
});

it.each([
  ["priority", "high"],
  ["retries", "-1"],
  ["timeout", "soon"],
  ["name", "last"],
  ["labels", "team"],
  ["labels", "a b=c"],
  ["tags", ","],
  ["after", "a, a"],
  ["range", "9-x"],
  ["matrix", "A=1\nA=2"],
  ["matrix", "1A=1"],
  ["maxParallel", "2"],
  ["cpus", "-1"],
  ["memory", "2G"],
  ["gpus", "0"],
  ["gpus", "1.5"],
  ["named", "license=many"],
  ["named", "memory=1GB"],
  ["cwd", "relative"],
  ["to", "https://example.com"],
])("shows the problem of %s = %j at that field", (name, text) => {
  const submission = submissionOf({ ...emptyDraft, options: { [name]: text } }, type);
  let { problems } = submission;
  try {
    parseSubmission(bodyOf(submission));
  } catch (error) {
    problems = problemsOf(error, submission);
  }
  expect(Object.keys(problems)).toEqual([name]);
});

it("makes a form even from an invalid type", () => {
  const broken = formType({
    name: "x",
    tags: 5,
    environment: { default: [null, "A=1"], required: 1 },
  });
  expect(broken).toMatchObject({ variables: [], tags: [] });
});

it("keeps a copy without the outputs and data sets of its type", () => {
  const full = formType({ name: "x", outputs: ["out"], checkpoint_paths: ["c"], data: ["cats"] });
  const copy = submissionOf(draftOf(shownTask({ data: ["dogs@1"] }), full, []), full);
  expect(bodyOf(copy)).toMatchObject({ outputs: [], checkpointPaths: [], data: ["", "dogs@1"] });
  expect(blanketCommand(copy, { url: "http://a/", needsToken: false })).toContain("--output ''");
});

it("refuses an expiry time that has passed", () => {
  const draft = { ...emptyDraft, options: { expires: "2027-01-02T03:04" } };
  const problemsAt = (time: string) => submissionOf(draft, type, Date.parse(time)).problems;
  expect(problemsAt("2027-01-02T03:03")).toEqual({});
  expect(Object.keys(problemsAt("2027-01-02T03:04"))).toEqual(["expires"]);
});

it("repeats a key only for the same submission, and stores no hidden value with it", () => {
  const submission = (secret: string, options = {}) =>
    submissionOf(
      {
        ...emptyDraft,
        extras: [{ name: "MY_TOKEN", value: "hunter2" }],
        secrets: [{ name: "WORD", value: secret }],
        options: { driverOptions: "token=hunter2", ...options },
      },
      type,
    );
  const first = nextAttempt(undefined, submission("hunter2"));
  const stored = storableAttempt(first);
  expect(JSON.stringify(stored)).not.toContain("hunter2");
  const later = [
    nextAttempt(first, submission("hunter2")),
    nextAttempt(stored, submission("hunter2")),
    nextAttempt(first, submission("other")),
    nextAttempt(stored, submission("hunter2", { notBefore: "2099-01-02T03:04" })),
    nextAttempt(undefined, submission("hunter2")),
  ];
  expect(later.map(({ key }) => key === first.key)).toEqual([true, true, false, false, false]);
});

it("shows only flags that the CLI has, also for an option that is switched off", () => {
  const shown = optionNames.flatMap((name) =>
    ["1", "a=b", noneText, ...(optionTable[name].choices ?? [])].flatMap((text) => {
      const submission = submissionOf({ ...emptyDraft, options: { [name]: text } }, type);
      const command = blanketCommand(submission, { url: "http://a/", needsToken: false });
      return command.match(/(?<= --)[\w-]+/g) ?? [];
    }),
  );
  expect(shown).toContain("no-tty");
  for (const { flags } of [Run, Submit])
    expect(shown.filter((name) => !Object.hasOwn(flags, name))).toEqual([]);
  expect(readUserFields({ "no-tty": true }, 0)).toEqual({ tty: false });
});
