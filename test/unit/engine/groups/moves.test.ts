/**
 * Goal: a retry knows the members of an array by their item, wherever it now stands.
 * Method: whole engines in virtual time.
 */
import { expect, test } from "vitest";

import { preciseRetriesFeature } from "../../../../src/core/features.ts";
import { itemLines } from "../../../../src/present/item-notes.ts";
import { startGroupCluster, trio } from "../../../support/group-cluster.ts";

const flow = (a = 'command = "a"') => `[steps]
a = { ${a}, each = { file = "s.csv" } }
b = { command = "b", each = { follow = "a" }, outputs = ["out"] }
join = { command = "join", needs = ["b"] }`;

async function start(names = ["rabbit"]) {
  const cluster = await startGroupCluster(names);
  const sheet = async (rows: string) => [
    await cluster.upload("s.csv", `${rows.replaceAll(" ", "\n")}\n`),
  ];
  for (const id of "pqr") cluster.script[`b/${id}`] = { files: { out: id } };
  return {
    ...cluster,
    sheet,
    run: async (toml: string, rows: string) =>
      cluster.ended(await cluster.workflow(toml, { files: await sheet(rows) })),
    async retryOn(run, rows: string) {
      cluster.runs.length = 0;
      const { steps } = await cluster.retryWith(run, { edit: { files: await sheet(rows) } });
      const { state } = await cluster.ended(run);
      return { state, steps, ran: cluster.labels().toSorted() };
    },
    /** The outputs of `b` that the last join got. */
    joined: () =>
      Promise.all(
        [1, 2, 3].map((at) => cluster.read(cluster.runsOf("join").at(-1), `inputs/b/${at}/out`)),
      ),
  };
}

test("removing the row that failed repeats no other, and every node shows the new order", async () => {
  const { script, run, retryOn, joined, members, find, at, restartAll } = await start(trio);
  script["a/bad"] = { exits: [1] };
  const first = await run(flow(), "id p bad q r");
  const { state, steps, ran } = await retryOn(first, "id p q r");
  expect([state, ran, await joined()]).toEqual(["SUCCESS", ["join"], ["p", "q", "r"]]);
  expect(itemLines(steps)[0]).toBe("a keeps 2 moved members (3 is now 2, 4 is now 3).");
  expect((await find(first)).requires).toContain(preciseRetriesFeature);
  await restartAll();
  for (const node of trio) {
    const listed = await members(first, { step: "a", retried: false }, node);
    expect(listed.map(({ index, item }) => `${index}${item}`)).toEqual(["1p", "2q", "3r"]);
    expect((await find(listed[2], node)).index).toBe(3);
    const grid = await at((control) => control.members(first.id, { step: "a" }), node);
    expect(grid.members.map(({ task }) => task)).toEqual(listed.map(({ id }) => id));
  }
});

test.each([
  ["its command", 'command = "a $BLANKET_INDEX"'],
  [
    "a variable",
    'command = "a", environment.default = [{ name = "N", value = "{{.BLANKET_INDEX}}" }]',
  ],
  ["its type", 'type = "seeded"'],
])("a step that names its index in %s repeats moved members, and followers", async (_, keys) => {
  const { apply, run, retryOn } = await start();
  await apply("seeded", 'command = "a $BLANKET_INDEX"');
  const { steps, ran } = await retryOn(await run(flow(keys), "id p q r"), "id p r");
  expect(ran).toEqual([expect.stringMatching(/^a.*\/r$/), "b/r", "join"]);
  expect(steps[0].members).toEqual({ total: 2, kept: 1, usesIndex: true });
});

test.each([
  ["a", []],
  ["a $BLANKET_INDEX", ["a $BLANKET_INDEX/q"]],
])("a moved member that is a run of `%s` repeats %j", async (command, expected) => {
  const { apply, workflow, ended, retry, labels, runs } = await start();
  await apply("leaf", `command = "${command}"`);
  await apply("inner", '[steps]\nx = { type = "leaf" }');
  const first = await ended(await workflow('[steps.a]\ntype = "inner"\neach = ["p", "q"]'));
  await apply("flow", '[steps.a]\ntype = "inner"\neach = ["q"]');
  runs.length = 0;
  expect((await ended(await retry(first))).state).toBe("SUCCESS");
  expect(labels()).toEqual(expected);
});

