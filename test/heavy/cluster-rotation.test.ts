/**
 * Goal: `blanket token rotate` revokes older join tokens while work goes on, survives a node that
 * is killed halfway, and lets a member that was away rejoin with its identity and data.
 * Method: three real nodes, two of which keep their first join token on the command line.
 *
 * @module-tag smoke
 */
import { readFileSync, watch } from "node:fs";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import type { StatusView } from "../../src/contract/routes/operations.ts";
import { validSecrets } from "../../src/core/access/keyring.ts";
import type { NodeView, Rotation } from "../../src/core/membership/node-view.ts";
import { createCli } from "../support/cli.ts";
import { joinTestCluster, startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { freePort, removeAll, type TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";

let rabbit: TestNode;
let otter: TestNode;
let badger: TestNode;
let firstToken: string;
let clusterId: string;

beforeAll(async () => {
  [rabbit, otter, badger] = await startTestCluster([
    { name: "rabbit" },
    { name: "otter" },
    { name: "badger" },
  ]);
  firstToken = (await createCli(rabbit.url).output("token")).trim();
  clusterId = clusterFile(rabbit).id;
});
afterAll(() => Promise.all([rabbit, otter, badger].map((node) => node?.dispose())));

test("two rotations at once interrupt no work, and revoke the first token", async () => {
  const tasks = [rabbit, otter, badger].map((node) => node.submit({ type: "echo_task" }));
  const rotations = await Promise.all([rotate(rabbit), rotate(otter)]);
  for (const rotation of rotations) {
    expect(rotation).toMatchObject({ nodes: ["badger", "otter", "rabbit"], away: [] });
  }
  for (const { id } of await Promise.all(tasks)) await badger.reaches(id, "SUCCESS");
  await untilOneCluster();

  const data = await tempDirectory();
  const url = `http://127.0.0.1:${await freePort()}`;
  const args = ["node", "--data", data, "--http", url.slice(7), "--join", firstToken];
  const fox = createCli(rabbit.url).start(args, { BLANKET_NAME: "fox" });
  onTestFinished(async () => {
    fox.child.kill("SIGKILL");
    await fox.ended;
    await removeAll(data);
  });
  await eventually("it says why it cannot join", async () =>
    (await statusOf({ url })).problems
      .join()
      .includes("older than the last `blanket token rotate`"),
  );
  expect(await nodesOf(rabbit)).toHaveLength(3);
});

test.each(["rabbit", "otter"])("%s is killed while rabbit rotates", async (name) => {
  const victim = name === "rabbit" ? rabbit : otter;
  const stored = Promise.withResolvers<void>();
  const watcher = watch(victim.dataDirectory, (_event, file) => {
    if (file === "cluster.json") stored.resolve(victim.kill("SIGKILL"));
  });
  const answer = rabbit.request("POST", "/cluster/rotate-secret").catch(() => undefined);
  await stored.promise;
  watcher.close();
  await answer;
  await badger.reaches((await badger.submit({ type: "echo_task" })).id, "SUCCESS");

  // With the arguments of its first start: otter's include the first token.
  if (name === "rabbit") rabbit = await rabbit.restart();
  else {
    otter = await otter.restart();
    // A restarted node is ready before it has dialled, and a rotation waits only for a member that
    // has been away for less than the grace period.
    await eventually("rabbit sees otter again", async () =>
      (await nodesOf(rabbit)).every(({ state }) => state === "alive"),
    );
  }
  expect(await rotate(rabbit)).toMatchObject({ nodes: ["badger", "otter", "rabbit"], away: [] });
  await untilOneCluster();
});

test("a member that was away is named, and rejoins with its identity and data", async () => {
  const [before] = await nodesOf(badger);
  const { id } = await badger.submit({ type: "echo_task", tags: ["nobody"] });
  await badger.kill("SIGKILL");
  const { code, out, err } = await createCli(otter.url).blanket("token", "rotate");
  expect({ code, err }).toEqual({ code: 0, err: expect.stringContaining("badger was away") });
  const doctor = (node: TestNode) => createCli(node.url).blanket("doctor");
  expect((await doctor(rabbit)).out).toContain("badger missed a rotation");

  badger = await badger.restart();
  await eventually("badger knows that it is rejected", async () =>
    (await doctor(badger)).out.includes("rejected its cluster secret"),
  );
  await eventually("badger advises no removal", async () => {
    const report = (await doctor(badger)).out;
    return !report.includes("rm node");
  });
  expect(await createCli(badger.url).blanket("rm", "node", "rabbit", "-y")).toMatchObject({
    code: 5,
  });
  expect((await statusOf(rabbit)).problems).toEqual([]);
  await badger.kill("SIGTERM");
  badger = await badger.restart(["--join", out.trim()]);
  await untilOneCluster();
  expect((await nodesOf(badger))[0]?.id).toBe(before?.id);
  expect(await badger.task(id)).toMatchObject({ state: "WAITING" });

  const hare = await joinTestCluster(badger, { name: "hare" });
  onTestFinished(hare.dispose);
  expect(clusterFile(hare).id).toBe(clusterId);
});

async function rotate({ url }: TestNode): Promise<Rotation> {
  const { code, out, err } = await createCli(url).blanket("token", "rotate", "--json");
  expect(code, err).toBe(0);
  return JSON.parse(out) as Rotation;
}

async function untilOneCluster(): Promise<void> {
  await eventually("all nodes are connected and accept only the same secret", async () => {
    for (const node of [rabbit, otter, badger]) {
      const { id, keyring } = clusterFile(node);
      expect([id, validSecrets(keyring)]).toEqual([clusterId, [clusterFile(rabbit).secret]]);
      const { network, problems } = await statusOf(node);
      expect(network["connected"]).toHaveLength(2);
      expect(problems).toEqual([]);
    }
    return true;
  });
}

function clusterFile({ dataDirectory }: TestNode) {
  return JSON.parse(readFileSync(`${dataDirectory}/cluster.json`, "utf8"));
}

async function statusOf({ url }: { readonly url: string }): Promise<StatusView> {
  return (await (await fetch(`${url}/ops/status/`)).json()) as StatusView;
}

async function nodesOf(node: TestNode): Promise<readonly NodeView[]> {
  return (await (await node.request("GET", "/node/")).json()) as readonly NodeView[];
}
