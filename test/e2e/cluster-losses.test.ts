/**
 * Goal: a cluster goes on without nodes that are gone, says what it can't do meanwhile, and is
 * whole again when they are back; who does not know its secret gets in nowhere.
 * Method: three real nodes that are killed with SIGKILL, alone and two at a time, and started again
 * without flags.
 *
 * @module-tag smoke
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";

import type { NodeView } from "../../src/core/membership/node-view.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import type { NodeStatus } from "../../src/ports/control/status.ts";
import { createCli } from "../support/cli.ts";
import { startTestCluster, untilThreeVote, untilVoters } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { isAlive } from "../support/keeper.ts";
import { freePort, removeAll, type TestNode } from "../support/node.ts";
import { expectFailed } from "../support/refusal.ts";
import { bashTask } from "../support/tasks.ts";
import { tempDirectory } from "../support/temp-directory.ts";

let rabbit: TestNode;
let otter: TestNode;
let badger: TestNode;

beforeAll(async () => {
  [rabbit, otter, badger] = await startTestCluster([
    { name: "rabbit" },
    { name: "otter" },
    { name: "badger" },
  ]);
});

/** Whatever a test has killed is there again for the next one. */
beforeEach(async () => {
  [rabbit, otter, badger] = await Promise.all([back(rabbit), back(otter), back(badger)]);
  await Promise.all([rabbit, otter, badger].map(untilVoters));
  // Each has just removed a task. If it is killed before the others know, they hold that task.
  await listedByAll();
});

async function back(node: TestNode): Promise<TestNode> {
  return node.process.signalCode === null ? node : node.restart([]);
}

afterAll(() => Promise.all([rabbit, otter, badger].map((node) => node.dispose())));

test("two of three go on without the third, and it knows all once it is back", async () => {
  await badger.kill("SIGKILL");
  await Promise.all([rabbit, otter].map((node) => sees(node, "badger dead")));
  const ids: string[] = [];
  for (const [here, there] of [
    [rabbit, otter],
    [otter, rabbit],
  ] as const) {
    const { id } = await here.submit(bashTask("exit 0"));
    await there.reaches(id, "SUCCESS");
    ids.push(id);
  }

  badger = await badger.restart([]);
  for (const node of [rabbit, otter, badger]) {
    await sees(node, "badger alive", "otter alive", "rabbit alive");
  }
  expect(await listedByAll()).toEqual(ids.map((id) => `${id} SUCCESS`));
});

test("declared outputs are downloaded while the node that made them is away", async () => {
  const cwd = await tempDirectory();
  const { blanket } = createCli(rabbit.url);
  const run = (...words: readonly string[]) =>
    blanket("run", "-q", "-t", "node:badger", "--output", "r", "--wait", ...words);
  const [single, packed] = await Promise.all([
    run("--", "head -c 9000000 /dev/zero > r"),
    run("--array", "4-6", "--pack", "3", "--", "echo {} > r; test {} != 5"),
  ]);
  const [id, array] = [single.out.trim(), packed.out.trim()];
  await badger.kill("SIGKILL");
  await sees(rabbit, "badger dead");
  const [whole, outputs, items] = await Promise.all([
    blanket("get", id, join(cwd, "whole")),
    blanket("get", id, join(cwd, "one"), "--outputs"),
    blanket("get", array, join(cwd, "items"), "--outputs"),
  ]);
  expectFailed(whole, 1, "blanket get --outputs");
  expect(outputs.code).toBe(0);
  expect(readFileSync(join(cwd, "one/r"))).toHaveLength(9_000_000);
  expect(items).toMatchObject({ code: 1, err: expect.stringContaining("5/") });
  expect(readFileSync(join(cwd, "items/6/r"), "utf8")).toBe("6\n");
  expect(readFileSync(join(cwd, "items/items.tsv"), "utf8")).toContain("5\tERROR\t5");
});

test("a node that is stopped in order is known to be gone by its goodbye", async () => {
  await badger.kill("SIGTERM");
  await sees(rabbit, "badger left");
  const table = await createCli(rabbit.url).output("ls", "nodes", "-o", "wide");
  badger = await badger.restart([]);
  expect(table).toMatch(/^badger +left .* goodbye /m);
});

