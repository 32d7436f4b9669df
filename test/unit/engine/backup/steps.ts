import { Readable } from "node:stream";

import { expect } from "vitest";

import { decodeBackup, encodeBackup, verifyBackup } from "../../../../src/archive/backup-lines.ts";
import { parseBackupEntry } from "../../../../src/contract/rest/backup-entry.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";

type Cluster = Awaited<ReturnType<typeof startGroupCluster>>;

export const hour = 3_600_000;
export const types = [
  "plain",
  "again",
  "forget",
  "stubborn",
  "tidy",
  "tidy-again",
  "sharingAgain",
] as const;
export const newNames = ["heron", "stoat", "vole"];

export async function backUp(
  cluster: Cluster,
  request = {},
  node?: string,
): Promise<readonly string[]> {
  const items = await cluster.at(async (control) => {
    const all = [];
    for await (const item of control.backup(request)) {
      all.push(
        "bytes" in item
          ? { ...item, bytes: Readable.from(await Array.fromAsync(item.bytes)) }
          : item,
      );
    }
    return all;
  }, node);
  const text = (await Array.fromAsync(encodeBackup(Readable.from(items)))).join("");
  return text.trimEnd().split("\n");
}

export const missingIn = async (lines: readonly string[]) =>
  (await verifyBackup(Readable.from(lines))).manifest.leftOut.filter((each) => each.isMissing);

/** Stops after `entriesMax` entries, as an interrupted restore does. */
export async function restore(
  cluster: Cluster,
  lines: readonly string[],
  entriesMax = Infinity,
  node?: string,
  passphrase?: string,
) {
  const { header, manifest } = await verifyBackup(Readable.from(lines));
  await cluster.at((control) => control.beginRestore({ header }, manifest.requires), node);
  const entries = [];
  for await (const item of decodeBackup(Readable.from(lines), manifest)) {
    if (!("bytes" in item)) entries.push(parseBackupEntry(item));
    else {
      const chunks = await Array.fromAsync(item.bytes);
      await cluster.at((control) => control.upload(Readable.from(chunks)), node);
    }
  }
  const batch = {
    header,
    passphrase,
    entries: entries.slice(0, entriesMax),
    isLast: entries.length <= entriesMax,
  };
  return cluster.at((control) => control.restore(batch), node);
}

export const resume = (cluster: Cluster) => cluster.at((control) => control.resumeRestore("test"));

/** A new cluster with the backup, in which nothing has started after a while. */
export async function restored(source: Cluster, request = {}, node?: string): Promise<Cluster> {
  const lines = await backUp(source, request, node);
  expect(await missingIn(lines)).toEqual([]);
  const target = await startGroupCluster(newNames, { types });
  await restore(target, lines);
  await target.pass(20_000);
  expect(target.labels()).toEqual([]);
  return target;
}

export function schedule(cluster: Cluster, name: string, paused = false, fields = {}) {
  const task = { type: "plain", environment: { LABEL: name }, tags: [], files: [] };
  const definition = {
    ...scheduleDefaults,
    when: "@every 4s",
    catchUp: "all",
    task,
    ...fields,
  } as const;
  return cluster.at((control) => control.setSchedule(name, { definition, paused }, "test"));
}