test.each([
  ["every upload", 'command = "a"', true],
  ["that file", 'command = "a", uses = ["lib.py"]', true],
  ["only other files", 'command = "a", uses = ["{{.id}}"]', false],
  ["a cwd", 'command = "a", uses = [], cwd = "/srv"', true],
  ["a nested step with a cwd", 'type = "inner", uses = []', true],
])("an upload names the index, and a step has %s", async (_, keys, isRepeated) => {
  const { apply, workflow, upload, sheet, ended, retryOn } = await start();
  await apply("inner", '[steps]\nx = { command = "x", cwd = "/srv" }');
  const files = await Promise.all(
    ["lib.py", "p", "q"].map((path) => upload(path, "BLANKET_INDEX")),
  );
  const toml = `[steps]\na = { ${keys}, each = { file = "s.csv" } }`;
  const first = await ended(
    await workflow(toml, { files: [...files, ...(await sheet("id p q"))] }),
  );
  const { state, ran } = await retryOn(first, "id q");
  expect([state, ran.length]).toEqual(["SUCCESS", isRepeated ? 1 : 0]);
});

test.each([
  ["$BLANKET_ITEM", []],
  ["$BLANKET_INDEX", ["a/q"]],
])("a moved member whose type includes a script with %s repeats %j", async (text, expected) => {
  const { at, upload, run, retryOn } = await start();
  const toml = 'command = "a"\nfiles_to_include = [["lib.sh"]]';
  const includes = [await upload("lib.sh", text)];
  await at((control) => control.applyType({ name: "tool", toml, includes }, "test"));
  const first = await run('[steps]\na = { type = "tool", each = { file = "s.csv" } }', "id p q");
  expect((await retryOn(first, "id q")).ran).toEqual(expected);
});

test("a moved row repeats if its own file changes, or if `from` has its new index", async () => {
  const { workflow, upload, sheet, ended, retryWith, labels, runs } = await start();
  const toml = '[steps.a]\ncommand = "a"\neach = { file = "s.csv" }\nuses = ["{{.id}}"]';
  const data = await Promise.all(["p", "q", "r"].map((path) => upload(path, "1")));
  const first = await ended(await workflow(toml, { files: [...data, ...(await sheet("id p q"))] }));
  runs.length = 0;
  const files = [await upload("p", "2"), ...(await sheet("id r p q"))];
  await ended(await retryWith(first, { edit: { files } }));
  await ended(await retryWith(first, { from: ["a/3"] }));
  expect(labels()).toEqual(["a/r", "a/p", "a/q"]);
});

test("a new column repeats every row, and the plan names it", async () => {
  const { run, retryOn } = await start();
  const { steps } = await retryOn(await run(flow(), "id p q"), "id,note p,x q,x");
  expect(steps[0].members).toEqual({ total: 2, kept: 0, columns: ["note"] });
});

test(
  "more scattered edits than a spec holds repeat only their rows",
  { tags: "smoke" },
  async () => {
    const { run, retryOn } = await start();
    const rows = (edit: number) =>
      `id,v ${Array.from({ length: 104 }, (_, at) => `s${at},${edit * (at % 2)}`).join(" ")}`;
    const first = await run('[steps]\na = { command = "a", each = { file = "s.csv" } }', rows(0));
    expect((await retryOn(first, rows(1))).ran).toHaveLength(52);
  },
);

test("a checkpoint moves with its item, and the item that takes its index gets none", async () => {
  const { script, workflow, sheet, started, pass, at, ended, retryOn, runsOf } = await start();
  script["a/p"] = { runMs: 2_000, exits: [1] };
  const first = await workflow(flow(), { files: await sheet("id p") });
  const { id } = await started("a/p");
  await pass(500);
  await at((control) => control.checkpoint(id, "half"));
  await retryOn(await ended(first), "id q p");
  const given = (label: string) => runsOf(label)[0].environment["BLANKET_CHECKPOINT"];
  expect([given("a/q"), given("a/p")]).toEqual([undefined, "half"]);
});

test("a nested run keeps its moved members", async () => {
  const { apply, run, retryOn, joined, step, members } = await start();
  await apply("inner", flow());
  const first = await run('[steps]\nsub = { type = "inner" }', "id p q");
  expect((await retryOn(first, "id r q p")).ran).toEqual(["a/r", "b/r", "join"]);
  expect((await retryOn(first, "id p r q")).ran).toEqual(["join"]);
  expect(await joined()).toEqual(["p", "r", "q"]);
  const nested = { id: (await step(first, "sub")).task };
  const listed = await members(nested, { step: "b", retried: false });
  expect(listed.map(({ index, item }) => `${index}${item}`)).toEqual(["1p", "3q", "2r"]);
});

test("the copy of a run that is given up keeps its moved members", async () => {
  const { script, workflow, sheet, started, at, ended, labels, runs, joined } = await start();
  script.join = { runMs: 600_000 };
  const first = await workflow(flow(), { files: await sheet("id p q") });
  await started("join");
  await at((control) => control.cancel(first.id, true));
  script.join = {};
  runs.length = 0;
  const edit = { files: await sheet("id r p q") };
  await ended(await at((control) => control.retry(first.id, "test", true, undefined, { edit })));
  expect([labels(), await joined()]).toEqual([
    ["a/r", "b/r", "join"],
    ["r", "p", "q"],
  ]);
});
