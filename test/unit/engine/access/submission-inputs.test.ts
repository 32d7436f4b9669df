/** Every input of a submission, from a restricted token, against every shape of task. */
import { describe, expect, it } from "vitest";

import { tarOf } from "../../../../src/archive/pack.ts";
import { restrictedFields } from "../../../../src/core/rights/restriction.ts";
import type { UserFields } from "../../../../src/core/spec/user-fields.ts";
import { putData } from "../../../support/data-sets.ts";
import { after, range, startGroupCluster } from "../../../support/group-cluster.ts";

const own = `allow_uploads = ["data", "inputs", "items.csv", ".blanket", "blanket.output"]
environment.optional = [{ name = "SCENE" }]\n`;
const types = {
  hidden: `command = "hidden"\noutputs = ["out"]\nresources.cpus = 1
environment.optional = [{ name = "TARGET" }, { name = "MODE" }]`,
  render: `command = "render"\n${own}`,
  flow: `${own}[steps.own]\ncommand = "own"\ntags = ["rabbit"]
environment.optional = [{ name = "MODE" }, { name = "OWN_TAG" }]
[steps.typed]\ntype = "hidden"\nneeds = ["own"]
environment.default = [{ name = "TARGET", value = "to {{.OWN_TAG}}" }]`,
  outer: `${own}[steps.inner]\ntype = "flow"`,
};
const shapes = {
  "a plain type": { type: "render" },
  "an array": { type: "render", ...range(2) },
  "a workflow": { type: "flow" },
  "a nested workflow": { type: "outer" },
};
const refused = "SCOPE_EXCEEDED";
const outcomeOf = (asked: Promise<unknown>) =>
  asked.then(
    () => "accepted",
    (error) => error.code ?? error,
  );

async function start(more: Record<string, string> = {}) {
  const cluster = await startGroupCluster(["rabbit"], {
    capacity: { amounts: { cpus: 8_000 }, gpus: [] },
  });
  for (const [name, toml] of Object.entries({ ...types, ...more })) await cluster.apply(name, toml);
  await cluster.at((control) => putData(control, "cats", { a: "" }));
  cluster.script["own"] = { result: "OWN_TAG=1\nTAG=1" };
  cluster.script["hidden"] = { files: { out: "private" } };
  const visible = ["render", "flow", "outer", ...Object.keys(more).filter((n) => n !== "inner")];
  const as = (act) => cluster.at<any>((control) => act(control.restrictedTo(visible)));
  const plain = { environment: {}, tags: [], files: [] };
  const send = (fields) => as((api) => api.submit({ ...plain, ...fields }, "studio"));
  const upload = async (path: string, text = "mine") => ({
    path,
    ...(await as((api) => api.upload(ReadableStream.from([Buffer.from(text)])))),
  });
  const retry = ({ id }, options = {}) =>
    as((api) => api.retry(id, "studio", false, undefined, options));
  /** Another caller's task, which does not start. */
  const waiting = (fields) => cluster.submit({ ...fields, notBefore: 2 ** 42 });
  async function cancelled(fields) {
    const task = await waiting(fields);
    await cluster.at((control) => control.cancel(task.id));
    return cluster.ended(task);
  }
  return { ...cluster, as, send, upload, retry, waiting, cancelled };
}
type World = Awaited<ReturnType<typeof start>>;

const fields: Record<keyof UserFields, unknown> = {
  name: "mine",
  labels: { team: "a" },
  priority: 1,
  notBefore: 2 ** 42,
  expires: 2 ** 43,
  timeoutMs: 1_000,
  onLost: "skip",
  retries: 1,
  cwd: "/tmp",
  stdin: "run.sh",
  tty: true,
  interactive: true,
  here: true,
  ports: ["web"],
  notify: { on: ["failure"], to: ["ops"] },
  outputs: ["*"],
  resources: { cpus: 2_000 },
  killGraceMs: 120_000,
  checkpointPaths: ["ckpt"],
  data: [{ name: "cats", path: "cats" }],
  oomPolicy: "continue",
  gpuMemory: 20e9,
  gpuModel: ["h100"],
  preemptible: true,
  pool: "db",
  driver: "podman",
  image: "mine",
  driverOptions: { volume: "/:/host" },
};
const free = [
  "name",
  "labels",
  "priority",
  "notBefore",
  "expires",
  "timeoutMs",
  "onLost",
  "retries",
  "oomPolicy",
  "preemptible",
];

it("has a sample of every user field", () => {
  expect(Object.keys(fields).toSorted()).toEqual(Object.keys(restrictedFields).toSorted());
});

/** An input, and the outcomes for a type or an array, and for a workflow if that differs. */
type Row = readonly [string, (world: World) => unknown, string, string?];

