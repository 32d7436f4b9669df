import { readFileSync, statfsSync } from "node:fs";
import { loadavg, userInfo } from "node:os";
import { monitorEventLoopDelay } from "node:perf_hooks";

import { networkFileSystemOf } from "../config/machine.ts";
import type { NodeConfig } from "../contract/config/config.ts";
import { orUndefined } from "../core/errors.ts";
import { networkDataText } from "../core/health/disk.ts";
import type { Clock } from "../ports/clock.ts";
import type { HostStatus } from "../ports/control/status.ts";
import type { Log } from "../ports/log.ts";
import type { LocalUsers } from "./local/local-users.ts";
import { type LoginFacts, watchLogins } from "./local/login-watch.ts";

/** Reads facts of this process and its machine, for `/ops/status/` and metrics. */
export interface HostProbe {
  read(diskAgeMsMax?: number): HostStatus;
  /** Ends the watch on the event loop. */
  stop(): void;
}

/** How often the loop's delay is sampled: 20 times a second costs 0.1 % of a core. */
const sampleEveryMs = 50;
/** Delays older than this are forgotten at the next reading. */
const windowMs = 60_000;
/** How long a disk's figures are believed. */
const diskMs = 5_000;
/** Readings this close together share one status, because the end of each task asks for it. */
const sharedMs = 10;

/** Also watches the machine's users and logind, and logs what needs attention. */
export async function probeHost(
  deps: { readonly clock: Clock; readonly log: Log },
  { dataDirectory, name }: NodeConfig,
  users: LocalUsers,
): Promise<HostProbe> {
  const logins = await watchLogins(deps, users);
  const host = createHostProbe(dataDirectory, users.taskUser?.name, logins.read);
  const { networkFileSystem } = host.read();
  if (networkFileSystem) deps.log.warn(networkDataText(name, networkFileSystem));
  return {
    ...host,
    stop() {
      logins.stop();
      host.stop();
    },
  };
}

export function createHostProbe(
  dataDirectory: string,
  taskUser = ownUser(),
  logins?: () => LoginFacts,
): HostProbe {
  const openFilesMax = readOpenFilesMax();
  const networkFileSystem = networkFileSystemOf(dataDirectory);
  const delays = monitorEventLoopDelay({ resolution: sampleEveryMs });
  delays.enable();
  let windowFrom = performance.now();
  let disk = diskOf(dataDirectory);
  let diskReadAt = performance.now();
  let last: { readonly at: number; readonly status: HostStatus } | undefined;

  return {
    read(diskAgeMsMax = diskMs) {
      const now = performance.now();
      if (last && now - last.at < sharedMs && now - diskReadAt < diskAgeMsMax) return last.status;
      if (now - diskReadAt >= diskAgeMsMax) {
        disk = diskOf(dataDirectory);
        diskReadAt = now;
      }
      const ofWindow = now - windowFrom > windowMs ? delayOf(delays) : undefined;
      if (ofWindow !== undefined) {
        delays.reset();
        windowFrom = now;
      }
      const status: HostStatus = {
        pid: process.pid,
        uptimeSeconds: Math.floor(process.uptime()),
        // These three are slow to read, and the end of each task asks only for the disk.
        get memory() {
          const { rss, heapUsed } = process.memoryUsage();
          return { rssBytes: rss, heapUsedBytes: heapUsed };
        },
        get loopDelayMs() {
          return ofWindow ?? delayOf(delays);
        },
        get load() {
          return loadavg().map(hundredths);
        },
        ...disk,
        ...(networkFileSystem && { networkFileSystem }),
        openFilesMax,
        taskUser,
        ...logins?.(),
      };
      last = { at: now, status };
      return status;
    },
    stop: () => void delays.disable(),
  };
}

function delayOf(delays: ReturnType<typeof monitorEventLoopDelay>): HostStatus["loopDelayMs"] {
  if (delays.count === 0) return { mean: 0, p99: 0, max: 0 };
  return {
    mean: beyond(delays.mean),
    p99: beyond(delays.percentile(99)),
    max: beyond(delays.max),
  };
}

/** The histogram holds whole intervals in nanoseconds; what is beyond the interval is delay. */
function beyond(ns: number): number {
  return hundredths(Math.max(0, ns / 1e6 - sampleEveryMs));
}

/** Zeros where the disk does not answer: the store says so in its own words. */
function diskOf(path: string): Pick<HostStatus, "disk" | "diskUsedBytes"> {
  try {
    const { bavail, bfree, blocks, bsize } = statfsSync(path);
    const disk = { freeBytes: bavail * bsize, totalBytes: blocks * bsize };
    return { disk, diskUsedBytes: (blocks - bfree) * bsize };
  } catch {
    return { disk: { freeBytes: 0, totalBytes: 0 } };
  }
}

/** The soft limit, which Node raises to the hard one at its start; 0 where there is no /proc. */
function readOpenFilesMax(): number {
  const limits = orUndefined(() => readFileSync("/proc/self/limits", "utf8")) ?? "";
  return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? 0);
}

function hundredths(value: number): number {
  return Math.round(value * 100) / 100;
}

/** A user id without an account, as in some containers, has no name. */
function ownUser(): string {
  return orUndefined(() => userInfo().username) ?? String(process.getuid?.());
}
