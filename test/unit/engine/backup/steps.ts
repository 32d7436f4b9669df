import { Readable } from "node:stream";

import { expect } from "vitest";

import { decodeBackup, encodeBackup, verifyBackup } from "../../../../src/archive/backup-lines.ts";
import { parseBackupEntry, parseSavedVersion } from "../../../../src/contract/rest/backup-entry.ts";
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

/** Reads the bytes in virtual time. The result repeats them, or their error. */
async function recorded(bytes: AsyncIterable<Uint8Array>) {
  const chunks = Array.fromAsync(bytes);
  await Promise.allSettled([chunks]);
  return (async function* () {
    yield* await chunks;
  })();
}

export async function backUp(
  cluster: Cluster,
  request = {},
  node?: string,
): Promise<readonly string[]> {
  const items = await cluster.at(async (control) => {
    const all = [];
    for await (const item of control.backup(request))
      all.push("bytes" in item ? { ...item, bytes: await recorded(item.bytes) } : item);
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
  const leftOut = [];
  for await (const item of decodeBackup(Readable.from(lines), manifest)) {
    if (!("bytes" in item)) entries.push(parseBackupEntry(item));
    else if (item.kind === "data-version") {
      const batch = { header, passphrase, entries: entries.splice(0) };
      leftOut.push(...(await cluster.at((control) => control.restore(batch), node)).leftOut);
      const chunks = await Array.fromAsync(item.bytes);
      const saved = parseSavedVersion(item);
      leftOut.push(...(await cluster.at((to) => restoreVersion(to, header, saved, chunks), node)));
    } else {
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
  const counts = await cluster.at((control) => control.restore(batch), node);
  return { ...counts, leftOut: [...leftOut, ...counts.leftOut] };
}

async function restoreVersion(control, header, saved, chunks) {
  for (let isSent = false; ;) {
    const { state, leftOut } = await control.restoreData({ header }, saved);
    if (state === "done") return leftOut;
    if (state === "working") continue;
    expect(isSent, "the backup has all files").toBe(false);
    await control.restoreDataFiles(saved.version, Readable.from(chunks));
    isSent = true;
  }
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