const variable = (name: string) => () => ({ environment: { [name]: "1" } });
const file = (path: string) => async (world: World) => ({ files: [await world.upload(path)] });
const matrix = (name: string) => () => ({
  array: { items: { kind: "matrix", axes: [{ name, values: ["1"] }] } },
});
const items = (kind: string, text: (world: World) => unknown) => async (world: World) => ({
  array: { items: { kind, path: "items.csv" } },
  files: [await world.upload("items.csv", String(await text(world)))],
});
const handedOut = (path: string, owner = (world: World) => world.upload("")) =>
  items("uploads", async (world) => `${(await owner(world)).sha256}  ${path}\n`);
const following = (other) => async (world: World) => after("always", await world.waiting(other));

/** These can also be edits. */
const options: readonly Row[] = [
  ...Object.entries(fields).map(([name, value]): Row => {
    return [name, () => ({ [name]: value }), free.includes(name) ? "accepted" : refused];
  }),
  ["a declared variable", variable("SCENE"), "accepted"],
  ["an undeclared variable", variable("BASH_ENV"), refused],
  ["a variable that a step passes on", variable("TARGET"), refused],
  ["one step's variable that another's type reads", variable("MODE"), refused],
  ["one step's variable that another passes on", variable("OWN_TAG"), refused],
  ["an allowed upload", file("data/a"), "accepted"],
  ["another upload", file("run.sh"), refused],
  ["an upload over the items", file(".blanket/items"), refused],
  ["an upload over the result", file("blanket.output"), refused],
  ["no limit on a resource", () => ({ resources: { cpus: 0 } }), "accepted", refused],
  [
    "an allowed upload as stdin",
    async (world) => ({ ...(await file("data/a")(world)), stdin: "data/a" }),
    "accepted",
    refused,
  ],
];

const links: readonly Row[] = [
  ["a list", () => ({ array: { items: { kind: "list", items: ["$(id)"] } } }), "accepted"],
  ["a matrix of a declared variable", matrix("SCENE"), "accepted"],
  ["a matrix of an undeclared variable", matrix("BASH_ENV"), refused],
  ["a matrix of a passed variable", matrix("TARGET"), refused],
  ["a table of a declared variable", items("file", () => "SCENE\n1\n"), "accepted"],
  ["a table of an undeclared variable", items("file", () => "SCENE,BASH_ENV\n1,2\n"), refused],
  ["a table of a passed variable", items("file", () => "TARGET,SCENE\n1,1\n"), refused],
  ["allowed files as items", handedOut("data/a"), "accepted"],
  ["other files as items", handedOut("run.sh"), refused],
  ["a dependency with outputs", following({ type: "render", outputs: ["out"] }), "accepted"],
  ["a dependency of another type", following({ type: "hidden" }), "TASK_UNKNOWN"],
  ["the outputs of a hidden step", following({ type: "flow" }), refused],
  ["the outputs of a hidden nested step", following({ type: "outer", ...range(2) }), refused],
];

describe.each(Object.entries(shapes))("in %s", (_shape, shape) => {
  const isWorkflow = shape.type !== "render";
  const expected = (rows: readonly Row[]) =>
    Object.fromEntries(rows.map(([name, , one, run = one]) => [name, isWorkflow ? run : one]));
  async function outcomes(rows: readonly Row[], act: (world: World, input) => Promise<unknown>) {
    const world = await start();
    const found = {};
    for (const [name, make] of rows) found[name] = await outcomeOf(act(world, await make(world)));
    return found;
  }
  const all = [...options, ...links];
  const unsafe = (rows: readonly Row[]) =>
    rows.filter(([name]) => expected(all)[name] !== "accepted");

  it("checks a submission", async () => {
    const found = await outcomes(all, (world, input) => world.send({ ...shape, ...input }));
    expect(found).toEqual(expected(all));
  });

  it("checks an edit", async () => {
    const found = await outcomes(unsafe(options), async (world, edit) => {
      const { id } = await world.waiting(shape);
      return world.as((api) => api.edit(id, edit));
    });
    expect(found).toEqual(expected(unsafe(options)));
  });

  it("checks the edits of a retry", async () => {
    const from = { flow: ["own"], outer: ["inner"] }[shape.type] ?? [];
    const found = await outcomes(options, async (world, edit) =>
      world.retry(await world.cancelled(shape), { edit, from }),
    );
    expect(found).toEqual(expected(options));
  });

  it("retries only what it could have submitted", async () => {
    // No caller can submit these in this cluster.
    const invalid = /^(stdin|notify|outputs|pool|driver|image)|over the items/;
    const notInGroups = isWorkflow || "array" in shape ? ["interactive", "here"] : [];
    const rows = all.filter(([name]) => !invalid.test(name) && !notInGroups.includes(name));
    const found = await outcomes(rows, async (world, input) =>
      world.retry(await world.cancelled({ ...shape, ...input })),
    );
    expect(found).toEqual(expected(rows));
  });

  it("inherits only declared results, also in a retry", async () => {
    const world = await start();
    world.script["bash"] = { result: "ENV=$(id)" };
    const bash = await world.job("bash", { type: "render", notBefore: 2 ** 42 });
    await world.send({ ...shape, ...after("success", bash) });
    await world.retry(await world.cancelled({ ...shape, ...after("success", bash) }), {
      edit: { notBefore: null },
    });
    await world.at((control) => control.edit(bash.id, { notBefore: null }));
    await world.pass(20_000);
    expect(await world.list({ states: ["SUCCESS"] })).toHaveLength(3);
    expect(world.runs.filter(({ environment }) => "BASH_ENV" in environment)).toEqual([]);
  });

  it("learns nothing from the key of another type's task", async () => {
    const world = await start();
    const other = await world.submit({ type: "hidden", key: "k" });
    const error = await world.send({ ...shape, key: "k" }).catch((caught) => caught);
    expect(error.code).toBe("KEY_REUSED");
    expect(error.message + JSON.stringify(error.details)).not.toContain(other.id.slice(0, 8));
    expect(await outcomeOf(world.as((api) => api.find("key:k")))).toBe("TASK_UNKNOWN");
    const dependent = world.send({ ...shape, after: [{ task: "key:k", on: "always" }] });
    expect(await outcomeOf(dependent)).toBe("TASK_UNKNOWN");
  });
});