test("a log is followed through another node while its own is killed and comes back", async () => {
  const release = join(await tempDirectory(), "release");
  const talk = `echo one; until [ -e ${release} ]; do sleep 0.05; done; echo two`;
  const { id } = await rabbit.submit(bashTask(talk, { tags: ["node:badger"] }));
  const follower = createCli(rabbit.url).start(["logs", "-f", id]);
  await eventually("the first line", () => follower.out() === "one\n");
  await badger.kill("SIGKILL");
  await Promise.all([rabbit, otter].map((node) => sees(node, "badger dead")));
  const late = await createCli(otter.url).blanket("logs", "-f", id);
  expectFailed(late, 1, "only badger has this data, and it has been unreachable for ");
  badger = await badger.restart([]);
  writeFileSync(release, "");
  expect(await follower.ended).toEqual({ code: 0, out: "one\ntwo\n", err: "" });
});

test("one of three goes on alone, and holds what it can't decide until that is settled", async () => {
  const tags = ["node:badger"];
  const running = await rabbit.submit(bashTask("exec sleep 600", { tags }));
  const { pid } = await rabbit.reaches(running.id, "RUNNING");
  const waiting = await rabbit.submit(bashTask("exit 0", { tags: ["gpu"] }));
  await untilThreeVote(rabbit, waiting.id);
  await Promise.all([otter, badger].map((node) => node.kill("SIGKILL")));
  await sees(rabbit, "badger dead", "otter dead");

  const alone = await rabbit.submit(bashTask("exit 0"));
  expect(await rabbit.reaches(alone.id, "SUCCESS")).toMatchObject({ node: "rabbit" });

  expect(await rabbit.reaches(waiting.id, "HELD")).toMatchObject({
    reason: expect.stringMatching(
      /^2 of its 3 voters are unreachable \((badger, otter|otter, badger)\)$/,
    ),
  });
  expect(await rabbit.reaches(running.id, "HELD")).toMatchObject({
    reason: expect.stringMatching(
      /^badger has been unreachable for \S+; a second start is not safe$/,
    ),
  });
  const unsure = await rabbit.request("POST", "/task/", bashTask("exit 0", { key: "nightly" }));
  expect(unsure.status).toBe(202);
  const keyed = (await unsure.json()) as TaskView;
  expect(keyed).toMatchObject({
    state: "HELD",
    reason: expect.stringMatching(/^its key cannot be decided now: /),
  });

  const cli = createCli(rabbit.url);
  await cli.output("rm", "--force", waiting.id, running.id);
  const left = await listed(rabbit);
  expect(left.filter((line) => line.endsWith(" HELD"))).toEqual([`${keyed.id} HELD`]);

  [otter, badger] = await Promise.all([otter.restart([]), badger.restart([])]);
  await eventually("what was removed runs no more", () => !isAlive(pid));
  expect(await badger.reaches(keyed.id, "SUCCESS")).toMatchObject({ attempt: 1 });
  expect(await listedByAll()).toContain(`${keyed.id} SUCCESS`);
});

test("a node with another secret is refused and counted, and harms nothing", async () => {
  const [own] = await shownBy(rabbit);
  const address = own?.addresses[0] ?? "";
  const data = await tempDirectory();
  const http = `127.0.0.1:${await freePort()}`;
  const fox = createCli(rabbit.url).start(
    ["node", "--data", data, "--http", http, "--join", address],
    {
      BLANKET_NAME: "fox",
      BLANKET_SECRET: "5ec2e7".padEnd(64, "0"),
    },
  );
  onTestFinished(async () => {
    fox.child.kill("SIGKILL");
    await fox.ended;
    await removeAll(data);
  });
  await eventually("it is refused", async () => {
    return (await statusOf(rabbit.url)).network.refusedHandshakes > 0;
  });
  const metrics = await (await rabbit.request("GET", "/metrics")).text();
  expect(metrics).toMatch(/^blanket_handshakes_refused_total [1-9]/m);
  expect(metrics).toMatch(/^blanket_peer_rtt_seconds\{node="otter"\} \d/m);
  const { ready, problems, peers } = await eventually("it says so", () =>
    statusOf(`http://${http}`),
  );
  expect({ ready, problems, peers }).toEqual({
    ready: false,
    problems: [expect.stringContaining("secret may be wrong")],
    peers: [],
  });
  expect((await seen(rabbit)).toSorted()).toEqual(["badger alive", "otter alive", "rabbit alive"]);
  const { id } = await rabbit.submit(bashTask("exit 0"));
  await otter.reaches(id, "SUCCESS");
});

