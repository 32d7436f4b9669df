/**
 * Goal: `blanket worker --node` has as many workers at another node as it says, whichever node goes
 * away meanwhile, and leaves none behind. Workers of another node are changed like own ones.
 * Method: two real nodes that are killed in turn, and the command, which asks one for workers of
 * the other.
 *
 * @module-tag smoke
 */
import { afterAll, beforeAll, expect, test } from "vitest";

import type { WorkerView } from "../../src/core/worker.ts";
import { createCli, type Started } from "../support/cli.ts";
import { joinTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { bashTask } from "../support/tasks.ts";

let rabbit: TestNode;
let otter: TestNode;
let command: Started;

beforeAll(async () => {
  rabbit = await startTestNode({ environment: { BLANKET_NAME: "rabbit" } });
  otter = await joinTestCluster(rabbit, { name: "otter" });
  command = createCli(rabbit.url).start(["worker", "-t", "gpu", "-n", "2", "--node", "otter"]);
  // It tries again only once it has had them.
  await eventually("it has them", () => command.out().includes("Ctrl-C to remove them"));
});

afterAll(async () => {
  command.child.kill("SIGKILL");
  await Promise.all([rabbit, otter].map((node) => node.dispose()));
});

async function workersOfOtter(): Promise<readonly WorkerView[]> {
  const workers = (await (await otter.request("GET", "/worker/")).json()) as WorkerView[];
  return workers.filter(({ node, kind }) => node === "otter" && kind === "attached");
}

/** Those that are there once none of `before` is left, and the command has heard of them. */
function othersThan(before: readonly WorkerView[]): Promise<readonly WorkerView[]> {
  const old = new Set(before.map(({ id }) => id));
  return eventually("they are given again", async () => {
    const now = await workersOfOtter();
    const areNew = now.every(({ id }) => !old.has(id) && command.out().includes(id));
    return now.length > 0 && areNew && now;
  });
}

test("a worker of the other node is drained, which waits for its task, and restarted", async () => {
  const cli = createCli(rabbit.url);
  const { id } = await otter.submit(bashTask("exec sleep 600", { tags: ["node:otter"] }));
  const { workerId } = await otter.reaches(id, "RUNNING");
  const drain = cli.start(["worker", "drain", workerId, "--json"]);
  await new Promise((resolve) => drain.child.stderr?.once("data", resolve));
  expect(await cli.output("worker", "pause", workerId)).toContain("pauses after its task");
  expect(await cli.output("ls", "workers")).toMatch(new RegExp(`${workerId} .*running,pausing`));
  await otter.request("PUT", `/task/${id}/cancel`);
  const { out, err } = await drain.ended;
  expect(err).toContain(`${workerId} is still running`);
  expect(JSON.parse(out)).toMatchObject({ state: "paused", task: null });
  expect(await cli.output("worker", "restart", workerId)).toBe(`${workerId} is accepting tasks\n`);
  const again = await rabbit.request("PUT", `/worker/${workerId}/restart`);
  expect(await again.json()).toMatchObject({ state: "idle" });
});

test("an external worker of the other node is told where to claim", async () => {
  const added = await fetch(`${otter.url}/worker/`, { method: "POST", body: '{"external": true}' });
  const [worker] = (await added.json()) as WorkerView[];
  const answer = await rabbit.request("POST", `/task/claim/${worker?.id}`);
  expect([answer.status, await answer.json()]).toMatchObject([
    409,
    { error: expect.stringContaining("belongs to the node otter"), details: { node: "otter" } },
  ]);
  expect((await rabbit.request("POST", "/task/claim/otter-external-99")).status).toBe(404);
});

test("the node that was asked is killed: they end, and are given again once", async () => {
  const before = await workersOfOtter();
  await rabbit.kill("SIGKILL");
  await eventually("they are gone", async () => (await workersOfOtter()).length === 0);
  rabbit = await rabbit.restart([]);
  expect(await othersThan(before)).toHaveLength(2);
});

test.each(["SIGKILL", "SIGTERM"] as const)(
  "their node gets %s: they are given again",
  async (signal) => {
    const before = await workersOfOtter();
    await otter.kill(signal);
    otter = await otter.restart([]);
    expect(await othersThan(before)).toHaveLength(2);
  },
);

test("the command ends: they do, too", async () => {
  command.child.kill("SIGINT");
  expect(await command.ended).toMatchObject({ code: 0 });
  await eventually("they are gone", async () => (await workersOfOtter()).length === 0);
});
