/**
 * Goal: a task goes to a node that has its driver, and its options reach the driver.
 * Method: whole engines in virtual time, with drivers whose jobs the test starts and ends.
 */
import { expect, it } from "vitest";

import type { TaskEdit } from "../../../../src/core/task/edit.ts";
import { startDriverCluster } from "../../../support/driver-cluster.ts";

it("gives a batch driver its own workers, without the node's slots or capacity", async () => {
  const cluster = await startDriverCluster();
  const resources = { cpus: 64_000, gpus: 8, fpga: 1 };
  const first = await cluster.queue({
    type: "batched",
    tags: ["hpc"],
    resources,
    driverOptions: { partition: "long" },
  });
  expect(first).toMatchObject({ state: "CLAIMED", node: "login", job: { id: "1" } });
  const { request } = cluster.slurm.jobs[0] ?? {};
  expect(request?.input).toMatchObject({
    options: { partition: "long", account: "lab" },
    resources,
  });
  expect(request?.limits).toBeUndefined();
  expect(request?.environment["CUDA_VISIBLE_DEVICES"]).toBeUndefined();

  await cluster.queue();
  const third = await cluster.submit({ driver: "slurm" });
  await cluster.untilReason(third.id, "both jobs of slurm on login are in use");
  const why = await cluster.ask("desk", (control) => control.why(third.id));
  expect(Object.fromEntries(why.nodes.map(({ node, reason }) => [node, reason]))).toEqual({
    desk: "lacks the driver slurm",
    box: "lacks the driver slurm",
    login: "both jobs of slurm are in use",
  });
  for (const from of ["desk", "login"] as const) {
    expect(await cluster.ask(from, (control) => control.node("login"))).toMatchObject({
      slots: { total: 0, free: 0 },
      resources: { used: { cpus: 0 } },
      drivers: [{ name: "slurm", jobs: { max: 2, used: 2 } }],
    });
  }
  const workers = await cluster.ask("desk", (control) => control.workers());
  expect(workers.map(({ node }) => node)).not.toContain("login");

  cluster.slurm.start(first.id);
  expect(await cluster.reaches("desk", first.id, "RUNNING")).toMatchObject({
    reason: null,
    job: { id: "1", status: "" },
  });
  cluster.slurm.end(first.id);
  await cluster.untilReason(third.id, "job 3 is pending");
  const plain = await cluster.submit({ tags: ["hpc"] });
  expect(plain.reason).toBe("no live node has tag hpc");
});

it("runs a container in a slot, and its cleanup in the same image", async () => {
  const cluster = await startDriverCluster();
  const task = await cluster.queue({ type: "boxed", image: "debian", resources: { cpus: 500 } });
  expect(task).toMatchObject({ node: "box", driver: "container", image: "debian" });
  expect(await cluster.ask("box", (control) => control.node("box"))).toMatchObject({
    slots: { free: 0 },
    resources: { used: { cpus: 0.5 } },
  });
  cluster.container.start(task.id);
  cluster.container.end(task.id, { exitCode: 1 });
  await cluster.until("the cleanup starts", async () => cluster.container.jobs.length === 2);
  const options = { image: "debian", network: "none" };
  expect(cluster.container.jobs.map(({ request }) => request.input?.options)).toEqual([
    options,
    options,
  ]);
  const local = await cluster.submit({ type: "boxed", driver: "local" });
  expect(await cluster.reaches("desk", local.id, "SUCCESS")).toMatchObject({ image: null });
});

it("explains a missing driver and a driver's problem, and starts once it is fixed", async () => {
  const cluster = await startDriverCluster();
  expect((await cluster.submit({ driver: "pbs" })).reason).toBe("no live node has the driver pbs");
  expect((await cluster.submit({ driver: "slurm", tags: ["desk"] })).reason).toBe(
    "no live node has tag desk (counting only nodes with the driver slurm)",
  );
  cluster.slurm.setProblem("sbatch was not found");
  await cluster.pass(2_000);
  const task = await cluster.submit({ driver: "slurm" });
  expect(task.reason).toBe("the driver slurm on login cannot run the task: sbatch was not found");
  cluster.slurm.setProblem(undefined);
  await cluster.untilReason(task.id, "is pending");
});

