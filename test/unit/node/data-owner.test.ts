/**
 * Goal: a node never starts on another machine's data, and always on its own or on a copy.
 * Method: real directories, and made-up machines.
 */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "vitest";

import {
  isSameMachine,
  machineKey,
  networkFileSystemOf,
  ownerOf,
  ownerRecordPath,
} from "../../../src/config/machine.ts";
import { enterDataDirectory, owningMachine } from "../../../src/node/data-owner.ts";
import { readInstallation } from "../../../src/node/own-build.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const rabbit = { id: "1", name: "rabbit" };
const otter = { id: "2", name: "otter.lab" };

async function start(data: string, machine: Parameters<typeof enterDataDirectory>[1]) {
  const onLocked = await enterDataDirectory(data, machine);
  await onLocked();
}

it.each([
  [{ id: "1", name: "hare" }, true],
  [{ id: "3", name: "rabbit" }, true],
  [{ name: "rabbit.lab" }, true],
  [{ id: "3", name: "rabbit.lab" }, false],
  [{ name: "otter" }, false],
])("compares rabbit with %j", (other, isSame) => {
  expect([isSameMachine(rabbit, other), isSameMachine(other, rabbit)]).toEqual([isSame, isSame]);
});

it("gives clones with one id different keys", () => {
  expect(machineKey(rabbit)).not.toBe(machineKey({ ...rabbit, name: "hare" }));
});

it("refuses another machine without a change, until the record is deleted", async () => {
  const data = await tempDirectory();
  await start(data, rabbit);
  await expect(start(data, otter)).rejects.toMatchObject({
    code: "STORE_FOREIGN",
    details: { owner: "rabbit" },
    message: expect.stringContaining("--data ~/.local/share/blanket-otter;"),
  });
  expect([ownerOf(data), readdirSync(data)]).toEqual([rabbit, ["machine.json"]]);
  rmSync(ownerRecordPath(data));
  await start(data, otter);
  expect(ownerOf(data)).toEqual(otter);
});

it("lets one of two machines have a new directory", async () => {
  const data = join(await tempDirectory(), "data");
  const machines = [rabbit, otter];
  const results = await Promise.allSettled(machines.map((each) => enterDataDirectory(data, each)));
  const winners = machines.filter((_each, at) => results[at]?.status === "fulfilled");
  expect(winners).toEqual([ownerOf(data)]);
});

it("claims an older version's directory only with the store's lock", async () => {
  const data = await tempDirectory();
  writeFileSync(join(data, "cluster.json"), "");
  const onLocked = await enterDataDirectory(data, otter);
  expect(ownerOf(data)).toBeUndefined();
  await onLocked();
  expect(ownerOf(data)).toEqual(otter);
});

it("follows a new name, and takes over a copy", async () => {
  const data = await tempDirectory();
  const copy = await tempDirectory();
  const renamed = { ...rabbit, name: "hare" };
  await start(data, rabbit);
  await start(data, renamed);
  cpSync(data, copy, { recursive: true });
  expect(ownerOf(copy)).toBeUndefined();
  await start(copy, otter);
  expect([ownerOf(data), ownerOf(copy)]).toEqual([renamed, otter]);
});

it.each(["", "null", "[]", '{"format":1,"na'])("replaces the damaged record %j", async (text) => {
  const data = await tempDirectory();
  writeFileSync(ownerRecordPath(data), text);
  await start(data, otter);
  expect(JSON.parse(readFileSync(ownerRecordPath(data), "utf8"))).toMatchObject({ format: 1 });
});

it("neither refuses nor records a container", async () => {
  const data = await tempDirectory();
  await start(data, rabbit);
  const environment = { KUBERNETES_SERVICE_HOST: "127.0.0.1" };
  await start(data, owningMachine({ flags: {}, environment }));
  expect(ownerOf(data)).toEqual(rabbit);
});

it("finds no network file system for a path that does not exist on a local one", () => {
  expect(networkFileSystemOf("/proc/no/such/directory")).toBeUndefined();
});

it("reports an installation only for its own data, and only well-formed fields", async () => {
  const prefix = await tempDirectory();
  expect(readInstallation("/data", prefix)).toBeUndefined();
  const record = { dataDirectory: "/data", destination: "ada@otter", previous: 7 };
  writeFileSync(join(prefix, "installation.json"), JSON.stringify(record));
  expect(readInstallation("/other", prefix)).toBeUndefined();
  expect(readInstallation("/data", prefix)).toStrictEqual({
    machine: expect.stringMatching(/^[\da-f]{12}$/),
    destination: "ada@otter",
  });
});
