import { limits } from "../../core/limits.ts";
import {
  directoryNeed,
  type DirectoryNeed,
  directoryDigest,
  directoryKey,
  isOtherCopy,
  leavesWithout,
} from "../../core/placement/local-directory.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Members } from "../membership/members.ts";
import type { Announce } from "../membership/membership-loop.ts";
import type { Replica } from "../replica/replica.ts";
import { lookAtDirectory } from "./person.ts";
import type { StartHook } from "./start-hooks.ts";

interface AbsentDirectoriesDeps {
  readonly ports: Pick<EnginePorts, "accounts" | "clock" | "files" | "hash">;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly announce: Announce;
}

/**
 * The directories of waiting tasks that this node lacks, or has only another copy of. It leaves
 * those tasks to other nodes.
 */
export interface AbsentDirectories extends Loop {
  /** True until this node has found the task's directory, so that it preempts nothing in vain. */
  includes(spec: TaskSpec): boolean;
  /** Looks for the directory of a new task, so that this node can claim it as it creates it. */
  learn(spec: TaskSpec): Promise<void>;
  /** Looks again before a start, and releases the task if its directory has gone. */
  readonly startHook: StartHook;
}

/** A shared file system may be mounted after the node has started. */
const checkEveryMs = 5_000;

interface Entry {
  readonly need: DirectoryNeed;
  readonly state: "unknown" | "absent" | "present";
}

/** `appeared` is called when tasks that were left to others can run here. */
export function createAbsentDirectories(
  { ports, options, session, replica, members, announce }: AbsentDirectoriesDeps,
  appeared: () => void,
): AbsentDirectories {
  /** By `directoryKey`. */
  const entries = new Map<string, Entry>();

  function remember(need: DirectoryNeed, state: Entry["state"]): void {
    const before = entries.get(directoryKey(need))?.state;
    if (before === state) return;
    entries.set(directoryKey(need), { need, state });
    if (before === "absent" || state === "absent") publish();
    if (state === "present") appeared();
  }

  function publish(): void {
    session.absentDirectories = [...entries.values()]
      .filter(({ state }) => state === "absent")
      .slice(0, limits.absentDirectoriesMax)
      .map(({ need }) => directoryDigest(ports.hash, need));
    announce();
  }

  async function check(need: DirectoryNeed): Promise<boolean> {
    const { path, bound } = need;
    const found = await lookAtDirectory(ports, need, path);
    const isAbsent =
      found.isAbsent ?? (bound !== undefined && isOtherCopy(bound, options.nodeId, found.localId));
    remember(need, isAbsent ? "absent" : "present");
    return isAbsent;
  }

  async function checkAll(): Promise<void> {
    const unfinished = [...replica.rows.bucket("open"), ...replica.rows.bucket("claimed")];
    const specs = unfinished.flatMap(({ record }) => record?.decided.spec ?? []);
    const needs = specs.flatMap((spec) => directoryNeed(spec) ?? []);
    const wanted = new Set(needs.map(directoryKey));
    const absent = [...entries].filter(([, { state }]) => state === "absent");
    for (const key of entries.keys()) if (!wanted.has(key)) entries.delete(key);
    if (absent.some(([key]) => !wanted.has(key))) publish();
    for (const [key, { need }] of absent) if (wanted.has(key)) await check(need);
  }

  return {
    ...createPeriodic(ports.clock, checkEveryMs, () => (entries.size > 0 ? checkAll() : undefined)),
    includes(spec) {
      const need = needOf(members, spec);
      if (need === undefined) return false;
      const state = entries.get(directoryKey(need))?.state;
      if (state === undefined) {
        remember(need, "unknown");
        void check(need);
      }
      return state !== "present" && leavesWithout(ports.hash, spec, options.nodeId, members.all());
    },
    async learn(spec) {
      const need = needOf(members, spec);
      if (need && entries.get(directoryKey(need))?.state !== "present") await check(need);
    },
    startHook({ task }) {
      const need = directoryNeed(task.working.decided.spec);
      if (need === undefined || need.isOptional) return undefined;
      return check(need).then((isAbsent) => ({ kind: isAbsent ? "unstarted" : "ready" }));
    },
  };
}

/** A node without peers has nobody to leave a task to. */
function needOf(members: Members, spec: TaskSpec): DirectoryNeed | undefined {
  const need = directoryNeed(spec);
  return need?.isOptional && members.all().length < 2 ? undefined : need;
}
