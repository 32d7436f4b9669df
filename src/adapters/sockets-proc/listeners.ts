// Finds out from /proc which processes listen on a TCP port. It reads one file at a time, so that a
// search neither blocks the node nor fills its thread pool.

import { readFileSync } from "node:fs";
import { readdir, readFile, readlink } from "node:fs/promises";

import { parseProcessStat } from "../../contract/proc/stat.ts";
import { listeningSockets, type TcpSocket } from "../../contract/proc/tcp-table.ts";
import { orUndefined } from "../../core/errors.ts";
import type { TaskPort } from "../../ports/sockets.ts";

const tables = ["net/tcp", "net/tcp6"];

const read = (path: string) => readFile(`/proc/${path}`, "latin1").catch(() => "");
const linkAt = (path: string) => readlink(`/proc/${path}`).catch(() => "");

export function listeningPorts(): readonly number[] {
  const texts = tables.map((name) => orUndefined(() => readFileSync(`/proc/${name}`, "latin1")));
  return listeningSockets(texts.join("")).map(({ port }) => port);
}

/** The sockets that listen on a port, in the network namespaces of these processes. */
export async function listenersOf(pids: readonly number[], port: number) {
  let text = "";
  for (const pid of pids) for (const name of tables) text += await read(`${pid}/${name}`);
  return listeningSockets(text).filter((socket) => socket.port === port);
}

/** An address at which a listener accepts connections. */
export function hostOf({ address }: TcpSocket): string {
  const bytes = Buffer.from(address, "hex").swap32();
  const isAny = bytes.every((byte) => byte === 0);
  if (bytes.length === 4) return isAny ? "127.0.0.1" : bytes.join(".");
  return isAny ? "::1" : bytes.toString("hex").replaceAll(/(.{4})(?!$)/g, "$1:");
}

/** The task's id in the environment identifies the processes of containers and of `exec`. */
export async function isMarked(pid: number, id: string): Promise<boolean> {
  return `\0${await read(`${pid}/environ`)}`.includes(`\0BLANKET_TASK_ID=${id}\0`);
}

/**
 * Reads every process. `all` has the task's first process, the marked ones, and the descendants of
 * both. `networks` has one marked process for each network namespace.
 */
export async function processesOf({ id, pid: first }: TaskPort) {
  const parents = new Map<number, number | undefined>();
  const networks = new Map<string, number>();
  const found = new Set([first].filter((pid) => pid > 0));
  for (const pid of (await readdir("/proc")).map(Number).filter(Boolean)) {
    parents.set(pid, parseProcessStat(await read(`${pid}/stat`))?.parent);
    if (!(await isMarked(pid, id))) continue;
    found.add(pid);
    const network = await linkAt(`${pid}/ns/net`);
    if (!networks.has(network)) networks.set(network, pid);
  }
  const children = Map.groupBy(parents.keys(), (pid) => parents.get(pid));
  for (const pid of found) for (const child of children.get(pid) ?? []) found.add(child);
  found.delete(process.pid);
  return { all: [...found], networks: [...networks.values()] };
}

/** Returns a test for whether one of these processes has a socket open. */
export async function heldBy(pids: readonly number[]): Promise<(socket: TcpSocket) => boolean> {
  const links = new Set<string>();
  for (const pid of pids) {
    const files = await readdir(`/proc/${pid}/fd`).catch(() => []);
    for (const file of files) links.add(await linkAt(`${pid}/fd/${file}`));
  }
  return ({ inode }) => links.has(`socket:[${inode}]`);
}
