import { describe, expect, it } from "vitest";

import { scheduleShape } from "../../../src/web/pages/schedules/draft-shape.ts";
import { formOf, patchOf } from "../../../src/web/pages/schedules/form.ts";
import { submitShape } from "../../../src/web/pages/submit/draft-shape.ts";
import { draftOf } from "../../../src/web/pages/submit/draft.ts";
import { submissionOf } from "../../../src/web/pages/submit/submission.ts";
import { withoutHiddenValues } from "../../../src/web/pages/types/hidden-values.ts";
import { formType } from "../../../src/web/task-form/form-type.ts";
import {
  changesAfter,
  conflictingFields,
  lostFields,
  rebased,
  storableChanges,
  withChanges,
} from "../../../src/web/ui/draft-changes.ts";
import { shownTask } from "../../support/shown.ts";

const typed = (base, fields, changes = {}) =>
  changesAfter(base, changes, { ...withChanges(base, changes), ...fields });
const reloaded = (base, changes) => JSON.parse(JSON.stringify(storableChanges(base, changes)));

describe("the draft of a schedule", () => {
  function stored(revision: number, { environment = {}, task = {}, ...fields } = {}) {
    const variables = { DEFAULT_COMMAND: "sync", LEVEL: "1", API_TOKEN: "***", ...environment };
    const current = formOf("sync", {
      when: "@daily",
      timezone: "UTC",
      overlap: "skip",
      catchUp: "latest",
      catchUpWindow: 3_600,
      jitter: 0,
      startAt: null,
      endAt: null,
      nodes: null,
      keepRuns: 100,
      source: null,
      task: { type: "bash_task", tags: [], environment: variables, ...task },
      ...fields,
    });
    return { shape: scheduleShape, current, revision };
  }
  const first = stored(1);
  const withVariable = (name: string, value: string) => ({
    variables: first.current.variables.map((row) => (row.name === name ? { ...row, value } : row)),
  });

  it("shows the current values of untouched fields, and saves only its own", () => {
    const changes = reloaded(first, typed(first, { title: "Mine", ...withVariable("LEVEL", "2") }));
    const environment = { DEFAULT_COMMAND: "theirs", NEW: "x" };
    const later = stored(2, { when: "@hourly", environment, task: { retries: 3 } });
    const form = withChanges(later, changes);
    expect(form).toMatchObject({ when: "@hourly", command: "theirs", options: { retries: "3" } });
    expect(conflictingFields(later, changes)).toEqual([]);
    expect(patchOf(later.current, form)).toEqual({
      title: "Mine",
      task: { environment: { LEVEL: "2" } },
    });
  });

  it("is empty again when a change is undone", () => {
    expect(typed(first, { command: "sync" }, typed(first, { command: "syn" }))).toEqual({});
  });

  it.each([
    [{ command: "mine" }, { environment: { DEFAULT_COMMAND: "theirs" } }],
    [{ command: "mine" }, { task: { type: "backup", environment: {} } }],
    [withVariable("LEVEL", "2"), { environment: { LEVEL: "3" } }],
    [{ variables: first.current.variables.slice(1) }, { environment: { LEVEL: "3" } }],
    [{ audience: "nobody" }, { task: { notify: { to: ["ops"], on: ["failure"] } } }],
    // The mask does not show whether the other edit has replaced the token.
    [withVariable("API_TOKEN", "mine"), {}],
  ])("with %j conflicts with the edit %j, until it is kept", (mine, theirs) => {
    const later = stored(2, theirs);
    const changes = typed(later, { title: "Typed since" }, typed(first, mine));
    expect(conflictingFields(first, typed(first, mine))).toEqual([]);
    expect(conflictingFields(later, changes)).toHaveLength(1);
    expect(conflictingFields(later, rebased(later, changes))).toEqual([]);
  });

  it("does not conflict with the same edit", () => {
    expect(conflictingFields(stored(2, { title: "A" }), typed(first, { title: "A" }))).toEqual([]);
  });

  it("stores no hidden value, and asks for each until it is entered", () => {
    const options = { driverOptions: "queue=a\ntoken=hunter2" };
    const changes = reloaded(
      first,
      typed(first, { ...withVariable("API_TOKEN", "hunter2"), options }),
    );
    expect(JSON.stringify(changes)).not.toContain("hunter2");
    expect(lostFields(reloaded(first, typed(first, { title: "A" }, changes)))).toHaveLength(2);
    expect(lostFields(typed(first, withVariable("API_TOKEN", "x"), changes))).toHaveLength(1);
  });
});

