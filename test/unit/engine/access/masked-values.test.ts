/** A masked value reaches its task, and no view. */
import { expect, it } from "vitest";

import { startGroupCluster } from "../../../support/group-cluster.ts";

const secret = "hunter2";
const environment = { DB_PASSWORD: secret };
const step = (keys: string) => `[steps.a]\ncommand = "a"\n${keys}`;
const matrix = { kind: "matrix", axes: [{ name: "DB_PASSWORD", values: [secret] }] };
const table = { kind: "file", path: "items.csv" };
const wired = `environment.default = [{ name = "DSN", value = "me/{{.DB_PASSWORD}}" }]`;

it.each<[string, string, object]>([
  ["a matrix", `command = "a"`, { array: { items: matrix } }],
  ["a table", `command = "a"`, { array: { items: table } }],
  [
    "a URL",
    `command = "a"`,
    { array: { items: { kind: "list", items: [`pg://me:${secret}@db`] } } },
  ],
  ["a cleanup", `command = "a"\ncleanup.command = "b"`, { array: { items: table } }],
  [
    "a pool",
    `command = "a"\n[concurrency]\nlimit = 1\nper = "BLANKET_ITEM"`,
    { array: { items: matrix } },
  ],
  ["a matrix of runs", step(`approve = "Use {{.BLANKET_ITEM}}?"`), { array: { items: matrix } }],
  ["a table of runs", step(""), { array: { items: table } }],
  ["a step's matrix", step(`matrix = { DB_PASSWORD = ["${secret}"] }`), {}],
  ["a sheet", step(`each = { file = "items.csv" }`), {}],
  ["`as`", step(`each = ["${secret}"]\nas = "DB_PASSWORD"`), {}],
  [
    "the words of a variable",
    step(`each = { variable = "API_KEYS" }\nas = "ONE"`),
    { environment: { API_KEYS: `${secret},other` } },
  ],
  ["a step's variable", step(`${wired}\napprove = "Use {{.DSN}}?"`), { environment }],
  [
    "a condition",
    step(`only_if = { DB_PASSWORD = "${secret}" }`),
    { environment: { DB_PASSWORD: "" } },
  ],
  ["a missing sheet", step(`each = { file = "{{.DB_PASSWORD}}.txt" }`), { environment }],
])("stays masked in %s", async (name, toml, fields) => {
  const cluster = await startGroupCluster(["rabbit"]);
  cluster.script["a"] = { runMs: 8_000, exits: [1] };
  const files = [await cluster.upload("items.csv", `DB_PASSWORD,N\n${secret},1\n`)];
  const { id } = await cluster.workflow(toml, { ...fields, files });
  for (let look = 0; look < 4; look += 1) {
    await cluster.pass(5_000);
    const views = await cluster.at(async (control) => {
      const tasks = await control.list(
        { members: true },
        { limit: 99, offset: 0, newestFirst: false },
      );
      const steps = await Promise.all(tasks.map((task) => control.steps(task.id)));
      await control.answer(id, { isApproved: true, by: "test" }).catch(() => undefined);
      return [tasks, steps, control.pools()];
    });
    expect(JSON.stringify(views)).not.toContain(secret);
  }
  expect(await cluster.list({ members: true, search: secret })).toEqual([]);
  const isSkipped = ["a condition", "a missing sheet"].includes(name);
  expect(JSON.stringify(cluster.runs).includes(secret)).toBe(!isSkipped);
});

it("shows the rest of an item", async () => {
  const cluster = await startGroupCluster(["rabbit"]);
  const axes = [
    { name: "KEY", values: ["1"] },
    { name: "N", values: ["1"] },
  ];
  const group = await cluster.ended(
    await cluster.job("m", { array: { items: { kind: "matrix", axes } } }),
  );
  const item = "KEY=*** N=1";
  expect(await cluster.members(group)).toMatchObject([
    { item, defaultEnv: { KEY: "***", N: "1", BLANKET_INDEX: "1", BLANKET_ITEM: item } },
  ]);
});

it("does not serve the items or the plan of a group as uploads", async () => {
  const cluster = await startGroupCluster(["rabbit"]);
  const files = [await cluster.upload("items.csv", `DB_PASSWORD,N\n${secret},1\n`)];
  const { id } = await cluster.workflow(step(""), { array: { items: table }, files });
  const read = (path: string) => cluster.at((control) => control.taskFile(id, path));
  const error = await read(".blanket/items").catch((caught) => caught);
  expect(error.code).toBe("FILE_UNKNOWN");
  expect(error.message).not.toContain(".blanket/plans");
});
