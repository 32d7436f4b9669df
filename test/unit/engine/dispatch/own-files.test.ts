import { describe, expect, it } from "vitest";

/** Goal: a task avoids nodes with another copy of its directory, or without its person's home. */
import { equippedFor } from "../../../../src/core/placement/local-directory.ts";
import { createFakeAccounts } from "../../../doubles/accounts.ts";
import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const nodesOf = ({ runs }) => [...new Set<string>(runs.map(({ node }) => node))].toSorted();
const everyNode = { array: { items: { kind: "nodes" } } };

describe("a local directory", () => {
  /** A node without an id has the directory on a network file system. */
  async function start(ids: Record<string, string>) {
    const cluster = await startGroupCluster(trio);
    for (const name of trio) {
      cluster.machines[name].files().pathExists = async () => true;
      cluster.machines[name].files().localDirectoryId = async () => ids[name];
    }
    await cluster.restartAll();
    cluster.script["job"] = { runMs: 3_000 };
    const job = { type: "plain", environment: { LABEL: "job" }, tags: [], files: [], cwd: "/proj" };
    const submit = (fields) =>
      cluster.at((control) => control.submit({ ...job, sealedEnvironment: {}, ...fields }, "ada"));
    return { ...cluster, submit };
  }
  const copies = { rabbit: "1:1:10", otter: "2:1:20", badger: "3:1:30" };
  const from = (BLANKET_CWD_ID) => ({ ...range(24), sealedEnvironment: { BLANKET_CWD_ID } });
  const all = trio.toSorted();

  it.for([
    ["other copies", copies, range(24), ["rabbit"]],
    ["a caller on another node", copies, from(copies.otter), ["otter"]],
    ["a cloned image", { rabbit: "1:1:10", otter: "2:1:10" }, range(24), ["badger", "rabbit"]],
    ["two nodes of one machine", { rabbit: "1:1:10", otter: "1:1:10" }, range(24), all],
    ["a caller on an NFS client", { otter: "2:1:20" }, from("1:50:20"), all],
    ["an NFS client, and a copy", { otter: "2:1:20" }, from("1:50:10"), ["badger", "rabbit"]],
    ["a path that the caller has named", copies, from("any"), all],
    ["a gang", { rabbit: "1:1:10", otter: "2:1:20" }, { gang: 2 }, ["badger", "rabbit"]],
  ])("with %s", async ([, ids, fields, nodes]) => {
    const cluster = await start(ids);
    const accepted = await cluster.submit(fields);
    expect(accepted.warnings).toEqual([]);
    expect(await cluster.ended(accepted.task)).toMatchObject({ state: "SUCCESS" });
    expect(nodesOf(cluster)).toEqual(nodes);
  });

  it.for([
    ["a caller without a node", from("4:1:40"), all],
    ["a named node", { tags: ["node:otter"] }, ["otter"]],
    ["a gang", { gang: 2 }, ["badger", "otter"]],
    ["a task on every node", everyNode, ["badger", "otter"]],
    [
      "an attached task",
      { here: true, sealedEnvironment: undefined, tags: ["node:otter"] },
      ["otter"],
    ],
  ])("refuses %s that only other copies could serve", async ([, fields, nodes]) => {
    const cluster = await start(copies);
    const refusal = { code: "FIELD_INVALID", details: { field: "cwd", nodes } };
    await expect(cluster.submit(fields)).rejects.toMatchObject(refusal);
  });

  it("keeps a task through a reboot, a retry and an edit that names another node", async () => {
    const ids = { ...copies };
    const cluster = await start(ids);
    const { task } = await cluster.submit({ notBefore: 4_000_000_000_000 });
    ids.rabbit = "9:2:10";
    await cluster.restartAll();
    await cluster.at((control) => control.edit(task.id, { notBefore: null }));
    expect(await cluster.ended(task)).toMatchObject({ node: "rabbit", attempt: 1 });

    await cluster.at((control) => control.cordon("rabbit", true));
    const again = await cluster.retry(task);
    await cluster.pass(20_000);
    const { summary } = await cluster.at((control) => control.why(again.id));
    expect(summary).toContain("otter does not share the directory /proj with rabbit");
    await cluster.at((control) => control.edit(again.id, { tags: ["node:otter"] }));
    await cluster.pass(20_000);
    expect(cluster.runs).toHaveLength(1);
  });

  it("holds for a task whose tag is corrected, and whose node is cordoned", async () => {
    const cluster = await start(copies);
    await cluster.at((control) => control.cordon("rabbit", true));
    const { task } = await cluster.submit({ tags: ["typo"] });
    await cluster.at((control) => control.edit(task.id, { tags: [] }));
    await cluster.pass(20_000);
    await cluster.at((control) => control.cordon("rabbit", false));
    expect(await cluster.ended(task)).toMatchObject({ node: "rabbit" });
  });

  it.for([
    ["counts a node while another program keeps the card busy", { state: "busy" }, 1, true],
    ["counts a node while the card is broken", { state: "broken", problem: "lost" }, 1, true],
    [
      "counts no node if a repaired card would be too few",
      { state: "broken", problem: "lost" },
      2,
      false,
    ],
  ])("%s", ([, { state, problem }, gpus, isEquipped]) => {
    const needs = { type: "plain", tags: [], resources: { gpus } };
    const member = {
      types: { plain: "digest" },
      groups: [{ slots: 1, tags: [] }],
      gpus: { cards: [{ id: "0", state }], problem },
    };
    expect(equippedFor(needs, [{ status: "alive", member }])).toEqual(isEquipped ? [member] : []);
  });

  it("holds while its node is off", async () => {
    const cluster = await start(copies);
    await cluster.submit({ notBefore: cluster.machines.rabbit.clock.now() + 5_000 });
    cluster.machines.rabbit.killDaemon();
    await cluster.pass(60_000);
    await cluster.start("rabbit");
    expect(await cluster.started("job")).toMatchObject({ node: "rabbit" });
  });

  it("lets no retry wait for the nodes with other copies", async () => {
    const cluster = await start(copies);
    cluster.script["job"] = { exits: [1] };
    const { task } = await cluster.submit({});
    await cluster.ended(task);
    await cluster.pass(20_000);
    await cluster.retry(task);
    await cluster.pass(3_000);
    expect(cluster.runs).toHaveLength(2);
  });
});