describe("the draft of a copy of a task", () => {
  const type = formType({
    name: "load",
    environment: {
      default: [{ name: "DB_PASSWORD", value: "***" }],
      optional: [{ name: "API_TOKEN" }, { name: "DB" }],
    },
  });
  const copied = { path: "run.sh", sha256: "a".repeat(64), sizeBytes: 1 };
  const task = shownTask({ defaultEnv: { API_TOKEN: "***", DB_PASSWORD: "***" } });
  const base = { shape: submitShape, current: draftOf(task, type, [copied]) };
  const asked = (changes) => Object.keys(submissionOf(withChanges(base, changes), type).problems);

  it("asks again for a file that replaced one of the original", () => {
    const uploads = [{ path: "run.sh", sizeBytes: 3, content: new Blob(["new"]) }];
    const changes = reloaded(base, typed(base, { uploads }));
    expect([withChanges(base, changes).uploads, lostFields(changes)]).toEqual([
      [],
      ["file run.sh"],
    ]);
    expect(lostFields(typed(base, { uploads }, changes))).toEqual([]);
  });

  it("keeps the removal of a file", () => {
    const changes = reloaded(base, typed(base, { uploads: [] }));
    expect([withChanges(base, changes).uploads, lostFields(changes)]).toEqual([[], []]);
  });

  it("asks for hidden values that are optional or have a default, until they are dropped", () => {
    expect(asked({})).toEqual(["$DB_PASSWORD", "$API_TOKEN"]);
    const dropped = typed(base, { hidden: new Set(["API_TOKEN"]) });
    expect(asked(reloaded(base, dropped))).toEqual(["$API_TOKEN"]);
  });

  it("stores no hidden value, and never submits the mask in its place", () => {
    const changes = typed(base, {
      values: new Map([
        ["API_TOKEN", "hunter2"],
        ["DB_PASSWORD", "hunter2"],
        ["DB", "pg://me:hunter2@db/"],
      ]),
      extras: [{ name: "MY_KEY", value: "hunter2" }],
      secrets: [{ name: "WORD", value: "hunter2" }],
    });
    expect(asked(changes)).toEqual([]);
    expect(JSON.stringify(reloaded(base, changes))).not.toContain("hunter2");
    expect(asked(reloaded(base, changes))).toHaveLength(5);
  });
});

it.each([
  '[[environment.default]]\nname = "API_KEY"\nvalue = "hunter2"\n[[environment.default]]\nname = "A"\nvalue = "plain"',
  "[[environment.default]]\nvalue = '''\nhunter2'''\nname = 'DB_PASSWORD'",
  'default = [{ name = "A", value = "plain" }, { name = "TOKEN", value = "hunter2" }]',
  '[steps.a]\nenvironment = { DB = "pg://me:hunter2@db/", "MY_TOKEN" = "hunter2", A = "plain" }',
  "command = '''\n[ -f a ]\nTOKEN=\"plain\"\n'''\npassword = \"hunter2\"",
])("the draft of a type stores no hidden value of %j", (text) => {
  const stored = withoutHiddenValues(text);
  expect([stored.includes("hunter2"), stored.includes("plain")]).toEqual([
    false,
    text.includes("plain"),
  ]);
});