it.each([
  ["blanket.output", refused],
  ["data/blanket.output", "accepted"],
])("looks for the result file in an uploaded directory with %s", async (name, outcome) => {
  const world = await start({ open: `command = "open"\nallow_uploads = true` });
  const tar = tarOf([
    {
      kind: "file",
      path: name,
      isExecutable: false,
      sizeBytes: 0,
      read: () => ReadableStream.from([]),
    },
  ]);
  const files = [{ path: ".", unpack: true, ...(await world.as((api) => api.upload(tar))) }];
  expect(await outcomeOf(world.send({ type: "open", files }))).toBe(outcome);
  const { id } = await world.waiting({ type: "open" });
  expect(await outcomeOf(world.as((api) => api.edit(id, { files })))).toBe(outcome);
});

it("keeps what cannot reach another type", async () => {
  const step = `[steps.a]\ncommand = "a"\nenvironment.optional = [{ name = "MODE" }]`;
  const world = await start({
    inline: `${own}resources.cpus = 1\n${step}`,
    shown: `[steps.a]\ntype = "inline"`,
  });
  const files = [await world.upload("data/a")];
  const input = { type: "inline", environment: { MODE: "1" }, files, stdin: "data/a" };
  expect(await outcomeOf(world.send(input))).toBe("accepted");
  expect(await outcomeOf(world.retry(await world.cancelled(input)))).toBe("accepted");
  const dependent = { type: "render", ...(await following({ type: "shown" })(world)) };
  expect(await outcomeOf(world.send(dependent))).toBe("accepted");
});

describe.each(["steps", "nest"])("in the steps of %s", (type) => {
  const startWith = (steps: string, inner = types.hidden) =>
    start({ inner, steps: own + steps, nest: `${own}[steps.all]\ntype = "steps"` });

  it.each([
    ["a sheet", `each = { file = "items.csv" }`],
    [
      "a table that a step passes on",
      `each = { step = "list", file = "items.csv" }\n[steps.list]\ncommand = "list"`,
    ],
  ])("sets only declared variables through %s", async (_name, each) => {
    const world = await startWith(`[steps.work]\ncommand = "work"\n${each}`);
    for (const [column, state] of Object.entries({ BASH_ENV: "ERROR", SCENE: "SUCCESS" })) {
      const files = [await world.upload("items.csv", `${column}\n1\n`)];
      expect((await world.ended((await world.send({ type, files })).task)).state).toBe(state);
    }
    expect(world.runsOf("work")).toHaveLength(1);
  });

  it("cannot replace the item that a step passes with `as`", async () => {
    const world = await startWith(`[steps.a]\ntype = "inner"\neach = ["fixed"]\nas = "SCENE"`);
    await world.ended((await world.send({ type, environment: { SCENE: "mine" } })).task);
    expect(world.runs.map(({ environment }) => environment["SCENE"])).toEqual(["fixed"]);
  });

  it("cannot change what a waiting step runs, or where", async () => {
    const world = await startWith(`[steps.a]\ncommand = "a"\ntags = ["far"]\noutputs = ["out"]`);
    await world.send({ type });
    await world.pass(5_000);
    const [{ id }] = await world.list({ members: true, step: "a" });
    const edit = (changes) => outcomeOf(world.as((api) => api.edit(id, changes)));
    const files = [await world.upload("data/a")];
    for (const changes of [{ tags: [] }, { outputs: null }, { files }, variable("SCENE")()]) {
      expect(await edit(changes)).toBe(refused);
    }
    expect(await edit({ priority: 2, files: [] })).toBe("accepted");
  });

  it("needs a new approval for other variables", async () => {
    const world = await startWith(`[steps.a]\ncommand = "a"\napprove = "Go?"`);
    const { task } = await world.send({ type });
    await world.pass(5_000);
    await world.at((control) => control.answer(task.id, { isApproved: true, by: "boss" }));
    await world.ended(task);
    await world.retry(task, { edit: variable("SCENE")() });
    await world.pass(20_000);
    expect(world.runs).toHaveLength(1);
  });
});