test("a dead node that is removed stays out, until a person joins it as a new one", async () => {
  const cli = createCli(rabbit.url);
  expectFailed(await cli.blanket("rm", "node", "badger"), 5, "badger is still running");
  const [before] = (await shownBy(badger)).filter(({ name }) => name === "badger");
  await badger.kill("SIGKILL");
  await sees(rabbit, "badger dead");
  expect(await cli.blanket("rm", "node", "badger", "-y")).toMatchObject({
    code: 0,
    out: expect.stringContaining("badger was permanently removed"),
  });
  for (const node of [rabbit, otter]) {
    await eventually("it is in no list", async () => (await seen(node)).length === 2);
  }

  const http = `127.0.0.1:${badger.port}`;
  const command = ["node", "--data", badger.dataDirectory, "--http", http];
  const ended = await cli.start(command, { BLANKET_NAME: "badger" }).ended;
  expect(ended).toMatchObject({ code: 1, err: expect.stringContaining("an operator removed it") });
  const [flag = ""] = /--rejoin \w+/.exec(ended.err) ?? [];
  const again = await cli.blanket(...command, "--join", (await cli.output("token")).trim());
  expectFailed(again, 5, flag);
  badger = await badger.restart(flag.split(" "));
  await sees(rabbit, "badger alive");
  const [after] = (await shownBy(rabbit)).filter(({ name }) => name === "badger");
  expect(after?.id).not.toBe(before?.id);
});

// The last one: nobody comes back after it.
test("one of three that stays alone says how to settle what it holds, and that works", async () => {
  const cli = createCli(rabbit.url);
  const wanted = await rabbit.submit(bashTask("exit 0", { tags: ["gpu"] }));
  const unwanted = await rabbit.submit(bashTask("exit 0", { tags: ["gpu"] }));
  for (const { id } of [wanted, unwanted]) await untilThreeVote(rabbit, id);
  await Promise.all([otter, badger].map((node) => node.kill("SIGKILL")));
  await sees(rabbit, "badger dead", "otter dead");
  await rabbit.request("POST", "/worker/", { tags: wanted.tags });
  const fresh = await rabbit.submit(bashTask("exit 0", { tags: ["gpu"] }));
  await rabbit.reaches(fresh.id, "SUCCESS");

  const settle = async ({ id }: TaskView, verb: string): Promise<string> => {
    const why = await cli.output("why", id);
    expect(why).toContain("is held: 2 of its 3 voters are unreachable");
    const [advice = ""] = new RegExp(`(?<=blanket )${verb} \\S+ \\S+`).exec(why) ?? [];
    return (await cli.output(...advice.split(" "), "-y", "-q")).trim();
  };
  await rabbit.reaches(await settle(wanted, "retry"), "SUCCESS");
  await rabbit.reaches(await settle(unwanted, "cancel"), "LOST");

  expect(await cli.blanket("rm", "node", "otter", "badger", "-y")).toMatchObject({ code: 0 });
  const keyed = await rabbit.request("POST", "/task/", bashTask("exit 0", { key: "weekly" }));
  await rabbit.reaches(((await keyed.json()) as TaskView).id, "SUCCESS");
  expect((await listed(rabbit)).filter((line) => line.endsWith(" HELD"))).toEqual([]);
});

/** Waits until the node lists these, each as its name and state. */
async function sees(node: TestNode, ...wanted: readonly string[]): Promise<void> {
  await eventually(`${node.url} sees ${wanted.join(", ")}`, async () => {
    const states = await seen(node);
    return wanted.every((each) => states.includes(each));
  });
}

/** All nodes that this one lists, each as its name and state. */
async function seen(node: TestNode): Promise<readonly string[]> {
  return (await shownBy(node)).map(({ name, state }) => `${name} ${state}`);
}

async function shownBy(node: TestNode): Promise<readonly NodeView[]> {
  return (await (await node.request("GET", "/node/")).json()) as NodeView[];
}

async function statusOf(url: string): Promise<NodeStatus> {
  return (await (await fetch(`${url}/ops/status/`)).json()) as NodeStatus;
}

/** What each node lists, once they all list the same. */
function listedByAll(): Promise<readonly string[]> {
  return eventually("all nodes list the same", async () => {
    const [first = [], ...others] = await Promise.all([rabbit, otter, badger].map(listed));
    return others.every((each) => each.join() === first.join()) && first;
  });
}

/** What `blanket ps -a` lists there, each as its id and state. */
async function listed({ url }: TestNode): Promise<readonly string[]> {
  const lines = await createCli(url).output("ps", "-a", "--template", "{{.id}} {{.state}}");
  return lines.split("\n").filter((line) => line !== "");
}
