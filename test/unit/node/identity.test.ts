/**
 * Goal: an identity goes on only with the database that holds its votes, and never counts its
 * starts from the beginning again.
 * Method: starts on one data directory, with stores in memory that stand for what became of it.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";

import { beforeEach, expect, test } from "vitest";

import { openLevelStore } from "../../../src/adapters/store-level/store-level.ts";
import { claimCluster } from "../../../src/node/cluster.ts";
import { claimIdentity, readFormerId } from "../../../src/node/identity.ts";
import type { Store } from "../../../src/ports/store.ts";
import { createSilentLog } from "../../doubles/silent-log.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

let dataDirectory: string;
let log = createSilentLog();

beforeEach(async () => {
  dataDirectory = await tempDirectory();
  log = createSilentLog();
});

async function emptyStore(): Promise<Store> {
  return openLevelStore({ log }, { directory: await tempDirectory(), module: "memory-level" });
}

const start = (store: Store) => claimIdentity({ log, store }, dataDirectory);

test("a first start makes one identity, which the next ones keep", async () => {
  const store = await emptyStore();
  const first = await start(store);
  expect(log.entries).toMatchObject([{ level: "info", fields: { node: first.nodeId } }]);
  expect(await start(store)).toEqual({ ...first, minted: false });
});

test("a database that was moved away takes the identity with it", async () => {
  const first = await start(await emptyStore());
  const store = await emptyStore();
  const second = await start(store);
  expect(second.nodeId).not.toBe(first.nodeId);
  expect((await start(store)).nodeId).toBe(second.nodeId);
});

test("the id that peers know is noted through repeated damage, until the key is deleted", async () => {
  const first = await start(await emptyStore());
  const store = await emptyStore();
  await start(store);
  await store.write([{ kind: "delete", table: "meta", key: "storeId" }]);
  await start(store);
  expect(await readFormerId(store)).toBe(first.nodeId);
  rmSync(join(dataDirectory, "node.key"));
  await start(store);
  expect(await readFormerId(store)).toBeUndefined();
});

test("a database without its key gets one new identity, which counts its own starts", async () => {
  const store = await emptyStore();
  await start(store);
  await store.write([{ kind: "put", table: "meta", key: "boot", value: 7 }]);
  rmSync(join(dataDirectory, "node.key"));
  log = createSilentLog();
  const second = await start(store);
  expect(log.entries).toMatchObject([{ level: "info", fields: { node: second.nodeId } }]);
  expect(await store.get("meta", "boot")).toBeUndefined();
});

test("a node that leaves its cluster leaves its identity there, whose votes it forgets", async () => {
  const store = await emptyStore();
  const config = { dataDirectory, join: { secret: undefined, addresses: [] } };
  await claimCluster({ log }, { ...config, secret: undefined }, store);
  const first = await start(store);
  await claimCluster({ log }, { ...config, secret: new Uint8Array(32) }, store);
  expect((await start(store)).nodeId).not.toBe(first.nodeId);
});
