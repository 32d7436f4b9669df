// Decides whether a file's times will reveal its next change. A write through a memory map sets
// them only if it finds the page clean, so they say nothing while the file has dirty pages.

import { readFileSync, statfsSync } from "node:fs";
import { open } from "node:fs/promises";

import { bytesOf } from "../../archive/name-bytes.ts";
import { orUndefined } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import type { LocalFile } from "./local-file.ts";

/** tmpfs, ramfs and hugetlbfs never clean a page. The numbers are from statfs(2). */
const memoryTypes: ReadonlySet<number> = new Set([0x01021994, 0x858458f6, 0x958458f6]);
/** On ext4, XFS, Btrfs and F2FS, a sync cleans the pages. An overlay may ignore it. */
const syncedTypes: ReadonlySet<number> = new Set([0xef53, 0x58465342, 0x9123683e, 0xf2f52010]);

/** A sync takes about as long as hashing this much. */
const bytesPerSync = 2 * 1024 * 1024;
/** With Linux's default of 35 s, this leaves a busy disk 25 s to write. */
const restMsMin = 60_000;
const writingMs = 25_000;
/** A disk writes this much in about a second. */
const dirtyKibMax = 256 * 1024;

export interface Machine {
  now(): number;
  /** The type of the file's file system, as `statfs` reports it. */
  typeOf(file: LocalFile): number | undefined;
  /** The longest time until the kernel starts to write a dirty page. */
  writeBackMs(): number;
  sync(path: string): Promise<void>;
  /** Syncs the file's whole file system. Returns false if that would take long. */
  syncAll(file: LocalFile): Promise<boolean>;
}

/**
 * Returns true if any write from now on changes the files' times. Syncs recently changed files if
 * that costs less than reading all of them again.
 */
export async function settle(files: readonly LocalFile[], machine: Machine): Promise<boolean> {
  const now = machine.now();
  const restMs = Math.max(restMsMin, machine.writeBackMs() + writingMs);
  const toSync: LocalFile[] = [];
  let sizeBytes = 0;
  for (const file of files) {
    const { ctimeMs, size } = file.seen;
    const type = machine.typeOf(file);
    if (type === undefined || memoryTypes.has(type)) return false;
    if (now - ctimeMs <= tickMs(ctimeMs)) return false;
    const isRecent = now - ctimeMs <= restMs;
    if (isRecent && !syncedTypes.has(type)) return false;
    // Writing a large file may take longer than the rest, and the clock may have jumped.
    if (isRecent || (size >= limits.largeBytes && syncedTypes.has(type))) toSync.push(file);
    sizeBytes += size;
  }
  if (toSync.length * bytesPerSync > sizeBytes) return syncTogether(toSync, machine);
  for (const { path } of toSync) await machine.sync(path);
  return true;
}

/** If write-back is set to take many minutes, files still need to rest for only one. */
async function syncTogether(files: readonly LocalFile[], machine: Machine): Promise<boolean> {
  if (files.some(({ seen }) => machine.now() - seen.ctimeMs <= restMsMin)) return false;
  for (const file of files) if (!(await machine.syncAll(file))) return false;
  return true;
}

/** A file can change again within one tick of its file system's clock, and keep its times. */
function tickMs(ctimeMs: number): number {
  return ctimeMs % 1_000 === 0 ? 2_000 : 20;
}

/** It remembers its syncs, so use it only for files that were seen before it was created. */
export function thisMachine(): Machine {
  const types = new Map<number, number | undefined>();
  const syncs = new Map<number, Promise<boolean>>();
  const createdAt = Date.now();
  return {
    now: () => createdAt,
    syncAll({ path, seen: { dev } }) {
      const synced = syncs.get(dev) ?? syncFileSystem(path);
      syncs.set(dev, synced);
      return synced;
    },
    typeOf({ path, seen: { dev } }) {
      const typeAt = () => statfsSync(bytesOf(path)).type >>> 0;
      if (!types.has(dev)) types.set(dev, orUndefined(typeAt));
      return types.get(dev);
    },
    writeBackMs() {
      const intervalMs = settingMs("dirty_writeback_centisecs");
      if (intervalMs === 0) return Infinity;
      return (intervalMs ?? 0) + (settingMs("dirty_expire_centisecs") ?? 0);
    },
    async sync(path) {
      const handle = await open(bytesOf(path));
      try {
        await handle.datasync();
      } finally {
        await handle.close();
      }
    },
  };
}

/** Node.js has no `syncfs`. */
async function syncFileSystem(path: string): Promise<boolean> {
  const dirtyKib = /^Dirty: +(\d+)/m.exec(readFileSync("/proc/meminfo", "latin1"))?.[1];
  if (dirtyKib === undefined || Number(dirtyKib) > dirtyKibMax) return false;
  const { execFile } = process.getBuiltinModule("node:child_process");
  return new Promise((resolve) => {
    execFile("sync", ["-f", "--", path], (error) => resolve(error === null));
  });
}

/** Power-saving tools raise these settings of Linux to minutes. */
function settingMs(name: string): number | undefined {
  return orUndefined(() => 10 * Number(readFileSync(`/proc/sys/vm/${name}`, "latin1")));
}
