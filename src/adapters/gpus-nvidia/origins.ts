// Finds out from /proc where the processes on the cards come from.

import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { readFile } from "node:fs/promises";

import { orUndefined } from "../../core/errors.ts";
import type { GpuProcess, ProcessOrigin } from "../../core/gpu/attribute.ts";
import type { SmiProcess } from "../../core/gpu/smi.ts";
import { limits } from "../../core/limits.ts";

export type FindUser = (userId: number) => Promise<{ readonly name: string }>;

interface Status {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly userId: number;
  readonly isInContainer: boolean;
}

/** Undefined if the variables cannot be read. */
type ReadMarks = (pid: number) => Promise<readonly string[] | undefined>;

type OriginFinder = (processes: readonly SmiProcess[]) => Promise<readonly GpuProcess[]>;

/** The kernel gives its first pid namespace this number on every machine. */
const hostNamespace = "pid:[4026531836]";

export function seesAllProcesses(): boolean {
  return orUndefined(() => readlinkSync("/proc/self/ns/pid")) === hostNamespace;
}

export function createOriginFinder(findUser: FindUser): OriginFinder {
  /** A pid that two readings in a row list is taken for the same process. */
  let known = new Map<number, ProcessOrigin | undefined>();
  const readMarks = createMarkReader();

  async function originOf(pid: number): Promise<ProcessOrigin | undefined> {
    const family = withAncestors(pid);
    const [own] = family;
    if (own === undefined) return undefined;
    const marks = [];
    for (const each of family) marks.push(await readMarks(each.pid));
    return {
      user: (await findUser(own.userId)).name,
      lineage: lineageOf(family),
      taskIds: marks.flatMap((each) => each ?? []),
      isInClosedContainer: own.isInContainer && marks[0] === undefined,
      ...(own.isInContainer && { clientLineages: clientLineages() }),
    };
  }

  return async (processes) => {
    const found: typeof known = new Map();
    for (const { pid, command } of processes) {
      // If `nvidia-smi` finds no name, a local process with that pid is another one.
      if (command === undefined || found.has(pid)) continue;
      found.set(pid, known.get(pid) ?? (await originOf(pid)));
    }
    known = found;
    return processes.map((each) => ({ ...each, origin: found.get(each.pid) }));
  };
}

function lineageOf(family: readonly Status[]): readonly number[] {
  return family.flatMap(({ pid, group }) => [pid, group]).filter((each) => each > 1);
}

const containerClients = /^(?:docker|docker-compose|podman|nerdctl)\n/;

function clientLineages(): readonly number[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .filter((pid) =>
      containerClients.test(orUndefined(() => readFileSync(`/proc/${pid}/comm`, "latin1")) ?? ""),
    )
    .flatMap((pid) => lineageOf(withAncestors(Number(pid))));
}

function withAncestors(pid: number): readonly Status[] {
  const family: Status[] = [];
  let next = statusOf(pid);
  while (next !== undefined && family.length < limits.gpuAncestorsMax) {
    family.push(next);
    next = next.parent > 1 ? statusOf(next.parent) : undefined;
  }
  return family;
}

function statusOf(pid: number): Status | undefined {
  const text = orUndefined(() => readFileSync(`/proc/${pid}/status`, "latin1")) ?? "";
  const field = (name: string) => Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(text)?.[1]);
  // A pid of another namespace can be the id of a thread here.
  if (field("Tgid") !== pid) return undefined;
  return {
    pid,
    parent: field("PPid"),
    group: field("NSpgid"),
    userId: field("Uid"),
    isInContainer: /^NSpid:\t\d+\t\d/m.test(text),
  };
}

/** Reading the variables of a process that hangs in the driver blocks, so only one read is open. */
function createMarkReader(): ReadMarks {
  let isReading = false;
  return async (pid) => {
    if (isReading) return undefined;
    isReading = true;
    const { promise, resolve } = Promise.withResolvers<string | undefined>();
    const timer = setTimeout(() => resolve(undefined), limits.gpuQueryMsMax).unref();
    // The process may have ended, or be another user's.
    readFile(`/proc/${pid}/environ`, "latin1")
      .finally(() => (isReading = false))
      .then(resolve, () => resolve(undefined));
    const text = await promise;
    clearTimeout(timer);
    if (text === undefined) return undefined;
    return /(?:^|\0)BLANKET_TASK_ID=([^\0]+)/.exec(text)?.slice(1) ?? [];
  };
}
