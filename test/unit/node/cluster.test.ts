/**
 * Goal: a data directory keeps its cluster from start to start, joins another only while it holds
 * no tasks, and says what to do otherwise.
 * Method: starts on one directory with a store in memory; files are looked at and damaged.
 */
import { chmodSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { beforeEach, describe, expect, test } from "vitest";

import { openLevelStore } from "../../../src/adapters/store-level/store-level.ts";
import { clusterOf } from "../../../src/contract/config/cluster.ts";
import type { JoinOptions } from "../../../src/contract/config/config.ts";
import { parseJoinToken } from "../../../src/contract/config/join-token.ts";
import { keyringOf, mergeKeyrings, withOlderRevoked } from "../../../src/core/access/keyring.ts";
import { hexOf } from "../../../src/core/ids.ts";
import type { TableName } from "../../../src/core/store/tables.ts";
import { createKeyringFile } from "../../../src/node/cluster-file.ts";
import { claimCluster, joinToken } from "../../../src/node/cluster.ts";
import { sha256 } from "../../../src/node/sha256.ts";
import type { Store, StoreOperation } from "../../../src/ports/store.ts";
import { createSilentLog } from "../../doubles/silent-log.ts";
import { oneOfEach, storedTask } from "../../support/stored.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const secret = new Uint8Array(32).fill(7);
const other = new Uint8Array(32).fill(8);
const [otter, hare] = ["/dns/otter/tcp/8774", "/dns/hare/tcp/8774"];

let dataDirectory: string;
let store: Store;
let log = createSilentLog();

beforeEach(async () => {
  dataDirectory = await tempDirectory();
  log = createSilentLog();
  store = await openLevelStore({ log }, { directory: dataDirectory, module: "memory-level" });
});

test("a temporary node keeps the secret in memory only, also after a rotation", async () => {
  const config = { dataDirectory, join: { secret, addresses: [otter] }, secret: undefined };
  const home = { ...config, isTemporary: true };
  const cluster = await claimCluster({ log }, home, store);
  const file = createKeyringFile(home, cluster);
  const rotated = keyringOf(cluster.id, { generation: 1, secret: hexOf(other) });
  await file.write(rotated);
  expect(file.read().active).toEqual(rotated.active);
  expect(readdirSync(dataDirectory)).not.toContain("cluster.json");
});

/** A start, with what was given for `--join` and for the secret. */
function start(wish: Partial<JoinOptions> = {}, given?: Uint8Array) {
  const config = { dataDirectory, join: { secret: undefined, addresses: [], ...wish } };
  return claimCluster({ log }, { ...config, secret: given }, store);
}

const path = () => join(dataDirectory, "cluster.json");

/** A task, and this node's vote on it. */
async function holdTask(): Promise<void> {
  const { id } = storedTask(1);
  await store.write([
    { kind: "put", table: "task", key: id, value: storedTask(1) },
    { kind: "put", table: "register", key: `${id}/0`, value: oneOfEach.register },
  ]);
}

async function expectTaskKept(): Promise<void> {
  const { id } = storedTask(1);
  expect(await store.get("task", id)).toEqual(storedTask(1));
  expect(await store.get("register", `${id}/0`)).toEqual(oneOfEach.register);
}

describe("a node that was told nothing", () => {
  test("begins a cluster of its own and stays in it", async () => {
    const first = await start();
    expect(first).toEqual({ ...clusterOf(sha256, first.secret), seeds: [] });
    expect(first.secret).toHaveLength(32);
    await holdTask();
    const written = statSync(path()).mtimeMs;
    expect(await start()).toEqual(first);
    expect(statSync(path()).mtimeMs).toBe(written);
    expect(log.entries).toEqual([]);
  });

  test("keeps its secret to its owner, also where a copy was put back", async () => {
    await start();
    expect(statSync(path()).mode & 0o777).toBe(0o600);
    expect(readdirSync(dataDirectory)).toEqual(["cluster.json"]);
    chmodSync(path(), 0o644);
    await start();
    expect(statSync(path()).mode & 0o777).toBe(0o600);
  });

  test("goes on with its tasks in a new cluster where cluster.json is gone", async () => {
    const first = await start();
    await holdTask();
    rmSync(path());
    expect((await start()).id).not.toBe(first.id);
    expect(log.entries).toMatchObject([{ level: "warn", fields: { before: first.id } }]);
    await expectTaskKept();
  });

  test("goes back to its cluster with its tasks, however often cluster.json was gone", async () => {
    const before = await start({ secret });
    await holdTask();
    for (let loss = 0; loss < 2; loss += 1) {
      rmSync(path());
      await start();
      await start();
    }
    await expect(start({ secret: other })).rejects.toMatchObject({ code: "CLUSTER_FOREIGN" });
    expect(await start({ secret })).toEqual(before);
    expect(await start()).toEqual(before);
    await expectTaskKept();

    rmSync(path());
    await start();
    expect(await start({ secret })).toEqual(before);
  });

  test("forgets the cluster that it lost once it has left without tasks", async () => {
    await start({ secret });
    await holdTask();
    rmSync(path());
    await start();
    await store.write([{ kind: "delete", table: "task", key: storedTask(1).id }]);
    await start({ secret: other });
    await holdTask();
    await expect(start({ secret })).rejects.toMatchObject({ code: "CLUSTER_FOREIGN" });
  });

  test("keeps its tasks where the store can't say whose they are", async () => {
    const first = await start();
    await holdTask();
    await store.write([{ kind: "delete", table: "meta", key: "cluster" }]);
    expect(await start()).toEqual(first);
    await expectTaskKept();
  });

  test("is not started beside a damaged cluster.json", async () => {
    await start();
    writeFileSync(path(), readFileSync(path(), "utf8").replace(/"secret": "./, '"secret": "x'));
    await expect(start()).rejects.toMatchObject({
      code: "STORE_UNREADABLE",
      message: expect.stringContaining("cluster.json is not a valid cluster file; restore it"),
    });
  });
});

describe("a node that is to join", () => {
  test("is in the cluster of the token, and needs it once", async () => {
    const joined = await start({ secret, addresses: [otter] });
    expect(joined).toEqual({ ...clusterOf(sha256, secret), seeds: [otter] });
    expect(await start()).toEqual(joined);
  });

  test("takes the secret from beside the address; the token's own goes first", async () => {
    expect((await start({ addresses: [otter] }, secret)).secret).toEqual(secret);
    expect((await start({ secret: other }, secret)).secret).toEqual(other);
  });

  test("is refused an address without a secret, unless it is a member already", async () => {
    await expect(start({ addresses: [otter] })).rejects.toMatchObject({
      code: "CONFIG_INVALID",
      message: expect.stringContaining("use the join token that `blanket token` prints"),
    });
    await start({ secret, addresses: [otter] });
    await holdTask();
    expect((await start({ addresses: [hare] })).seeds).toEqual([hare, otter]);
    expect((await start({ secret, addresses: [hare] })).seeds).toEqual([hare, otter]);
  });

  test("leaves its old cluster where it holds no tasks", async () => {
    const before = await start();
    // Nobody in the other one knows it under its name yet.
    const known = ["name", "synced"];
    await store.write(known.map((key) => ({ kind: "put", table: "meta", key, value: 1 }) as const));
    const joined = await start({ secret, addresses: [otter] });
    expect(await store.getMany("meta", known)).toEqual([undefined, undefined]);
    expect(joined.id).not.toBe(before.id);
    expect(await start()).toEqual(joined);
    expect(log.entries).toMatchObject([{ fields: { before: before.id, now: joined.id } }]);
  });

  test("leaves everything of its old cluster there, and keeps its own workers", async () => {
    await start();
    const { task: _task, meta: _meta, ...tables } = oneOfEach;
    for (const [table, value] of Object.entries(tables)) {
      if (table !== "pending")
        await store.write([{ kind: "put", table, key: "a", value } as StoreOperation]);
    }
    await start({ secret });
    const left = [];
    for (const table of Object.keys(tables) as TableName[]) {
      for await (const { key } of store.scan(table)) left.push(`${table} ${key}`);
    }
    expect(left).toEqual(["journal a", "worker a"]);
  });

  test("stays where it holds a submission whose key could not be decided", async () => {
    await start();
    const { pending } = oneOfEach;
    await store.write([{ kind: "put", table: "pending", key: pending.id, value: pending }]);
    await expect(start({ secret })).rejects.toMatchObject({ code: "CLUSTER_FOREIGN" });
  });

  test("stays in its old cluster where it holds tasks, and is told the choices", async () => {
    const before = await start();
    await holdTask();
    await expect(start({ secret })).rejects.toMatchObject({
      code: "CLUSTER_FOREIGN",
      message: `${dataDirectory} holds tasks of another cluster; omit --join and the secret to stay in that cluster, or use a new --data directory to join this one.`,
    });
    expect(await start()).toEqual(before);
  });

  test("stays where it holds tasks from before there were clusters", async () => {
    await holdTask();
    await expect(start({ secret })).rejects.toMatchObject({ code: "CLUSTER_FOREIGN" });
    await expect(start()).resolves.toMatchObject({ seeds: [] });
  });

  test("is back in its cluster where cluster.json was lost", async () => {
    const before = await start({ secret });
    await holdTask();
    rmSync(path());
    expect(await start({ secret })).toEqual(before);
    expect(log.entries).toEqual([]);
  });
});

describe("after a rotation", () => {
  const { id } = clusterOf(sha256, secret);
  const rotated = { cluster: id, generation: 1 };
  const next = { generation: 1, secret: hexOf(other) };

  test("a member ignores the old secret in its configuration", async () => {
    const file = createKeyringFile({ dataDirectory }, await start({ secret }));
    await holdTask();
    await file.write(withOlderRevoked(file.read(), next));
    for (const again of [await start(), await start({ secret }), await start({}, secret)]) {
      expect(again).toMatchObject({ id, secret: other });
      expect(parseJoinToken(sha256, joinToken(again, []))).toMatchObject({
        secret: other,
        rotated,
      });
    }
  });

  test("a member that was away takes the new token, and keeps its tasks and identity", async () => {
    await start({ secret });
    await holdTask();
    await store.write([{ kind: "put", table: "meta", key: "storeId", value: "mine" }]);
    await start({ secret: other, rotated });
    expect(await start({ secret })).toMatchObject({ id, secret: other });
    expect(await store.get("meta", "storeId")).toBe("mine");
    await expectTaskKept();
  });

  test("a node that joined with the bare secret keeps its tasks under the real id", async () => {
    const file = createKeyringFile({ dataDirectory }, await start({}, other));
    await holdTask();
    await file.write(mergeKeyrings(file.read(), keyringOf(id, next)));
    expect(await start({}, other)).toMatchObject({ id, secret: other });
    expect(await start()).toMatchObject({ id, secret: other });
    expect(log.entries).toEqual([]);
  });

  test("a token of another rotated cluster is refused", async () => {
    await start();
    await holdTask();
    await expect(start({ secret: other, rotated })).rejects.toMatchObject({
      code: "CLUSTER_FOREIGN",
    });
  });
});

test("a join token has the secret, and addresses that others reach", () => {
  const addresses = ["/ip4/127.0.0.1/tcp/8774", otter];
  const token = joinToken(clusterOf(sha256, secret), addresses);
  expect(parseJoinToken(sha256, token)).toEqual({ secret, addresses: [otter] });
});

describe("the other members in a join token", () => {
  const at = (host: string, port = 8774) => `/ip4/${host}/tcp/${port}`;
  const member = (hosts: string, connected?: string) => ({
    announced: hosts.split(" ").map((host) => at(host)),
    connected,
  });
  const tokenOf = (own: readonly string[], others: Parameters<typeof joinToken>[2]) =>
    joinToken(clusterOf(sha256, secret), own, others);
  const seedsOf = (...given: Parameters<typeof tokenOf>) =>
    parseJoinToken(sha256, tokenOf(...given))?.addresses;

  test("take turns, with the address that is known to work first, and no bridge or loopback", () => {
    const others = [
      member("172.17.0.1 10.1.0.2 10.0.0.2 127.0.0.1", "10.0.0.2"),
      member("172.17.0.1 10.0.0.3"),
      member("127.0.0.2", "10.0.0.4"),
    ];
    expect(seedsOf([at("10.0.0.1")], others)).toEqual(
      ["10.0.0.1", "10.0.0.2", "10.0.0.3", "10.1.0.2"].map((host) => at(host)),
    );
  });

  test("have loopback addresses only if the whole token is for one machine", () => {
    const near = { announced: [at("127.0.0.1", 2)], connected: "127.0.0.1" };
    const far = { announced: [at("127.0.0.1", 3)], connected: "10.0.0.3" };
    expect(seedsOf([at("127.0.0.1")], [near, far])).toEqual([at("127.0.0.1"), ...near.announced]);
    expect(seedsOf([at("10.0.0.1")], [near, far])).toEqual([at("10.0.0.1")]);
  });

  test("are not crowded out, and keep the token short", () => {
    const many = (last: number) => Array.from({ length: 30 }, (_, net) => `10.${net}.0.${last}`);
    const own = many(1).map((host) => at(host));
    const others = Array.from({ length: 100 }, (_, index) => member(many(index + 2).join(" ")));
    expect(seedsOf(own, others)?.slice(8)).toEqual([2, 3, 4, 5].map((n) => at(`10.0.0.${n}`)));
    expect(tokenOf(own, others).length).toBeLessThan(500);
  });
});
