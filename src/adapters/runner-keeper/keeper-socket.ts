import { spawn } from "node:child_process";
import { closeSync, constants, openSync, statSync } from "node:fs";
import { createConnection, type Socket } from "node:net";
import { join } from "node:path";

/** Connects to a running keeper's socket, or starts a keeper with a connected socket. */

/** Longest socket path, excluding the terminating NUL: unix(7). */
const socketPathBytesMax = 107;
/** A larger keeper log is truncated when the next keeper starts. */
const logBytesMax = 1024 * 1024;
/**
 * The keeper is small and long-lived. One thread and a small young generation keep its memory low,
 * and it collects garbage when idle. The heap limit turns a leak into a keeper crash, which loses
 * outcomes but does not take down the node.
 */
const nodeFlags = [
  "--single-threaded",
  "--max-semi-space-size=1",
  "--max-old-space-size=192",
  "--expose-gc",
];

export interface KeeperProgram {
  /** Absolute path. */
  readonly nodeBinary: string;
  /** Absolute path of `src/keeper/main.ts` or its compiled form. */
  readonly keeperEntry: string;
  readonly keeperFlags: readonly string[];
}

export function keeperDirectory(dataDirectory: string): string {
  return join(dataDirectory, "keeper");
}

/** Returns undefined if no keeper is listening. */
export function connectToKeeper(directory: string): Promise<Socket | undefined> {
  const path = join(directory, "socket");
  if (Buffer.byteLength(path) <= socketPathBytesMax) return connect(path);
  const open = openSync(directory, constants.O_RDONLY | constants.O_DIRECTORY);
  return connect(`/proc/self/fd/${open}/socket`).finally(() => closeSync(open));
}

function connect(path: string): Promise<Socket | undefined> {
  return new Promise((resolve, reject) => {
    const socket = createConnection(path);
    socket.once("connect", () => {
      socket.removeAllListeners("error");
      resolve(socket);
    });
    socket.once("error", (error: NodeJS.ErrnoException) => {
      const isAbsent = error.code === "ENOENT" || error.code === "ECONNREFUSED";
      if (isAbsent) resolve(undefined);
      else reject(error);
    });
  });
}

export interface StartedKeeper {
  readonly socket: Socket;
  /** Resolves with the exit code, or 0 if killed by a signal. Rejects if the spawn failed. */
  readonly ended: Promise<number>;
}

/**
 * Starts a keeper in its own session, already connected to this daemon through file descriptor 3.
 */
export function startKeeper(
  { nodeBinary, keeperEntry, keeperFlags }: KeeperProgram,
  dataDirectory: string,
): StartedKeeper {
  const log = openLog(join(keeperDirectory(dataDirectory), "log"));
  try {
    const child = spawn(
      nodeBinary,
      [...nodeFlags, keeperEntry, "--connected", ...keeperFlags, dataDirectory],
      // The keeper needs no environment, and could leak the daemon's to other processes.
      { cwd: "/", env: {}, detached: true, stdio: ["ignore", "ignore", log, "pipe"] },
    );
    // On EMFILE, Node leaves `stdio` undefined and emits the error later.
    const streams: typeof child.stdio | undefined = child.stdio;
    if (streams === undefined) {
      child.once("error", () => undefined);
      throw new Error("too many open files");
    }
    child.unref();
    const ended = new Promise<number>((resolve, reject) => {
      child.once("error", reject);
      child.once("exit", (code) => resolve(code ?? 0));
    });
    return { socket: streams[3] as Socket, ended };
  } finally {
    closeSync(log);
  }
}

function openLog(path: string): number {
  const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  return openSync(path, size > logBytesMax ? "w" : "a", 0o600);
}
