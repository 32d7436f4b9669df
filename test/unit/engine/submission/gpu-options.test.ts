/**
 * Goal: the GPU options and `preemptible` reach every task that they apply to, and are refused if
 * they cannot work. Method: whole engines in virtual time.
 */
import { expect, it } from "vitest";

import { parseSchedule } from "../../../../src/contract/rest/schedule.ts";
import { range, startGroupCluster } from "../../../support/group-cluster.ts";

const keys = 'gpu_memory = "20G"\ngpu_model = "H100, L40S"\npreemptible = true\n';
const chosen = { gpuMemory: 20e9, gpuModel: ["H100", "L40S"], preemptible: true };
const off = { gpuMemory: 0, gpuModel: [], preemptible: false };
const unset = { ...off, gpuMemory: null };
const later = { notBefore: 2 ** 42 };
const yes = { preemptible: true };

const refused = (asked: Promise<unknown>, field: string, code = "FIELD_INVALID") =>
  expect(asked).rejects.toMatchObject({ code, details: { field } });

function schedule(fields: object) {
  const { definition, task } = parseSchedule({
    when: "@daily",
    task: { type: "plain", ...fields },
  });
  return { definition: { ...definition, task: { ...task, files: [] } } };
}

async function start(member = {}, names = ["rabbit"]) {
  const cluster = await startGroupCluster(names, member);
  await cluster.apply("train", `command = "train"\n${keys}`);
  await cluster.apply("once", 'command = "pay"\nretry.attempts = 1');
  return {
    ...cluster,
    edit: ({ id }, changes) => cluster.at((control) => control.edit(id, changes)),
    async cancelled(fields) {
      const task = await cluster.submit({ ...later, ...fields });
      await cluster.at((control) => control.cancel(task.id));
      return cluster.ended(task);
    },
    async byStep(run) {
      await cluster.pass(2_000);
      return Object.fromEntries((await cluster.members(run)).map((each) => [each.step, each]));
    },
  };
}

it("takes a type's keys, implies one GPU, and lets a task switch them off", async () => {
  const { submit, edit, members, pass } = await start();
  const array = await submit({ type: "train", ...range(1) });
  await pass(1_000);
  const [member] = await members(array);
  const requires = expect.arrayContaining(["gpu-cards", "preemptible", "resources"]);
  expect(member).toMatchObject({ ...chosen, resources: { gpus: 1 }, requires });
  expect(await submit({ type: "train", ...off })).toMatchObject({ ...unset, requires: [] });
  const share = await submit({ type: "train", resources: { gpus: 1, "gpus:share": 250 } });
  expect(share.resources).toEqual({ gpus: 0.25 });
  const cleared = await edit(share, { resources: { gpus: null }, preemptible: false, ...later });
  expect(cleared).toMatchObject({ ...unset, requires: [] });
  expect((await edit(share, { driver: "slurm" })).driver).toBe("slurm");
});

const steps = `[steps.inline]\ncommand = "a"\nresources.gpus = 2
[steps.light]\ncommand = "b"\ngpu_memory = 0\ngpu_model = []\npreemptible = false
[steps.single]\ncommand = "c"\nretry.attempts = 1
[steps.typed]\ntype = "train"\ngpu_memory = "40GB"
[steps.sensor]\nwait_for = "d"
[steps.late]\nwait_for = "e"\ncommand = "f"`;
const inBoth = {
  inline: { ...chosen, resources: { gpus: 2 } },
  single: { ...chosen, preemptible: false, resources: { gpus: 1 } },
  sensor: { ...unset, state: "SUCCESS" },
  "late.wait": unset,
};

it("gives steps the keys of the file and the options of the run, but not sensors", async () => {
  const { workflow, byStep } = await start();
  expect(await byStep(await workflow(keys + steps))).toMatchObject({
    ...inBoth,
    light: { ...unset, state: "SUCCESS" },
    typed: { ...chosen, gpuMemory: 40e9 },
  });
  expect(await byStep(await workflow(steps, chosen))).toMatchObject({
    ...inBoth,
    light: chosen,
    typed: chosen,
  });
});

