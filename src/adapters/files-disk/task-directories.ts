import {
  existsSync,
  mkdir,
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { readdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

import { assert, BlanketError, errnoOf } from "../../core/errors.ts";
import { isTaskId, type TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { livePath, ownerOfLiveFile } from "../../core/log/live.ts";
import type { DirectoryPlan } from "../../ports/directory-plan.ts";
import { diskFault, ifExists } from "./fault.ts";
import { exists, liveFilesOf, removeLiveFiles, renameLiveFiles } from "./live-files.ts";
import { logPlaces } from "./logs.ts";
import { removeOrMove, removeTree } from "./remove-tree.ts";
import { usedBelow } from "./used-below.ts";

/**
 * Working directories: `results/<id>` for the current attempt, `results/<id>@<n>` for earlier ones.
 * The current attempt number is the target of the symbolic link `attempts/<id>`, which is created
 * atomically and has no content that a power cut could lose. No link means attempt 1.
 */
export interface TaskDirectories {
  pathOf(id: TaskId, attempt?: number): string;
  /**
   * Creates an empty directory. Returns false if this attempt already has one from before a crash.
   */
  make(plan: AttemptPlan): Promise<boolean>;
  /** Runs `work` while no other changes the task's directories, and while none is renamed. */
  inTurn<T>(id: TaskId, work: () => Promise<T>): Promise<T>;
  /** `listener` is called when the directory of an ended attempt has moved. */
  onMove(listener: (from: string, to: string) => void): void;
  /** Deletes and recreates the directory. Only valid for an attempt that never started. */
  remake(id: TaskId): Promise<void>;
  remove(id: TaskId): Promise<void>;
  ids(): Promise<readonly TaskId[]>;
  /** Disk usage of all attempts. */
  usedBytes(id: TaskId, isShare?: boolean): Promise<number>;
  /** The file with the log tail that this node keeps for another. */
  tailPathOf(id: TaskId): string;
  /** Frees the place for a copy of an attempt that ran elsewhere, and returns its path. */
  makeRoomForCopy(id: TaskId, attempt: number): Promise<string>;
  /** Renames `from` to the attempt's directory. Synchronous, so no attempt starts meanwhile. */
  moveIn(from: string, id: TaskId, attempt: number): void;
  /** The directories to sync after `moveIn`. */
  parents(): readonly string[];
}

type AttemptPlan = Pick<DirectoryPlan, "id" | "attempt" | "unstarted" | "dropsPrevious">;

function layoutOf(results: string, attempts: string, moved: (from: string, to: string) => void) {
  const presentPath = (id: TaskId): string => `${results}/${id}`;
  const earlierPath = (id: TaskId, attempt: number): string => `${results}/${id}@${attempt}`;

  /** The names in `attempts`, to which nothing else adds. Each read of a task's file asks. */
  let linked: Set<string> | undefined;
  const linkedIds = () => (linked ??= new Set(exists(attempts) ? readdirSync(attempts) : []));

  function presentAttempt(id: TaskId): number {
    try {
      return linkedIds().has(id) ? Number(readlinkSync(`${attempts}/${id}`)) : 1;
    } catch (error) {
      if (errnoOf(error) === "ENOENT") return 1;
      throw diskFault(error, attempts);
    }
  }

  /** The directories of the current attempt and of every possible earlier one. */
  function pathsOf(id: TaskId): readonly string[] {
    const count = presentAttempt(id) - 1;
    // A sensor makes too many attempts to look for each, and keeps almost none of them.
    const earlier =
      count > limits.attemptsMax
        ? earlierAttemptsIn(results, id)
        : Array.from({ length: count }, (_, index) => index + 1);
    return [presentPath(id), ...earlier.map((attempt) => earlierPath(id, attempt))];
  }

  /** Order matters: move the previous attempt's directory before updating the link. */
  async function makeRoom(plan: AttemptPlan): Promise<void> {
    const { id, attempt, unstarted = [] } = plan;
    const present = presentAttempt(id);
    assert(present <= attempt, `cannot prepare attempt ${attempt} of ${id} after ${present}`);
    if (present === attempt) return;
    if (plan.dropsPrevious) await removeEach([presentPath(id)]);
    else await putAside(presentPath(id), earlierPath(id, present), unstarted.includes(present));
    moved(presentPath(id), earlierPath(id, present));
    const mark = join(attempts, id);
    linkedIds().add(id);
    mkdirSync(attempts, { recursive: true });
    rmSync(`${mark}.new`, { force: true });
    symlinkSync(String(attempt), `${mark}.new`);
    renameSync(`${mark}.new`, mark);
  }

  function pathOf(id: TaskId, attempt?: number): string {
    if (attempt === undefined || attempt === presentAttempt(id)) return presentPath(id);
    return earlierPath(id, attempt);
  }

  function removeLink(id: TaskId): void {
    if (presentAttempt(id) > 1) rmSync(join(attempts, id), { force: true });
    linkedIds().delete(id);
  }

  return { presentPath, presentAttempt, pathsOf, pathOf, makeRoom, removeLink };
}

export function createTaskDirectories(dataDirectory: string): TaskDirectories {
  const results = join(dataDirectory, "results");
  const attempts = join(dataDirectory, "attempts");
  const listeners: Parameters<TaskDirectories["onMove"]>[0][] = [];
  const layout = layoutOf(results, attempts, (from, to) => {
    for (const listener of listeners) listener(from, to);
  });
  const { presentPath, presentAttempt, pathsOf, pathOf } = layout;
  const inTurn = createTurns();
  const makeRoom = (plan: AttemptPlan) => inTurn(plan.id, () => layout.makeRoom(plan));
  const tailPathOf = (id: TaskId): string => livePath(presentPath(id), "blanket.tail");

  return {
    pathOf,
    tailPathOf,
    inTurn,
    onMove: (listener) => void listeners.push(listener),
    async makeRoomForCopy(id, attempt) {
      if (attempt > presentAttempt(id)) await makeRoom({ id, attempt });
      // An earlier copy may have arrived just before a crash, and never have been recorded.
      const path = pathOf(id, attempt);
      if (existsSync(path)) await removeEach([path]);
      return pathOf(id, attempt);
    },
    moveIn(from, id, attempt) {
      // Otherwise the task was just deleted, and `remove` would never find this directory.
      if (attempt <= presentAttempt(id)) renameSync(from, pathOf(id, attempt));
    },
    parents: () => [results, attempts],
    async make(plan) {
      const { id, attempt } = plan;
      const path = presentPath(id);
      try {
        if (attempt > 1) await makeRoom(plan);
        return await makeNew(path);
      } catch (error) {
        throw diskFault(error, path);
      }
    },
    async remake(id) {
      await removeLiveFiles(presentPath(id));
      await removeTree(presentPath(id));
      await makeNew(presentPath(id));
    },
    ids: () => taskIdsIn(results),
    async usedBytes(id, isShare) {
      let bytes = existsSync(tailPathOf(id)) ? await usedBelow(tailPathOf(id)) : 0;
      const paths = pathsOf(id);
      for (const path of [...paths.flatMap(liveFilesOf), ...paths])
        bytes += await usedBelow(path, isShare);
      return bytes;
    },
    async remove(id) {
      const paths = pathsOf(id);
      rmSync(tailPathOf(id), { force: true });
      const left = await removeEach(paths);
      layout.removeLink(id);
      if (left.length > 0) throw notDeleted(left);
    },
  };
}

function createTurns(): TaskDirectories["inTurn"] {
  const last = new Map<TaskId, Promise<unknown>>();
  return (id, work) => {
    const done = last.get(id)?.then(work, work) ?? work();
    last.set(id, done);
    return done.finally(() => last.get(id) === done && last.delete(id));
  };
}

/** Returns the new paths of the directories that had to be moved aside instead. */
async function removeEach(paths: readonly string[]): Promise<readonly string[]> {
  const left: string[] = [];
  for (const path of paths) {
    await removeLiveFiles(path);
    const aside = await removeOrMove(path);
    if (aside !== undefined) left.push(aside);
  }
  return left;
}

function notDeleted(paths: readonly string[]): BlanketError {
  const sentence = `cannot delete ${paths.join(", ")}: some files belong to another user; remove them as root.`;
  return new BlanketError("STORE_UNAVAILABLE", sentence, { paths });
}

/** The directory of an attempt that never ran is deleted instead. */
async function putAside(path: string, aside: string, isUnstarted: boolean): Promise<void> {
  // The node may have crashed before it stored the start, but the log file exists by then.
  const hasRun = !isUnstarted || logPlaces(path, "stdout").some((log) => existsSync(log));
  if (!hasRun) {
    await removeLiveFiles(path);
    return removeTree(path);
  }
  renameLiveFiles(path, aside);
  if (existsSync(path)) renameSync(path, aside);
}

function earlierAttemptsIn(results: string, id: TaskId): readonly number[] {
  const names = existsSync(results) ? readdirSync(results) : [];
  const owners = names.map((name) => ownerOfLiveFile(name) ?? name);
  const earlier = owners.filter((name) => name.startsWith(`${id}@`));
  return [...new Set(earlier.map((name) => Number(name.slice(id.length + 1))))];
}

async function taskIdsIn(results: string): Promise<readonly TaskId[]> {
  const names = (await ifExists(results, readdir(results))) ?? [];
  // A running task may have removed its directory.
  const owners = new Set(names.map((name) => (ownerOfLiveFile(name) ?? name).replace(/@\d+$/, "")));
  return [...owners].filter((name) => isTaskId(name));
}

/** Asynchronous because even `mkdir` can block behind another thread's fsync. */
async function makeNew(path: string): Promise<boolean> {
  try {
    await make(path);
    return true;
  } catch (error) {
    if (errnoOf(error) === "EEXIST") return false;
    if (errnoOf(error) !== "ENOENT") throw error;
    mkdirSync(dirname(path), { recursive: true });
    return makeNew(path);
  }
}

const make = promisify(mkdir);
