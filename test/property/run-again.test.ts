/**
 * Goal: "Run again with changes" without a change submits the same task, or asks for what it lacks.
 * Method: random tasks go to a whole engine. The form's own code copies each from its view, gets
 * the answers to exactly what it asks for, and submits the copy.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import * as fc from "fast-check";
import { afterAll, beforeAll, expect, it } from "vitest";

import { userFieldViewNames } from "../../src/core/spec/user-fields.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import { submitShape } from "../../src/web/pages/submit/draft-shape.ts";
import { type Draft, draftOf } from "../../src/web/pages/submit/draft.ts";
import { requestBody, submissionOf } from "../../src/web/pages/submit/submission.ts";
import { formType } from "../../src/web/task-form/form-type.ts";
import { withChanges } from "../../src/web/ui/draft-changes.ts";
import { createEngineWorld, type EngineWorld } from "../support/engine-world.ts";
import { type Served, serveRest } from "../support/rest.ts";

const plainDefaults = { MODE: "fast", BLANK: "" };
const defaults = { ...plainDefaults, DB_PASSWORD: "default", DB: "pg://me:default@db/" };
const defaultsOf = (type: string) => (type === "full" ? defaults : plainDefaults);
const variables = (type: string) => `
[[environment.required]]\nname = "INPUT"
[[environment.optional]]\nname = "API_TOKEN"
[[environment.optional]]\nname = "NOTE"
${Object.entries(defaultsOf(type))
  .map(([name, value]) => `[[environment.default]]\nname = "${name}"\nvalue = "${value}"`)
  .join("\n")}`;

/** No worker has the tag `far`, so every task waits. */
const typeFiles = {
  bare: `command = "true"\ntags = ["far"]`,
  full: `command = "true"\ntags = ["far"]\npriority = 3\ntimeout = "5m"\nkill_grace = "20s"
on_lost = "rerun"\npreemptible = true\noutputs = ["out"]\ncheckpoint_paths = ["ckpt"]
gpu_memory = "20GB"\ngpu_model = ["h100"]\nlabels = { team = "data" }
resources = { cpus = 2, memory = "1GB" }\nretry = { attempts = 3 }
notify = { to = ["ops"], on = ["success"] }`,
  served: `command = "true"\ntags = ["far"]\ntty = true\nports = ["web", "api=8888"]\ncwd = "/srv"`,
  flow: `tags = ["far"]\ntimeout = "5m"\ncheckpoint_paths = ["ckpt"]\n[steps.only]\ncommand = "true"`,
};

let world: EngineWorld;
let served: Served;
let earlier: string;

beforeAll(async () => {
  const channel = { kind: "webhook", url: "http://127.0.0.1/", format: "json" } as const;
  world = await createEngineWorld({ channels: { ops: channel, dev: channel } });
  for (const [name, text] of Object.entries(typeFiles))
    writeFileSync(join(world.types, `${name}.toml`), text + variables(name));
  served = await serveRest({ ...world, control: world.engine.control });
  earlier = (await world.submit({ type: "bare", environment: { INPUT: "" } })).id;
});

afterAll(async () => {
  await served.stop();
  await world.dispose();
});

const oneOf = fc.constantFrom;
const text = oneOf("a", "", " a ", "a, b=c", "é\n2\r\n", "0", "***", "pg://me:own@db/");
const line = oneOf("a", " a b ", "a,b=c", "0");
const globs = fc.subarray(["out", "*.png", " a b", "c,d"]);

/** Each field is there in about one of three tasks. */
function sparse(fields: Record<string, fc.Arbitrary<unknown>>) {
  const rare = Object.entries(fields).map(([name, field]) => [
    name,
    fc.oneof({ arbitrary: fc.constant(undefined), weight: 2 }, { arbitrary: field, weight: 1 }),
  ]);
  return fc.record(Object.fromEntries(rare)).map((given) => JSON.parse(JSON.stringify(given)));
}

