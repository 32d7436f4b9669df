/** Goal: a file's step grants nothing that a direct submission lacks, and affects no colleague. */
import { beforeAll, expect, test } from "vitest";

import { createFakeAccounts } from "../../../doubles/accounts.ts";
import { startFileCluster } from "../../../support/file-cluster.ts";

const existing = new Set<string>();
let lab: Awaited<ReturnType<typeof startFileCluster>>;

beforeAll(async () => {
  const seesAny = async (_name, [path]) => existing.has(path);
  lab = await startFileCluster(["rabbit"], { accounts: { ...createFakeAccounts(), seesAny } });
  await lab.apply("boxed", 'command = "x"\ndriver = "docker"\ncontainer.image = "alpine"');
  await lab.apply(
    "guarded",
    'command = "guarded"\nstrict_environment = true\nretry.attempts = 1\nconcurrency.limit = 1',
  );
});

async function byToken(step: string) {
  const task = await lab.taskOf(`steps.a = { ${step} }`);
  const actor = { owner: "ci", scope: "submit", maxPriority: 0 } as const;
  return (await lab.at((api) => api.actingAs(actor, api).submit(task, "ci"))).task;
}

test.for([
  ['type = "boxed", cwd = "/srv"', "cwd"],
  ['type = "boxed", container.image = "other"', "image"],
  ['type = "guarded", driver = "slurm"', "driver"],
  ['type = "guarded", concurrency.limit = 9', "concurrency"],
  ['type = "guarded", preemptible = true, retry.attempts = 2', "preemptible"],
  ['type = "guarded", priority = 1', "priority"],
])("a token without an account cannot have the step %s", async ([step, field]) => {
  await expect(byToken(step)).rejects.toMatchObject({ details: { field } });
});

test("a strict type gets no undeclared variable from a step", async () => {
  await expect(byToken('type = "guarded", matrix.EXTRA = ["1"]')).rejects.toMatchObject({
    code: "ENVIRONMENT_INVALID",
  });
  await byToken('type = "guarded", environment.default = [{ name = "EXTRA", value = "1" }]');
  expect((await lab.started("guarded")).environment).not.toHaveProperty("EXTRA");
});

test("a file's pool is listed only while it has tasks", async () => {
  const names = async () => (await lab.at(async (api) => api.pools())).map(({ name }) => name);
  const task = await lab.run("ada", 'command = "pooled"\nconcurrency.limit = 1');
  expect(await names()).toContain("./flow.toml@ada");
  await lab.ended(task);
  await lab.until("the pool is idle", async () => !(await names()).includes("./flow.toml@ada"));
});

// A partial file must not count, as in pnnl/hundo#16.
test.for([
  ["success does not hide one's own failure", { ada: "bad", ben: "good" }, 1],
  ["failure does not undo one's own success", { ada: "good", ben: "bad" }, 0],
  ["failure counts for a path that only they wrote", { ben: "bad" }, 1],
] as const)("with creates, a colleague's %s", async ([, writers, runs]) => {
  const path = `/data/${existing.size}`;
  const write = async (name: string, command: string) =>
    lab.ended(await lab.run(name, `steps.a = { command = "${command}", creates = "${path}" }`));
  lab.script["bad"] = { exits: [1] };
  for (const [name, command] of Object.entries(writers)) await write(name, command);
  existing.add(path);
  const before = lab.runs.length;
  await write("ada", "good");
  expect(lab.runs.length - before).toBe(runs);
});