describe("a cwd", () => {
  async function start(holders: readonly string[]) {
    const cluster = await startGroupCluster(trio);
    for (const name of trio)
      cluster.machines[name].files().pathExists = async () => holders.includes(name);
    await cluster.restartAll();
    cluster.script["job"] = { runMs: 3_000 };
    return cluster;
  }

  it.for([
    ["a task", ["badger"], {}],
    ["an array", ["badger", "otter"], range(24)],
    ["a gang", ["badger", "otter"], { gang: 2 }],
    ["a gang beside the origin", ["badger", "rabbit"], { gang: 2 }],
  ])("decides the nodes of %s", async ([, holders, fields]) => {
    const cluster = await start(holders);
    const job = await cluster.job("job", { cwd: "/proj", ...(fields as object) });
    expect(await cluster.ended(job)).toMatchObject({ state: "SUCCESS" });
    expect(nodesOf(cluster)).toEqual(holders);
  });

  it.for([{}, { gang: 2 }])("keeps nothing waiting if no node has it: %o", async (fields) => {
    const cluster = await start([]);
    const job = await cluster.job("job", { cwd: "/proj", ...fields });
    // The double of the files lets a task start without its directory.
    expect(await cluster.ended(job)).toMatchObject({ state: "SUCCESS" });
  });

  it("makes a task wait for a node that is away", async () => {
    const cluster = await start(["badger"]);
    cluster.machines.badger.killDaemon();
    await cluster.pass(60_000);
    const job = await cluster.job("job", { cwd: "/proj" });
    await cluster.pass(20_000);
    const { summary } = await cluster.at((control) => control.why(job.id));
    expect(summary).toContain("otter has no directory /proj");
    await cluster.start("badger");
    expect(await cluster.ended(job)).toMatchObject({ node: "badger", attempt: 1 });
  });
});

describe("a person's home", () => {
  const ada = { owner: "ada", person: { account: "ada" } };

  /** `paths` has entries such as `otter:/home/ada/.`. */
  async function start(homes: readonly string[]) {
    const paths = new Set(homes.map((node) => `${node}:/home/ada/.`));
    const accountsOf = (node) =>
      createFakeAccounts(undefined, (path) => paths.has(`${node}:${path}`));
    const byName = Object.fromEntries(trio.map((node) => [node, { accounts: accountsOf(node) }]));
    const lab = await startGroupCluster(trio, { hasAccounts: true }, byName);
    lab.script["job"] = { runMs: 3_000 };
    return { ...lab, paths };
  }

  it.for([
    ["a task", ["badger"], {}, ["badger"]],
    ["an array", ["otter"], range(12), ["otter"]],
    ["an array without any", [], range(24), trio.toSorted()],
    ["a task that names a node", ["otter"], { tags: ["node:badger"] }, ["badger"]],
    ["a gang", ["otter", "badger"], { gang: 2 }, ["badger", "otter"]],
    ["a gang with too few", ["otter"], { gang: 3 }, trio.toSorted()],
  ])("decides the nodes of %s", async ([, homes, fields, nodes]) => {
    const lab = await start(homes);
    const job = await lab.job("job", { ...ada, ...(fields as object) });
    expect(await lab.ended(job)).toMatchObject({ state: "SUCCESS" });
    expect(nodesOf(lab)).toEqual(nodes);
  });

  it("does not keep a task from the only node with its directory", async () => {
    const lab = await start(["otter"]);
    lab.paths.add("badger:/data/.");
    const job = await lab.job("job", { ...ada, cwd: "/data", sealedEnvironment: {} });
    expect(await lab.ended(job)).toMatchObject({ state: "SUCCESS", node: "badger" });
  });

  it("is named while the task waits, and is used after the first login", async () => {
    const lab = await start(["otter"]);
    lab.script["busy"] = { runMs: 600_000 };
    await lab.job("busy", { ...range(8), tags: ["node:otter"] });
    await lab.pass(2_000);
    const job = await lab.job("job", ada);
    await lab.pass(10_000);
    const { summary } = await lab.at((control) => control.why(job.id));
    expect(summary).toContain("badger has no home directory for ada");
    lab.paths.add("badger:/home/ada/.");
    expect(await lab.ended(job)).toMatchObject({ node: "badger", attempt: 1 });
  });
});
