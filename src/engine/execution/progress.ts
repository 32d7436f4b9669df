import { sameData } from "../../core/compare.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { Progress } from "../../core/task/to-view.ts";
import type { ProgressLine } from "../../ports/files.ts";
import type { EnginePorts } from "../base/ports.ts";

/** How far running tasks say they are: told over REST, or read from the file they write. */
export interface ProgressBoard {
  get(id: TaskId): Progress | undefined;
  /** Told here: other nodes are to hear of it. */
  set(id: TaskId, progress: Progress): void;
  /** Told by another node. */
  hear(id: TaskId, progress: Progress): void;
  forget(id: TaskId): void;
  /** Files are read while there are tasks to read from. */
  wake(): void;
  clear(): void;
}

/** How often the files of running tasks are looked at. */
const readEveryMs = 500;

/** `running` names the tasks whose files are worth a look; `isNew` hears what others have not. */
export function createProgressBoard(
  { clock, files, log }: EnginePorts,
  running: () => readonly TaskId[],
  isNew: (id: TaskId, progress: Progress) => void = () => undefined,
): ProgressBoard {
  const told = new Map<TaskId, Progress>();
  /** Of the files that were read: they are read again once they are changed. */
  const marks = new Map<TaskId, string>();
  const nextRunning = inTurn(running);
  let cancel: (() => void) | undefined;
  /** While files are read: the tasks that ended meanwhile. */
  let endedMeanwhile: Set<TaskId> | undefined;

  function set(id: TaskId, progress: Progress): void {
    if (sameData(told.get(id), progress)) return;
    told.set(id, progress);
    isNew(id, progress);
  }

  async function readSome(): Promise<void> {
    cancel = undefined;
    const ended = new Set<TaskId>();
    endedMeanwhile = ended;
    for (const id of nextRunning()) {
      const line = await read(id);
      // Cleared in the middle: another look may be under way by now.
      if (endedMeanwhile !== ended) return;
      if (line === undefined || ended.has(id)) continue;
      marks.set(id, line.mark);
      const progress = parseProgress(line.text);
      if (progress !== undefined) set(id, progress);
    }
    endedMeanwhile = undefined;
    if (running().length > 0) wake();
  }

  async function read(id: TaskId): Promise<ProgressLine | undefined> {
    try {
      return await files.readProgress(id, marks.get(id));
    } catch (error) {
      log.debug("a progress file can't be read", { task: id, error });
      return undefined;
    }
  }

  function wake(): void {
    if (endedMeanwhile !== undefined) return;
    cancel ??= clock.after(readEveryMs, () => void readSome());
  }

  return {
    get: (id) => told.get(id),
    set,
    hear: (id, progress) => void told.set(id, progress),
    forget(id) {
      told.delete(id);
      marks.delete(id);
      endedMeanwhile?.add(id);
    },
    wake,
    clear() {
      told.clear();
      marks.clear();
      cancel?.();
      cancel = undefined;
      endedMeanwhile = undefined;
    },
  };
}

/** As many of `all` as are looked at each time; the others come after them. */
function inTurn(all: () => readonly TaskId[]): () => readonly TaskId[] {
  let next = 0;
  return () => {
    const ids = all();
    const from = next < ids.length ? next : 0;
    next = from + limits.progressLooksMax;
    return ids.slice(from, next);
  };
}

/** `40 half way`: a number from 0 to 100, and a note. */
function parseProgress(line: string): Progress | undefined {
  const match = /^\s*(\d{1,3}(?:\.\d+)?)(?:\s*%)?(?:\s+(.*))?$/.exec(line);
  const percent = Number(match?.[1]);
  if (match === null || !(percent <= 100)) return undefined;
  const note = (match[2] ?? "").slice(0, limits.progressNoteBytesMax);
  return { percent, note: note === "" ? null : note };
}