it("refuses them for tasks that cannot honour them, also in edits and retries", async () => {
  const { submit, edit, cancelled, retryWith, apply, workflow } = await start();
  for (const fields of [
    { driver: "slurm" },
    { driver: "crontab" },
    { type: "once" },
    { interactive: true },
  ]) {
    await refused(submit({ ...fields, ...yes }), "preemptible");
    await refused(edit(await submit({ ...fields, ...later }), yes), "preemptible");
  }
  for (const [fields, field] of [
    [{ gang: 2 }, "preemptible"],
    [range(4, { pack: 2 }), "pack"],
  ] as const) {
    await refused(submit({ ...fields, ...yes }), field);
    await refused(retryWith(await cancelled(fields), { edit: yes }), field);
  }
  await refused(submit({ driver: "pbs", gpuModel: ["a100"] }), "gpuModel");
  await refused(edit(await submit({ type: "train" }), { driver: "slurm" }), "gpuMemory");
  await refused(workflow('[steps.a]\ntype = "once"\npreemptible = true'), "preemptible");
  await expect(apply("flow", `${keys}[steps.a]\ncommand = "a"\ngang = 2`)).rejects.toThrow(/gang/);
  await apply("once", `${keys}command = "pay"\nretry.attempts = 1`);
  expect(await submit({ type: "once", image: "alpine" })).toMatchObject(chosen);
});

it("points out a key under [resources], and keeps a count of that name", async () => {
  const { apply, submit } = await start({ capacity: { amounts: { gpu_memory: 24 }, gpus: [] } });
  for (const line of keys.trim().split("\n"))
    await expect(apply("a", `command = "a"\n[resources]\n${line}`)).rejects.toThrow(/above \[res/);
  await expect(apply("a", 'command = "a"\ngpu_memory = 20')).rejects.toThrow(/"20GB"/);
  await apply("a", 'command = "a"\n[resources]\ngpu_memory = 20');
  expect((await submit({ type: "a" })).resources).toEqual({ gpu_memory: 20 });
});

it("refuses a task that alone exceeds the cap", async () => {
  const { at, submit, edit, workflow, cancelled, retryWith } = await start({ gpusPerOwner: 2 });
  const three = { resources: { gpus: 3 } };
  const exempt = await submit({ ...three, ...yes });
  const remote = await submit({ ...three, driver: "slurm" });
  await submit({ resources: { gpus: 2 }, ...range(5) });
  await submit({ resources: { gpus: 1, "gpus:share": 500 }, gang: 4 });
  for (const act of [
    () => submit(three),
    () => submit({ gpuMemory: 1e9, gang: 3 }),
    () => edit(exempt, { preemptible: false }),
    () => edit(remote, { driver: "local" }),
    async () => retryWith(await cancelled({}), { edit: three }),
    () => workflow('[steps.a]\ncommand = "a"\nresources.gpus = 3'),
    () => at((control) => control.setSchedule("big", schedule(three), "test")),
  ])
    await refused(act(), "resources.gpus");
});

it("lets only the owner make a task preemptible, and not while it runs", async () => {
  const { at, submit, cancelled, script, job, started, edit } = await start();
  const as = (owner, act) => at((control) => act(control.actingAs({ owner }, control)));
  const waiting = await submit({ ...later, owner: "ada" });
  const ended = await cancelled({ owner: "ada" });
  await as("ada", (api) => api.setSchedule("a", schedule({}), "ada"));
  await as("ada", (api) => api.setSchedule("b", schedule({ type: "train", ...off }), "ada"));
  for (const act of [
    (api) => api.edit(waiting.id, yes),
    (api) => api.retry(ended.id, "test", false, undefined, { edit: yes }),
    (api) => api.setSchedule("a", schedule(yes), "test"),
    (api) => api.editSchedule("b", () => schedule({ type: "train" }), "test"),
  ]) {
    await refused(as("root", act), "preemptible", "SCOPE_EXCEEDED");
    await as("ada", act);
  }
  await as("root", (api) => api.edit(waiting.id, { preemptible: false }));
  script["long"] = { runMs: 60_000 };
  const running = await job("long");
  await started("long");
  await expect(edit(running, yes)).rejects.toMatchObject({ code: "TRANSITION_ILLEGAL" });
});

it("lets a restricted token retry a task with its type's GPUs, but not change them", async () => {
  const { at, cancelled } = await start();
  const as = (act) => at<any>((control) => act(control.restrictedTo(["train"])));
  const { id } = await cancelled({ type: "train" });
  const copy = await as((api) => api.retry(id, "studio"));
  expect(copy).toMatchObject(chosen);
  for (const field of ["gpuMemory", "gpuModel", "resources"])
    await refused(
      as((api) => api.edit(copy.id, { [field]: null })),
      field,
      "SCOPE_EXCEEDED",
    );
});

it("requires their features, unless they are switched off", async () => {
  const { submit } = await start({}, ["rabbit", "otter"]);
  const features = ["gpu-cards", "preemptible"];
  expect((await submit({ type: "train" })).requires).toEqual(expect.arrayContaining(features));
  const { requires } = await submit(off);
  expect(requires.filter((name) => features.includes(name))).toEqual([]);
});
