import { limits } from "../../core/limits.ts";
import { directoryDigest } from "../../core/membership/member.ts";
import { requiredDirectory } from "../../core/task/sealed-environment.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Announce } from "../membership/membership-loop.ts";
import type { Replica } from "../replica/replica.ts";

interface AbsentDirectoriesDeps {
  readonly ports: Pick<EnginePorts, "clock" | "files" | "hash">;
  readonly session: Session;
  readonly replica: Replica;
  readonly announce: Announce;
}

/** The directories of waiting tasks that this node lacks. It leaves those tasks to other nodes. */
export interface AbsentDirectories extends Loop {
  /** Whether the task's directory was absent when this node last looked. */
  includes(spec: TaskSpec): boolean;
  /** Looks now, and remembers the answer. */
  check(spec: Pick<TaskSpec, "cwd" | "files">): Promise<boolean>;
}

/** A shared file system may be mounted after the node has started. */
const checkEveryMs = 5_000;

/** `appeared` is called when tasks that were left to others can run here. */
export function createAbsentDirectories(
  { ports, session, replica, announce }: AbsentDirectoriesDeps,
  appeared: () => void,
): AbsentDirectories {
  const absent = new Set<string>();

  function remember(path: string, isAbsent: boolean): void {
    if (absent.has(path) === isAbsent) return;
    if (isAbsent) absent.add(path);
    else absent.delete(path);
    const announced = [...absent].slice(0, limits.absentDirectoriesMax);
    session.absentDirectories = announced.map((each) => directoryDigest(ports.hash, each));
    announce();
    if (!isAbsent) appeared();
  }

  async function check(path: string): Promise<boolean> {
    // It throws for a directory that cannot be entered, which is of no more use than none.
    const exists = await ports.files.pathExists(`${path}/.`).catch(() => false);
    remember(path, !exists);
    return !exists;
  }

  async function checkAll(): Promise<void> {
    const unfinished = [...replica.rows.bucket("open"), ...replica.rows.bucket("claimed")];
    const wanted = new Set(unfinished.map(({ record }) => record?.decided.spec.cwd));
    for (const path of absent) {
      if (wanted.has(path)) await check(path);
      else remember(path, false);
    }
  }

  return {
    ...createPeriodic(ports.clock, checkEveryMs, () => (absent.size > 0 ? checkAll() : undefined)),
    includes: (spec) => absent.size > 0 && absent.has(requiredDirectory(spec) ?? ""),
    async check(spec) {
      const path = requiredDirectory(spec);
      return path !== undefined && check(path);
    },
  };
}
