/**
 * Goal: a node whose disk was set back, or copied with its key, does not go on with votes that it
 * has taken back, or beside the other one: it says why it ends, and comes back as another node.
 * Method: of three real nodes one is started again on copies of its data directory.
 *
 * @module-tag smoke
 */
import { cpSync, rmSync } from "node:fs";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import type { NodeView } from "../../src/core/membership/node-view.ts";
import { createCli, type Started } from "../support/cli.ts";
import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { freePort, removeAll, type TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";

/** Each in turn has a link to the others, for 10 s or more, until one is told. */
const noticedMs = 60_000;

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
afterAll(() => Promise.all([rabbit, otter, badger].map((node) => node?.dispose())));

test("one that was set back to before its last starts ends, and comes back as another", async () => {
  const before = await ownId(badger);
  await badger.kill("SIGTERM");
  const copy = await copyOf(badger.dataDirectory);
  for (const boot of [2, 3]) {
    badger = await badger.restart([]);
    // A rollback is only noticed if the cluster has seen a later start. "Alive" does not show that:
    // it can still describe the previous start, until rabbit learns that it has ended.
    await eventually(`rabbit has seen start ${boot}`, async () =>
      (await members()).some((node) => node.id === before && node.boot === boot),
    );
    await badger.kill("SIGTERM");
  }
  expect(await (await startOn(copy)).ended).toMatchObject({
    code: 1,
    err: expect.stringContaining("was restored from an older copy, or"),
  });
  await startOn(copy);
  await eventually("it is there as another node", async () => {
    const ids = await idsOf("badger");
    return ids.length === 1 && ids[0] !== before;
  });
});

test("a machine and its copy end up as two nodes", { timeout: 2 * noticedMs }, async () => {
  const original = await ownId(otter);
  otter.process.kill("SIGSTOP");
  const copy = await copyOf(otter.dataDirectory);
  otter.process.kill("SIGCONT");
  expect(await (await startOn(copy, "fox")).ended).toMatchObject({
    code: 1,
    err: expect.stringContaining("is a copy of the data directory of otter"),
  });
  await startOn(copy, "fox");
  const bothIds = async () => {
    const [one, other] = await Promise.all([idsOf("otter"), idsOf("fox")]);
    return one.length === 1 && other.length === 1 && [...one, ...other];
  };
  const ids = await eventually("both are there", bothIds, noticedMs);
  expect(new Set(ids).size).toBe(2);
  expect(ids[0]).toBe(original);
});

async function members(): Promise<readonly NodeView[]> {
  return (await (await rabbit.request("GET", "/node/")).json()) as readonly NodeView[];
}

/** Asks the node itself, because rabbit suspects one that has stalled for a second. */
async function ownId(node: TestNode): Promise<string> {
  const [own] = (await (await node.request("GET", "/node/")).json()) as [NodeView];
  return own.id;
}

/** The ids of nodes of that name that are alive, as rabbit sees them. */
async function idsOf(wanted: string): Promise<readonly string[]> {
  const shown = await members();
  return shown.flatMap(({ id, name, state }) => (name === wanted && state === "alive" ? [id] : []));
}

/** As another machine would have it: no process comes along. */
async function copyOf(dataDirectory: string): Promise<string> {
  const copy = `${await tempDirectory()}/data`;
  cpSync(dataDirectory, copy, { recursive: true });
  rmSync(`${copy}/keeper`, { recursive: true, force: true });
  return copy;
}

async function startOn(dataDirectory: string, name = "badger"): Promise<Started> {
  const http = `127.0.0.1:${await freePort()}`;
  const args = ["node", "--data", dataDirectory, "--http", http];
  const started = createCli(rabbit.url).start(args, { BLANKET_NAME: name });
  onTestFinished(async () => {
    started.child.kill("SIGKILL");
    await started.ended;
    await removeAll(dataDirectory);
  });
  return started;
}
