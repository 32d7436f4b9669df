/**
 * Goal: a task that requires a feature is accepted only while all live nodes support it, and a node
 * that lacks the feature leaves the task alone.
 * Method: whole engines in virtual time. badger runs an older version than the other nodes.
 */
import { beforeEach, describe, expect, it } from "vitest";

import { parseTags } from "../../../../src/contract/schema/text-checks.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const requires = ["teleport"];
const refusal = { code: "FEATURE_UNSUPPORTED", details: { features: requires, nodes: ["badger"] } };
const page = { limit: 10, offset: 0, newestFirst: false };

let cluster;

async function upgrade(name) {
  const machine = cluster.machines[name];
  machine.killDaemon();
  machine.install([...machine.features(), ...requires]);
  await cluster.start(name);
  await cluster.pass(10_000);
}

/** Submits while badger is down, and brings badger back. */
async function submitWithoutBadger(fields) {
  cluster.machines.badger.stopDaemon(false);
  await cluster.sees("rabbit", "badger", "left");
  const task = await cluster.submit("rabbit", 0, { requires, ...fields });
  await cluster.start("badger");
  await cluster.pass(30_000);
  return task;
}

beforeEach(async () => {
  cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: { tags: ["old"] } });
  await upgrade("rabbit");
  await upgrade("otter");
});

it("nodes announce their features", async () => {
  const nodes = await cluster.ask("badger", (control) => control.nodes());
  const supporting = nodes.filter(({ features }) => features.includes("teleport"));
  expect(supporting.map(({ name }) => name).toSorted()).toEqual(["otter", "rabbit"]);
});

it.each(["rabbit", "badger"])("%s refuses the feature until badger is upgraded", async (name) => {
  await expect(cluster.submit(name, 0, { requires })).rejects.toMatchObject(refusal);
  expect(await cluster.ask(name, (control) => control.count({}))).toBe(0);

  await upgrade("badger");
  const { id } = await cluster.submit(name, 0, { requires });
  expect(await cluster.reaches(name, id, "SUCCESS")).toMatchObject({ requires });
});

describe("an older node that returns", () => {
  it("does not run the task, says why, and runs it once it is upgraded", async () => {
    const { id } = await submitWithoutBadger({ tags: ["old"] });
    expect(cluster.starts("badger")).toBe(0);
    const { task, nodes } = await cluster.ask("otter", (control) => control.why(id));
    expect(task).toMatchObject({ state: "WAITING", reason: expect.stringContaining("teleport") });
    expect(nodes.find(({ node }) => node === "badger").reason).toContain("teleport");

    await upgrade("badger");
    expect(await cluster.reaches("rabbit", id, "SUCCESS")).toMatchObject({ node: "badger" });
  });

  it("can cancel the task, but not edit or retry it", async () => {
    const { id } = await submitWithoutBadger({ tags: ["nowhere"] });
    const edit = cluster.ask("badger", (control) => control.edit(id, { priority: 1 }));
    await expect(edit).rejects.toMatchObject(refusal);
    const cancelled = await cluster.ask("badger", (control) => control.cancel(id));
    expect(cancelled).toMatchObject({ state: "STOPPED", priority: 0 });
    const retry = cluster.ask("badger", (control) => control.retry(id, "test"));
    await expect(retry).rejects.toMatchObject(refusal);
  });

  it("is not chosen as a voter until it is upgraded", async () => {
    const { id } = await submitWithoutBadger({ tags: ["nowhere"] });
    const find = () => cluster.ask("rabbit", (control) => control.find(id));
    expect((await find()).voters).toEqual(["rabbit"]);
    await upgrade("badger");
    expect((await find()).voters).toHaveLength(3);
  });

  it("casts no vote as a voter of the task's key", async () => {
    const { id, voters } = await submitWithoutBadger({ tags: ["nowhere"], key: "nightly" });
    expect(voters).toContain("badger");
    await cluster.ask("otter", (control) => control.edit(id, { priority: 1 }));
    await cluster.pass(5_000);
    const disk = cluster.machines.badger.disk();
    expect(disk.get("task", id).decided.spec.priority).toBe(1);
    expect(disk.get("register", `${id}/0`)).toBeUndefined();
  });
});

it("a feature's reserved tag survives edits, and is hidden from users", async () => {
  const { id } = await submitWithoutBadger({ tags: ["nowhere"] });
  const edited = await cluster.ask("rabbit", (control) => control.edit(id, { tags: ["gpu"] }));
  expect(edited).toMatchObject({ tags: ["gpu"], requires });
  const listed = await cluster.ask("rabbit", (control) => control.list({ maxTags: ["gpu"] }, page));
  expect(listed).toMatchObject([{ id }]);

  const { tags } = cluster.machines.rabbit.disk().get("task", id).decided.spec;
  expect(tags).toEqual(["feature teleport", "gpu"]);
  expect(() => parseTags(tags)).toThrow(expect.objectContaining({ code: "FIELD_INVALID" }));
});
