import { spawn } from "node:child_process";
import { closeSync, constants, fstatSync, openSync, readFileSync, statSync } from "node:fs";
import { createConnection, type Socket } from "node:net";
import { join, resolve as resolvePath } from "node:path";

import type { RunUser } from "../../contract/keeper/as-user.ts";
import type { EnforcementMode } from "../../core/resources/enforcement.ts";
import { sleep } from "../../core/sleep.ts";
import type { Clock } from "../../ports/clock.ts";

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

/** Length of the excerpt from the keeper's log in an error message, which is also gossiped. */
const errorLineCharactersMax = 300;
/** Longer than an idle keeper waits for a daemon before it exits by itself. */
const endWithinMs = 5_000;
const endPollMs = 10;

export interface KeeperProgram {
  /** Absolute path. */
  readonly dataDirectory: string;
  /** Absolute path. */
  readonly nodeBinary: string;
  /** Absolute path of `src/keeper/main.ts` or its compiled form. */
  readonly keeperEntry: string;
  readonly keeperFlags: readonly string[];
  readonly libraryPath?: string | undefined;
  readonly user?: RunUser | undefined;
  readonly inherited?: Readonly<Record<string, string>>;
  readonly enforcement?: EnforcementMode;
}

/** Returns undefined if no keeper is listening. */
export function connectToKeeper(directory: string, name = "socket"): Promise<Socket | undefined> {
  const path = join(directory, name);
  if (Buffer.byteLength(path) <= socketPathBytesMax) return connect(path);
  const open = openSync(directory, constants.O_RDONLY | constants.O_DIRECTORY);
  return connect(`/proc/self/fd/${open}/${name}`).finally(() => closeSync(open));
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
  readonly pid: number | undefined;
  /** Resolves with the exit code or the signal. Rejects if the spawn failed. */
  readonly ended: Promise<number | NodeJS.Signals>;
  kill(): void;
  /** Whether `kill` was called. */
  isKilled(): boolean;
  /** The line of its log that most likely explains an early exit; empty if it wrote nothing. */
  errorLine(): string;
}

/**
 * Starts a keeper in its own session, already connected to this daemon through file descriptor 3.
 */
export function startKeeper(
  { nodeBinary, keeperEntry, keeperFlags, dataDirectory, libraryPath }: KeeperProgram,
  name: string,
): StartedKeeper {
  const logPath = join(dataDirectory, name, "log");
  const log = openLog(logPath);
  try {
    const logStart = fstatSync(log).size;
    const child = spawn(
      nodeBinary,
      [
        ...nodeFlags,
        keeperEntry,
        "--connected",
        "--directory",
        name,
        ...keeperFlags,
        dataDirectory,
      ],
      {
        cwd: "/",
        env: keeperEnvironment(libraryPath),
        detached: true,
        stdio: ["ignore", "ignore", log, "pipe"],
      },
    );
    // On EMFILE, Node leaves `stdio` undefined and emits the error later.
    const streams: typeof child.stdio | undefined = child.stdio;
    if (streams === undefined) {
      child.once("error", () => undefined);
      throw new Error("too many open files");
    }
    child.unref();
    const ended = new Promise<number | NodeJS.Signals>((resolve, reject) => {
      child.once("error", reject);
      child.once("exit", (code, signal) => resolve(signal ?? code ?? 0));
    });
    return {
      socket: streams[3] as Socket,
      pid: child.pid,
      ended,
      kill: () => void child.kill("SIGKILL"),
      isKilled: () => child.killed,
      errorLine: () => errorLine(logPath, logStart),
    };
  } finally {
    closeSync(log);
  }
}

/**
 * The keeper gets only what Node.js needs to start, so that it cannot leak the daemon's secrets. It
 * runs in `/`, so relative library directories are resolved.
 */
function keeperEnvironment(path: string | undefined): Record<string, string> {
  if (!path) return {};
  // The loader expands tokens such as $ORIGIN itself: ld.so(8).
  const entries = path.split(":").map((each) => (each.startsWith("$") ? each : resolvePath(each)));
  return { LD_LIBRARY_PATH: entries.join(":") };
}

function errorLine(logPath: string, start: number): string {
  const lines = readFileSync(logPath).toString("utf8", start).trim().split("\n");
  // Node.js prints the source line that threw before the error itself.
  const line = lines.find((each) => /^\w*Error\b/.test(each)) ?? lines[0] ?? "";
  return line.slice(0, errorLineCharactersMax);
}

/**
 * Ends a keeper that has no runs and no daemon, and returns whether it stopped listening. If it
 * cannot be signalled, it exits by itself after a few seconds.
 */
export async function endKeeper(
  clock: Clock,
  { dataDirectory }: KeeperProgram,
  name: string,
  pid: number | undefined,
): Promise<boolean> {
  if (pid !== undefined) terminate(pid, dataDirectory);
  for (let waitedMs = 0; waitedMs < endWithinMs; waitedMs += endPollMs) {
    const socket = await connectToKeeper(join(dataDirectory, name)).catch(() => null);
    if (socket === undefined) return true;
    socket?.destroy();
    await sleep(clock, endPollMs);
  }
  return false;
}

/** Checks the command line first, because the keeper may be in another pid namespace. */
function terminate(pid: number, dataDirectory: string): void {
  try {
    const words = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
    if (words.includes("--connected") && words.includes(dataDirectory)) process.kill(pid);
  } catch {
    // It has exited, or it belongs to another user.
  }
}

function openLog(path: string): number {
  const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  return openSync(path, size > logBytesMax ? "w" : "a", 0o600);
}
