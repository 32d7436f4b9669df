import { closeSync, openSync, readdirSync, readSync } from "node:fs";

import { isLive, parseProcessStat, type ProcessStat } from "../../contract/proc/stat.ts";
import { codeOf } from "../error-code.ts";

/** The variable by which a process is known to belong to a run, wherever it went. */
export const nonceVariable = "BLANKET_RUN_NONCE";

/**
 * Starts the nonce of a client (see `RunControl`). A process that leaves a client's group belongs
 * to no run: it may serve others too, as the holder of rootless podman's user namespace does.
 */
export const sharedNoncePrefix = "shared-";
/** Starts the nonce of a run that spares its descendants, so that no other run kills them. */
export const sparingNoncePrefix = `${sharedNoncePrefix}spared-`;

/** What `/proc` says of one process; undefined when there is none. */
export function readProcess(pid: number): ProcessStat | undefined {
  const text = readProc(`/proc/${pid}/stat`);
  return text === undefined ? undefined : parseProcessStat(text);
}

/** Whether the process is still alive, and its pid has not been reused. */
export function isStill({ pid, startTicks }: ProcessStat): boolean {
  const now = readProcess(pid);
  return now !== undefined && isLive(now) && now.startTicks === startTicks;
}

/** The name of a process's program, with unprintable characters replaced. */
export function nameOf(pid: number): string | undefined {
  return readProc(`/proc/${pid}/comm`)
    ?.trimEnd()
    .replaceAll(/[^ -~]/g, "?");
}

export interface ProcessList {
  readonly processes: readonly ProcessStat[];
  /** Else new ones appeared until the last look, and one may have been missed. */
  readonly isWhole: boolean;
}

/** A machine may start processes faster than they are read, and the keeper has timers to keep. */
const looksMax = 8;

/**
 * All processes of this machine (of this pid namespace) that can be seen. Looks until nothing new
 * appears: a process that forks and ends meanwhile can't hide its child behind itself.
 */
export function listProcesses(): ProcessList {
  const found: ProcessStat[] = [];
  const seen = new Set<string>();
  for (let looks = 0; looks < looksMax; looks += 1) {
    const before = seen.size;
    for (const name of readdirSync("/proc")) {
      if (name.charCodeAt(0) > 57 || seen.has(name)) continue;
      seen.add(name);
      const process = readProcess(Number(name));
      if (process !== undefined) found.push(process);
    }
    if (seen.size === before) return { processes: found, isWhole: true };
  }
  return { processes: found, isWhole: false };
}

export function withDescendants(
  roots: readonly ProcessStat[],
  processes: readonly ProcessStat[],
): readonly ProcessStat[] {
  const children = Map.groupBy(processes, ({ parent }) => parent);
  const found = new Map(roots.map((root) => [root.pid, root]));
  for (const { pid } of found.values()) {
    for (const child of children.get(pid) ?? []) found.set(child.pid, child);
  }
  return [...found.values()];
}

/** The nonce in a process's environment; undefined where there is none or it can't be read. */
export function nonceOf(pid: number): string | undefined {
  const text = readEnvironment(pid);
  if (text === undefined) return undefined;
  const mark = `\0${nonceVariable}=`;
  const at = `\0${text}`.indexOf(mark);
  if (at < 0) return undefined;
  const start = at + mark.length - 1;
  const end = text.indexOf("\0", start);
  return text.slice(start, end < 0 ? undefined : end);
}

/** The real user id. Undefined if the process has ended. */
export function userOf(pid: number): number | undefined {
  const id = /^Uid:\s+(\d+)/m.exec(readProc(`/proc/${pid}/status`) ?? "")?.[1];
  return id === undefined ? undefined : Number(id);
}

/** While a program is being started, its environment is empty for some microseconds. */
function readEnvironment(pid: number): string | undefined {
  let text = readProc(`/proc/${pid}/environ`);
  for (let more = 3; text === "" && more > 0; more -= 1) text = readProc(`/proc/${pid}/environ`);
  return text;
}

const pageBytes = 4_096;

/** The children of this process, ended ones that wait to be reaped included. */
export type ChildrenReader = () => readonly number[];

/**
 * Reads the kernel's list of the children of this process's main thread, which is where orphans of
 * a subreaper's tasks arrive. Undefined where this kernel keeps no such list.
 */
export function createChildrenReader(pid: number): ChildrenReader | undefined {
  let file: number;
  try {
    file = openSync(`/proc/${pid}/task/${pid}/children`, "r");
  } catch {
    return undefined;
  }
  let buffer = Buffer.allocUnsafe(pageBytes);
  return () => {
    let size = 0;
    // The kernel returns about a page at a time, so a much shorter read is the last.
    for (let more = pageBytes; more > pageBytes / 2; size += more) {
      if (size + pageBytes > buffer.length) buffer = Buffer.concat([buffer], 2 * buffer.length);
      more = readSync(file, buffer, size, pageBytes, size);
    }
    return numbersIn(buffer, size);
  };
}

/** The children of all threads of a process. Needs the same kernel list as the reader above. */
export function childrenOf({ pid, threads }: ProcessStat): readonly number[] {
  let threadIds = [`${pid}`];
  if (threads > 1) codeOf(() => (threadIds = readdirSync(`/proc/${pid}/task`)));
  const lists = threadIds.map((thread) => readProc(`/proc/${pid}/task/${thread}/children`) ?? "");
  return lists.join("").split(" ").slice(0, -1).map(Number);
}

/** Decimal numbers, each followed by a space. */
function numbersIn(bytes: Buffer, size: number): number[] {
  const found: number[] = [];
  let number = 0;
  for (let at = 0; at < size; at += 1) {
    const digit = (bytes[at] ?? 0) - 48;
    if (digit >= 0) number = number * 10 + digit;
    else {
      found.push(number);
      number = 0;
    }
  }
  return found;
}

/** For a file of unknown size, `readFileSync` allocates a large buffer with each read. */
const procBuffer = Buffer.allocUnsafe(4 * pageBytes);

/** A process may end between being listed and being read, and others' environments are private. */
export function readProc(path: string): string | undefined {
  let file: number | undefined;
  try {
    file = openSync(path, "r");
    let text = "";
    for (;;) {
      const size = readSync(file, procBuffer, 0, procBuffer.length, null);
      if (size === 0) return text;
      text += procBuffer.toString("latin1", 0, size);
    }
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** Sends a signal to a process, or with a negative number to a group. */
export function signal(pid: number, name: NodeJS.Signals): "sent" | "gone" | "denied" {
  try {
    process.kill(pid, name);
    return "sent";
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM" ? "denied" : "gone";
  }
}