it("refuses choices that would drop a setting", async () => {
  const cluster = await startDriverCluster();
  for (const [fields, field] of [
    [{ driver: "slrum" }, "driver"],
    [{ type: "boxed", driver: "slurm" }, "driver"],
    [{ type: "batched", image: "alpine" }, "image"],
    [{ driver: "local", image: "alpine" }, "image"],
    [{ driver: "container" }, "image"],
    [{ driverOptions: { partition: "long" } }, "driverOptions"],
    [{ driver: "podman", image: "a", driverOptions: { runtime: "docker" } }, "driverOptions"],
    [{ image: "alpine", driverOptions: { netwrok: "none" } }, "driverOptions"],
    [{ driver: "slurm", driverOptions: { queue: "long" } }, "driverOptions"],
    [{ driver: "slurm", gang: 2 }, "gang"],
    [{ image: "alpine", resources: { fpga: 1 } }, "resources.fpga"],
  ] as const) {
    await expect(cluster.submit(fields)).rejects.toMatchObject({
      code: "FIELD_INVALID",
      details: { field },
    });
  }
});

it("gives each step and each member its driver", async () => {
  const cluster = await startDriverCluster();
  await cluster.submit({ type: "mixed" });
  await cluster.until("two steps are queued", async () => cluster.container.jobs.length > 0);
  const id = cluster.container.jobs[0]?.request.id ?? "";
  cluster.container.start(id);
  cluster.container.end(id);
  await cluster.until("the next step is queued", async () => cluster.container.jobs.length > 1);
  const images = cluster.container.jobs.map(({ request }) => request.input?.options["image"]);
  expect(images).toEqual(expect.arrayContaining(["alpine", "debian"]));

  const array = { items: { kind: "range", ranges: [[1, 3, 1]] } } as const;
  await cluster.submit({ driver: "slurm", driverOptions: { account: "x" }, array });
  await cluster.until("a member is queued", async () => cluster.slurm.jobs.length === 2);
  expect(cluster.slurm.jobs.map(({ request }) => request.input?.options)).toEqual([
    {},
    { account: "x" },
  ]);
});

it("chooses the driver again in an edit, and keeps it in a retry", async () => {
  const cluster = await startDriverCluster();
  const { id } = await cluster.submit({ tags: ["nowhere"] });
  const edit = (changes: TaskEdit) => cluster.ask("desk", (control) => control.edit(id, changes));
  expect(await edit({ image: "alpine" })).toMatchObject({ driver: "container" });
  await expect(edit({ driver: "slurm" })).rejects.toMatchObject({ details: { field: "image" } });
  expect(await edit({ image: null })).toMatchObject({ driver: null, requires: [] });
  await edit({ driver: "slurm", tags: [] });
  await cluster.untilReason(id, "is pending");
  cluster.slurm.end(id, { cause: "unstartable", reason: "invalid account" });
  expect((await cluster.reaches("desk", id, "ERROR")).reason).toBe("invalid account");
  await cluster.ask("desk", (control) => control.retry(id, "test"));
  await cluster.until("the retry is queued", async () => cluster.slurm.jobs.length === 2);
});

it("lets a restricted token use only its type's driver", async () => {
  const cluster = await startDriverCluster();
  const submission = { type: "batched", environment: {}, tags: [], files: [] };
  for (const fields of [{ driver: "local" }, { image: "a" }, { driverOptions: { a: "b" } }]) {
    const submitted = cluster.ask("desk", (control) =>
      control.restrictedTo(["batched"]).submit({ ...submission, ...fields }, "token"),
    );
    await expect(submitted).rejects.toMatchObject({ code: "SCOPE_EXCEEDED" });
  }
  const retry = async (fields: object) => {
    const { id } = await cluster.submit({ ...submission, tags: ["nowhere"], ...fields });
    await cluster.ask("desk", (control) => control.cancel(id));
    return cluster.ask("desk", (control) => control.restrictedTo(["batched"]).retry(id, "token"));
  };
  await retry({});
  await expect(retry({ driver: "local" })).rejects.toMatchObject({ code: "SCOPE_EXCEEDED" });
});

it("tells the driver which job starts a node", async () => {
  const cluster = await startDriverCluster();
  const labels = { allocation: "short" };
  await cluster.queue({ driver: "slurm", name: "allocation-short", labels });
  await cluster.queue({ driver: "slurm", labels });
  const flags = cluster.slurm.jobs.map(({ request }) => request.input?.startsNode);
  expect(flags).toEqual([true, undefined]);
});