const options = sparse({
  name: line,
  tags: fc.subarray(["far", "gpu", "a"]),
  labels: sparse({ team: line, empty: fc.constant("") }),
  priority: oneOf(0, 3, -7),
  timeout: oneOf(0, 300, 3_630, 0.5),
  killGrace: oneOf(0, 10, 20, 61),
  retries: oneOf(0, 2, 5),
  onLost: oneOf("hold", "rerun", "skip"),
  preemptible: fc.boolean(),
  outputs: globs,
  notify: oneOf(
    { to: [] },
    { to: ["ops"] },
    { to: ["ops", "dev"], on: ["success"], overdue: 90, afterFailures: 2 },
    { to: ["ops"], on: ["overdue"], overdue: "1h" },
  ),
  resources: sparse({
    cpus: oneOf(0.25, 2),
    memory: oneOf(1e9, 2 ** 31, 123_456_789),
    gpus: oneOf(0.25, 1, 2),
    pids: oneOf(99),
    license: oneOf(2),
  }),
  oomPolicy: oneOf("kill", "continue"),
  gpuMemory: oneOf(0, "20GB", "24GiB"),
  gpuModel: fc.subarray(["h100", "rtx 4090"]),
});

/** These exclude each other. */
const place = fc.oneof(
  sparse({ checkpointPaths: globs }),
  sparse({
    cwd: oneOf("/srv", "/a b "),
    tty: fc.boolean(),
    ports: fc.subarray(["web", "db=5432"]),
  }),
  fc.record({ image: oneOf("debian") }),
  fc.record({
    driver: oneOf("laboratory"),
    driverOptions: fc.oneof(sparse({ queue: line }), fc.constant({ queue: "a", token: "own" })),
  }),
);

/** What a user would type for the items, and the same as the request has it. */
const itemKinds = [
  [{ range: "1-3" }, { range: "1-3" }],
  [{ matrix: "LR=1,2" }, { matrix: { LR: ["1", "2"] } }],
] as const;

const group = fc.oneof(
  fc.constant({}),
  fc.record({ gang: oneOf(2, 3) }),
  fc
    .tuple(
      oneOf(...itemKinds),
      sparse({ maxParallel: oneOf(1), maxFailures: oneOf(2), pack: oneOf(2, "auto") }),
    )
    .map(([[items, given], limits]) => ({ items, array: { ...given, ...limits } })),
);

const names = [...Object.keys(defaults), "API_TOKEN", "NOTE", "OTHER", "MY_KEY", "BLANKET_ITEM"];
const anyTask = fc.record({
  type: oneOf(...Object.keys(typeFiles)),
  input: text,
  environment: sparse(Object.fromEntries(names.map((name) => [name, text]))),
  secrets: sparse({ WORD: oneOf("carrot") }),
  options,
  place,
  group,
  dependency: oneOf(undefined, undefined, "after", "afterAny", "afterFailure"),
  paths: fc.subarray(["data", "in/a b.txt", 'a"b', "a%22b", "run.sh"]),
});

async function post(body: object): Promise<TaskView & { readonly code?: string }> {
  const content = body instanceof Blob ? body : JSON.stringify(body);
  return (await fetch(`${served.url}/task/`, { method: "POST", body: content })).json();
}

/** The uploads are sent as the form sends them. */
async function withFiles(body: object, paths: readonly string[]): Promise<object> {
  const uploads = paths.map((path) => ({
    path,
    sizeBytes: 1,
    content: new Blob([path]),
    executable: path.endsWith(".sh"),
  }));
  const multipart = requestBody({ type: "", environment: {}, options: [], uploads, problems: {} });
  if (!(multipart instanceof Blob)) return body;
  const filled = (await multipart.text()).replace('{"type":""}', () => JSON.stringify(body));
  return new Blob([filled], { type: multipart.type });
}

/** Enters what the form asks for, and nothing else. */
function answered(draft: Draft, asked: readonly string[], original, items): Draft {
  const declared = [...draft.hidden].filter((name) =>
    draft.extras.every((row) => row.name !== name),
  );
  const known = { ...defaults, ...original.environment, ...original.secrets };
  const answer = (name: string, value: string) =>
    asked.includes(`$${name}`) ? known[name] : value;
  const rows = (all) => all.map(({ name, value }) => ({ name, value: answer(name, value) }));
  const driverOptions = Object.entries(original.driverOptions ?? {}).map((pair) => pair.join("="));
  return {
    ...draft,
    values: new Map(
      [...draft.values.keys(), ...declared].map((name) => [
        name,
        answer(name, draft.values.get(name) ?? ""),
      ]),
    ),
    extras: rows(draft.extras),
    secrets: rows(draft.secrets),
    options: {
      ...draft.options,
      ...(asked.includes("range") && items),
      ...(asked.includes("driverOptions") && { driverOptions: driverOptions.join("\n") }),
    },
  };
}

