import { once } from "node:events";
import { createConnection, type Socket } from "node:net";
import { hostname } from "node:os";

import { freeBuffers } from "../../archive/free-buffers.ts";
import type { TcpSocket } from "../../contract/proc/tcp-table.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import type { Frame, Link } from "../../core/stream/frames.ts";
import type { Sockets, TaskPort } from "../../ports/sockets.ts";
import {
  heldBy,
  listenersOf,
  listeningPorts,
  markOf,
  networkOf,
  ownHost,
  processesOf,
} from "./listeners.ts";

/** The result of a search, which holds while the same sockets listen. */
interface Finding {
  /** A process in each network namespace of a container. */
  readonly networks: readonly number[];
  readonly inodes?: string;
  /** Set if the task listens. */
  readonly host?: string | undefined;
}

const nothing: Finding = { networks: [] };
/** Findings outlive their tasks. A forgotten one costs only a search. */
const findingsMax = 1_000;

export function createProcSockets(): Sockets {
  const findings = new Map<string, Promise<Finding>>();

  /** The connections to a port take turns, so that a burst shares one search. */
  function find(target: TaskPort): Promise<Finding> {
    const key = `${target.id} ${target.port}`;
    const last = findings.get(key)?.catch(() => nothing) ?? Promise.resolve(nothing);
    const next = last.then((finding) => refresh(target, finding));
    if (findings.size > findingsMax) findings.clear();
    findings.set(key, next);
    return next;
  }

  return {
    hostName: hostname(),
    listening: listeningPorts,
    reaches: async (target) => (await find(target)).host !== undefined,
    async hasOwnNetwork(target) {
      const { networks } = await processesOf(target);
      const [own, ...others] = await Promise.all([process.pid, ...networks].map(networkOf));
      return others.some((network) => network !== "" && network !== own);
    },
    async connect(target, signal) {
      const { id, port } = target;
      try {
        const { host } = await find(target);
        if (host === undefined) return undefined;
        const socket = createConnection({ host, port, signal, allowHalfOpen: true, noDelay: true });
        socket.on("error", () => undefined);
        await once(socket, "connect");
        return linkOf(socket);
      } catch (error) {
        const errno = errnoOf(error);
        const message = `the node of ${id} cannot connect to the task's port ${port} (${errno}); check the server and that machine's firewall.`;
        throw new BlanketError("STREAM_REFUSED", message, { errno }, error);
      }
    },
  };
}

function inodesOf(...lists: readonly (readonly TcpSocket[])[]): string {
  return lists.flatMap((list) => list.map(({ inode }) => inode)).join();
}

async function refresh(target: TaskPort, last: Finding): Promise<Finding> {
  const { id, port, isPublished } = target;
  const { networks } = last;
  const here = await listenersOf([process.pid], port);
  const inside = await listenersOf(networks, port);
  if (last.host !== undefined && last.inodes === inodesOf(here, inside)) return last;
  if (!isPublished) return here.length === 0 ? nothing : search(target);
  const marks = await Promise.all(networks.map(markOf));
  const isSameContainer = marks.length > 0 && marks.every((mark) => mark === id);
  return isSameContainer && inside.length === 0 ? { networks } : search(target);
}

async function search(target: TaskPort): Promise<Finding> {
  const processes = await processesOf(target);
  const isTasks = await heldBy(processes.all);
  const networks = target.isPublished ? processes.networks : [];
  // Read after the slow part, so that little time passes before the connection.
  const here = await listenersOf([process.pid], target.port);
  const inside = await listenersOf(networks, target.port);
  const found = { networks, inodes: inodesOf(here, inside) };
  if (here.some(({ userId }) => userId !== (target.userId ?? userId))) return found;
  const host = await ownHost(here, isTasks);
  if (host !== undefined) return { ...found, host };
  const isInside = inside.some(
    (one) => isTasks(one) && !here.some(({ inode }) => inode === one.inode),
  );
  // A runtime does not start a container whose port it cannot take.
  return isInside && !here.some(await heldBy([process.pid]))
    ? { ...found, host: "127.0.0.1" }
    : found;
}

function linkOf(socket: Socket): Link {
  const closed = new Promise((resolve) => socket.once("close", resolve));
  async function* frames(): AsyncGenerator<Frame> {
    yield { kind: "ready", offset: 0 };
    for await (const bytes of socket.iterator({ destroyOnReturn: false })) {
      freeBuffers(bytes);
      yield { kind: "data", bytes };
    }
    yield { kind: "end" };
    await closed;
    yield { kind: "exit" };
  }
  return {
    frames: frames(),
    send: (frame) =>
      new Promise((resolve) => {
        if (frame.kind === "data" && socket.writable)
          return void socket.write(frame.bytes, () => resolve());
        if (frame.kind === "end") socket.end();
        resolve();
      }),
  };
}
