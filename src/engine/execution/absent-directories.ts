import type { Person } from "../../core/access/owner.ts";
import { runsAs } from "../../core/access/person.ts";
import { limits } from "../../core/limits.ts";
import { directoryDigest } from "../../core/membership/member.ts";
import { requiredDirectory } from "../../core/task/sealed-environment.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Announce } from "../membership/membership-loop.ts";
import type { Replica } from "../replica/replica.ts";
import { existsFor } from "./person.ts";

interface AbsentDirectoriesDeps {
  readonly ports: Pick<EnginePorts, "accounts" | "clock" | "files" | "hash">;
  readonly session: Session;
  readonly replica: Replica;
  readonly announce: Announce;
}

type Need = Pick<TaskSpec, "cwd" | "files"> & Person;

/** The directories of waiting tasks that this node lacks. It leaves those tasks to other nodes. */
export interface AbsentDirectories extends Loop {
  /** Whether the task's directory was absent when this node last looked. */
  includes(spec: TaskSpec): boolean;
  /** Looks now, and remembers the answer. */
  check(spec: Need): Promise<boolean>;
}

/** A shared file system may be mounted after the node has started. */
const checkEveryMs = 5_000;

/** `appeared` is called when tasks that were left to others can run here. */
export function createAbsentDirectories(
  { ports, session, replica, announce }: AbsentDirectoriesDeps,
  appeared: () => void,
): AbsentDirectories {
  /** One of the tasks that need each directory, by `keyOf`. */
  const absent = new Map<string, Need>();

  function remember(need: Need, isAbsent: boolean): void {
    const key = keyOf(need);
    if (absent.has(key) === isAbsent) return;
    if (isAbsent) absent.set(key, need);
    else absent.delete(key);
    session.absentDirectories = [...absent.values()]
      .slice(0, limits.absentDirectoriesMax)
      .map((each) => directoryDigest(ports.hash, each.cwd ?? "", runsAs(each)));
    announce();
    if (!isAbsent) appeared();
  }

  async function check(need: Need): Promise<boolean> {
    // It throws for a directory that cannot be entered, which is of no more use than none.
    const exists = await existsFor(ports, need, `${need.cwd}/.`).catch(() => false);
    remember(need, !exists);
    return !exists;
  }

  async function checkAll(): Promise<void> {
    const unfinished = [...replica.rows.bucket("open"), ...replica.rows.bucket("claimed")];
    const wanted = new Set(unfinished.map(({ record }) => record && keyOf(record.decided.spec)));
    for (const [key, need] of absent) {
      if (wanted.has(key)) await check(need);
      else remember(need, false);
    }
  }

  return {
    ...createPeriodic(ports.clock, checkEveryMs, () => (absent.size > 0 ? checkAll() : undefined)),
    includes: (spec) =>
      absent.size > 0 && requiredDirectory(spec) !== undefined && absent.has(keyOf(spec)),
    check: async (spec) => requiredDirectory(spec) !== undefined && check(spec),
  };
}

/** A directory that one person cannot enter may be another's home. */
function keyOf(need: Need): string {
  return `${runsAs(need) ?? ""}:${need.cwd}`;
}