function comparable(task: TaskView) {
  const { type, tags, defaultEnv, files, secretNames, after, group: members } = task;
  const { kind, total, maxParallel, maxFailures, pack, gang } = members ?? {};
  return {
    ...Object.fromEntries(userFieldViewNames.map((name) => [name, task[name]])),
    type,
    tags,
    defaultEnv,
    files,
    secretNames,
    after,
    group: { kind, total, maxParallel, maxFailures, pack, gang },
  };
}

it("submits the same script for a command, with or without placeholders", async () => {
  writeFileSync(join(world.types, "bash_task.toml"), readFileSync("task-types/bash_task.toml"));
  const type = formType((await served.ask("GET", "/task_type/bash_task")).json());
  const word = oneOf(
    "{}",
    "{LR}",
    "{1}",
    "'a {}'",
    "{#}.png",
    "\\{}",
    "${LR}",
    "a:***@b",
    "\n# {x}",
  );
  const command = fc.array(word, { maxLength: 3 }).map((words) => ["echo", ...words].join(" "));
  const property = fc.asyncProperty(command, group, async (typed, { items, ...members }) => {
    const original = await post({ type: "bash_task", command: typed, tags: ["far"], ...members });
    fc.pre(original.code === undefined);
    const draft = draftOf(original, type, []);
    expect(draft.values.get("DEFAULT_COMMAND")).toBe(typed);
    const asked = Object.keys(submissionOf(draft, type).problems);
    const copy = await post(requestBody(submissionOf(answered(draft, asked, {}, items), type)));
    expect(comparable(copy)).toEqual(comparable(original));
  });
  await fc.assert(property, { numRuns: Number(process.env["BLANKET_RUNS"] ?? 50) });
});

it("submits the same task, once it has what it asks for", async () => {
  const counts = { unasked: 0, asked: 0 };
  const property = fc.asyncProperty(anyTask, async (given) => {
    const { items, ...members } = given.group;
    const body = {
      type: given.type,
      environment: { INPUT: given.input, ...given.environment },
      secrets: given.secrets,
      ...given.options,
      ...given.place,
      ...members,
      ...(given.dependency && { [given.dependency]: [earlier] }),
    };
    const original = await post(await withFiles(body, given.paths));
    // Some combinations are no valid task.
    fc.pre(original.code === undefined);
    expect(original.files.map(({ path }) => path)).toEqual(given.paths);

    const type = formType((await served.ask("GET", `/task_type/${given.type}`)).json());
    const current = draftOf(original, type, original.files);
    const draft = withChanges({ shape: submitShape, current }, {});
    const asked = Object.keys(submissionOf(draft, type).problems);
    const submission = submissionOf(answered(draft, asked, body, items), type);
    // A hidden value that is empty, or is itself a mask, cannot be entered.
    const isUntypable = (field: string) => ["", "***"].includes(body.environment[field.slice(1)]);
    const left = Object.keys(submission.problems);
    expect(left.filter((field) => !isUntypable(field))).toEqual([]);
    if (left.length > 0) return;
    counts[asked.length > 0 ? "asked" : "unasked"] += 1;

    const copy = await post(requestBody(submission));
    expect(copy).not.toHaveProperty("code");
    expect(comparable(copy)).toEqual(comparable(original));
    // The views mask these.
    expect({ ...defaultsOf(given.type), ...submission.environment }).toEqual({
      ...defaultsOf(given.type),
      ...body.environment,
    });
    expect(submission.secrets ?? {}).toEqual(body.secrets);
  });
  await fc.assert(property, { numRuns: Number(process.env["BLANKET_RUNS"] ?? 150) });
  expect(Math.min(counts.asked, counts.unasked), "each outcome must occur").toBeGreaterThan(0);
});
