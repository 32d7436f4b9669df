// Finds out from /proc which processes listen on a TCP port.

import { readdirSync, readFileSync, readlinkSync } from "node:fs";

import { orUndefined } from "../../core/errors.ts";
import type { TaskPort } from "../../ports/sockets.ts";

export interface Listener {
  /** An address at which it accepts connections. */
  readonly host: string;
  readonly port: number;
  /** As the links in /proc/PID/fd name it. */
  readonly name: string;
}

const listenState = "0A";

function read(path: string): string {
  return orUndefined(() => readFileSync(`/proc/${path}`, "latin1")) ?? "";
}

/** The listening sockets in the network namespace of a process: proc_net_tcp(5). */
export function listenersOf(pid: number | "self"): readonly Listener[] {
  return `${read(`${pid}/net/tcp`)}${read(`${pid}/net/tcp6`)}`.split("\n").flatMap((line) => {
    const fields = line.trim().split(/\s+/);
    const [address = "", port = ""] = fields[1]?.split(":") ?? [];
    if (fields[3] !== listenState) return [];
    return {
      host: hostOf(address),
      port: Number.parseInt(port, 16),
      name: `socket:[${fields[9]}]`,
    };
  });
}

/** The kernel prints an address as 32-bit words in the machine's byte order. */
function hostOf(hex: string): string {
  const bytes = Buffer.from(hex, "hex").swap32();
  const isAny = bytes.every((byte) => byte === 0);
  if (bytes.length === 4) return isAny ? "127.0.0.1" : bytes.join(".");
  return isAny ? "::1" : bytes.toString("hex").replaceAll(/(.{4})(?!$)/g, "$1:");
}

/**
 * The task's first process, those that have its id in their environment, and the descendants of
 * both. The id finds the processes of containers and of `exec`.
 */
export function processesOf({ id, pid: first }: TaskPort): readonly number[] {
  const all = readdirSync("/proc").map(Number).filter(Boolean);
  const children = Map.groupBy(all, (pid) =>
    Number(read(`${pid}/stat`).split(") ").at(-1)?.split(" ")[1]),
  );
  const isMarked = (pid: number) =>
    `\0${read(`${pid}/environ`)}`.includes(`\0BLANKET_TASK_ID=${id}\0`);
  const found = new Set([first, ...all.filter(isMarked)]);
  for (const pid of found) for (const child of children.get(pid) ?? []) found.add(child);
  return [...found].filter((pid) => pid > 0 && pid !== process.pid);
}

export function socketsOf(pid: number): readonly string[] {
  const files = orUndefined(() => readdirSync(`/proc/${pid}/fd`)) ?? [];
  return files.flatMap((file) => orUndefined(() => readlinkSync(`/proc/${pid}/fd/${file}`)) ?? []);
}
