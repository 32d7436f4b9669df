// Finds out from /proc which processes listen on a TCP port. It reads one file at a time, so that a
// search neither blocks the node nor fills its thread pool.

import { readFileSync } from "node:fs";
import { readdir, readFile, readlink } from "node:fs/promises";

import { parseProcessStat, type ProcessStat } from "../../contract/proc/stat.ts";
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

const loopback = { v4: "127.0.0.1", v6: "0000:0000:0000:0000:0000:0000:0000:0001" };

/** A machine with IPv6 turned off has no ::1, but a server on :: still accepts IPv4 there. */
async function hostOfAnyIpv6(): Promise<string> {
  const hasIpv6 = (await read("net/if_inet6")).includes(loopback.v6.replaceAll(":", ""));
  return hasIpv6 ? loopback.v6 : loopback.v4;
}

/** An address at which a listener accepts connections. Equal addresses have equal texts. */
function hostOf({ address }: TcpSocket, anyIpv6: string): string {
  // An IPv6 socket can be bound to an IPv4 address, as those of Java are.
  const bytes = Buffer.from(address.replace(/^0{16}F{4}0{4}/, ""), "hex").swap32();
  const isAny = bytes.every((byte) => byte === 0);
  if (bytes.length === 4) return isAny ? loopback.v4 : bytes.join(".");
  return isAny ? anyIpv6 : bytes.toString("hex").replaceAll(/(.{4})(?!$)/g, "$1:");
}

function isWildcard({ address }: TcpSocket): boolean {
  return /^0+$/.test(address);
}

/**
 * An address at which only the task accepts connections, given all listeners of a port. Another
 * program may have the same port on another address, or share it with SO_REUSEPORT.
 */
export async function ownHost(
  listeners: readonly TcpSocket[],
  isTasks: (socket: TcpSocket) => boolean,
): Promise<string | undefined> {
  const anyIpv6 = await hostOfAnyIpv6();
  const others = listeners.filter((socket) => !isTasks(socket));
  const taken = new Set(others.map((socket) => hostOf(socket, anyIpv6)));
  return listeners
    .filter((socket) => isTasks(socket) && !(isWildcard(socket) && others.some(isWildcard)))
    .map((socket) => hostOf(socket, anyIpv6))
    .find((host) => !taken.has(host));
}

/** The task's id in the environment identifies the processes of containers and of `exec`. */
export async function markOf(pid: number): Promise<string | undefined> {
  return /(?:^|\0)BLANKET_TASK_ID=([^\0]+)/.exec(await read(`${pid}/environ`))?.[1];
}

export function networkOf(pid: number): Promise<string> {
  return linkAt(`${pid}/ns/net`);
}

/**
 * Reads every process. `all` has the first processes of the task and its commands, the marked ones,
 * their descendants, and the members of their process groups. `networks` has one marked process for
 * each network namespace.
 */
export async function processesOf({ id, pid: first, commands = [] }: TaskPort) {
  const candidates: ProcessStat[] = [];
  const networks = new Map<string, number>();
  const found = new Set([first].filter((pid) => pid > 0));
  for (const pid of (await readdir("/proc")).map(Number).filter(Boolean)) {
    const stat = parseProcessStat(await read(`${pid}/stat`));
    const mark = await markOf(pid);
    // A task can start a node. Neither this node nor the tasks of any node belong to that task.
    if (stat === undefined || pid === process.pid || (mark ?? id) !== id) continue;
    candidates.push(stat);
    if (commands.some((one) => one.pid === pid && one.startTicks === stat.startTicks))
      found.add(pid);
    if (mark === undefined) continue;
    found.add(pid);
    const network = await networkOf(pid);
    if (!networks.has(network)) networks.set(network, pid);
  }
  const children = Map.groupBy(candidates, ({ parent }) => parent);
  // A server that sets its title loses its mark, and one in the background may lose its parent.
  const groups = Map.groupBy(candidates, ({ group }) => group);
  for (const pid of found) {
    for (const other of [...(children.get(pid) ?? []), ...(groups.get(pid) ?? [])])
      found.add(other.pid);
  }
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
