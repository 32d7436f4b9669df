/**
 * Goal: a removed node starts again only with the code of that very removal.
 * Method: the steps of a start and of an exit on one data directory, with a store in memory.
 */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";

import { beforeEach, expect, test } from "vitest";

import { openLevelStore } from "../../../src/adapters/store-level/store-level.ts";
import { removedFilePath } from "../../../src/config/removed-file.ts";
import type { NodeConfig } from "../../../src/contract/config/config.ts";
import type { BlanketError } from "../../../src/core/errors.ts";
import type { NodeId } from "../../../src/core/ids.ts";
import { placeholderMember } from "../../../src/core/membership/member.ts";
import { claimIdentity, readFormerId } from "../../../src/node/identity.ts";
import { assertNotRetired, clearRemoval, recordRemoval } from "../../../src/node/removal.ts";
import { whyOver } from "../../../src/node/why-over.ts";
import type { Store } from "../../../src/ports/store.ts";
import { createSilentLog } from "../../doubles/silent-log.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const log = createSilentLog();
const refused = { code: "NODE_REMOVED" };
let home: NodeConfig;
let store: Store;

beforeEach(async () => {
  home = { name: "badger", dataDirectory: await tempDirectory() } as NodeConfig;
  store = await openLevelStore({ log }, { directory: home.dataDirectory, module: "memory-level" });
});

async function start(rejoin?: string): Promise<NodeId> {
  await clearRemoval(home, rejoin);
  const { nodeId } = await claimIdentity({ log, store }, home.dataDirectory);
  await assertNotRetired(store, home, nodeId);
  return nodeId;
}

function refusedCode(): Promise<string> {
  return start().then(
    () => expect.fail("it started"),
    (error: BlanketError) => String(error.details["rejoin"]),
  );
}

test("a code works for one removal, and does nothing to a healthy node", async () => {
  const first = await start();
  const code = await recordRemoval(home, first);
  await expect(start()).rejects.toMatchObject({ ...refused, details: { rejoin: code } });
  await expect(start("")).rejects.toMatchObject(refused);
  const second = await start(code);
  expect(second).not.toBe(first);
  expect(await readFormerId(store)).toBeUndefined();
  expect(await start(code)).toBe(second);
  await recordRemoval(home, second);
  await expect(start(code)).rejects.toMatchObject(refused);
});

test("an empty file holds too, and its code discards an identity that a crash has left", async () => {
  const first = await start();
  writeFileSync(removedFilePath(home.dataDirectory), "");
  expect(await start(await refusedCode())).not.toBe(first);
});

test("a removal that reached only the store holds", async () => {
  const id = await start();
  const value = { member: placeholderMember(id), status: "retired" } as const;
  await store.write([{ kind: "put", table: "member", key: id, value }]);
  expect(await start(await refusedCode())).not.toBe(id);
});

test("a node that cannot write the file keeps the identity that the cluster rejects", async () => {
  const id = await start();
  mkdirSync(`${removedFilePath(home.dataDirectory)}.new`);
  const error = await whyOver({ store }, { ...home, isTemporary: false }, id, "retired");
  expect(error.code).toBe("IDENTITY_OVER");
  expect(await start()).toBe(id);
});

test.each([
  ["retired", true],
  ["cloned", false],
  ["rolled-back", false],
] as const)("%s, temporary: %s, leaves no file", async (reason, isTemporary) => {
  await whyOver({ store }, { ...home, isTemporary }, await start(), reason);
  expect(existsSync(removedFilePath(home.dataDirectory))).toBe(false);
});
