// Finds the user at the other end of a local TCP connection, in the tables of Linux.

import { readFile } from "node:fs/promises";
import { isIPv4, type Socket } from "node:net";
import { endianness } from "node:os";

import { socketsBetween } from "../contract/proc/tcp-table.ts";

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

export interface RawEndpoint {
  /** 4 or 16 bytes, in network order. */
  readonly address: Buffer;
  readonly port: number;
}

/** A TCP connection whose two ends are both on this machine. */
export interface Connection {
  readonly client: Endpoint;
  readonly server: Endpoint;
}

/** Resolves to the user id of a connection's client, or undefined. */
export type OwnerLookup = (connection: Connection) => Promise<number | undefined>;

/** The kernel writes the table page by page, and can skip a row while other sockets close. */
const readsMax = 3;

/** For a socket that a server has accepted. */
export function connectionOf(socket: Socket): Connection {
  const { remoteAddress = "", remotePort = 0, localAddress = "", localPort = 0 } = socket;
  return {
    client: { address: remoteAddress, port: remotePort },
    server: { address: localAddress, port: localPort },
  };
}

/** Reading a table takes milliseconds, and longer with every socket. */
export function createTableLookup(): OwnerLookup {
  const tables = ["/proc/net/tcp", "/proc/net/tcp6"].map((path) =>
    sharedReader(() => readFile(path, "latin1")),
  );
  return async (connection) => {
    for (let reads = 0; reads < readsMax; reads += 1) {
      for (const read of tables) {
        const userId = clientUserId(await read(), connection);
        if (userId !== undefined) return userId;
      }
    }
    return undefined;
  };
}

/**
 * Callers that arrive during a read share the next one, so that a burst of connections cannot fill
 * the thread pool. An unreadable table is empty.
 */
function sharedReader(read: () => Promise<string>): () => Promise<string> {
  let last = Promise.resolve("");
  let next: Promise<string> | undefined;
  return () => {
    next ??= last.then(() => {
      next = undefined;
      last = read().catch(() => "");
      return last;
    });
    return next;
  };
}

/**
 * Finds the owner of the client's socket in the text of /proc/net/tcp or tcp6: proc_net(5). A
 * socket that its process has closed has inode 0 and may show user 0, so it never counts.
 */
export function clientUserId(table: string, { client, server }: Connection): number | undefined {
  const userIds = new Set<number>();
  const remotes = spellings(server);
  for (const [index, local] of spellings(client).entries()) {
    for (const { userId, inode } of socketsBetween(table, local, remotes[index] ?? ""))
      if (inode !== 0) userIds.add(userId);
  }
  return userIds.size === 1 ? [...userIds][0] : undefined;
}

/** The endpoint as tcp6 shows it and, for an IPv4 address, as tcp does. */
function spellings(endpoint: Endpoint): readonly string[] {
  const { address, port } = rawEndpoint(endpoint);
  const forms = address.length === 4 ? [Buffer.concat([mapped, address]), address] : [address];
  return forms.map((bytes) => {
    const words = endianness() === "LE" ? bytes.swap32() : bytes;
    return `${words.toString("hex")}:${port.toString(16).padStart(4, "0")}`.toUpperCase();
  });
}

export function rawEndpoint({ address, port }: Endpoint): RawEndpoint {
  const plain = address.replace(/^::ffff:(?=.*\.)/i, "");
  const bytes = isIPv4(plain) ? Buffer.from(plain.split(".").map(Number)) : sixBytes(plain);
  return { address: bytes, port };
}

const mapped = sixBytes("::ffff:0:0").subarray(0, 12);

function sixBytes(address: string): Buffer {
  const [head = [], tail = []] = address.split("::").map((part) => part.split(":"));
  const bytes = Buffer.alloc(16);
  for (let index = 0; index < 8; index += 1) {
    const group = head[index] ?? tail[index - 8 + tail.length] ?? "";
    bytes.writeUInt16BE(Number.parseInt(group, 16) || 0, 2 * index);
  }
  return bytes;
}
