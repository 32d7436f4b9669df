import { sameData } from "../../core/compare.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { LiveFailure } from "../../core/task/shell-verdict.ts";
import type { Progress } from "../../core/task/to-view.ts";
import type { ProgressLine } from "../../ports/files.ts";
import type { EnginePorts } from "../base/ports.ts";

/** The progress of running tasks, as reported over REST or read from their progress files. */
export interface ProgressBoard {
  get(id: TaskId): Progress | undefined;
  /** Records a local task's progress and, if it changed, reports it to other nodes. */
  set(id: TaskId, progress: Progress): void;
  /** Records progress that another node reported. */
  setRemote(id: TaskId, progress: Progress): void;
  forget(id: TaskId): void;
  /** Starts polling the progress files. Polling stops when no task is running. */
  wake(): void;
  clear(): void;
}

interface ProgressHooks {
  /** Receives new progress, both local and remote. */
  changed(id: TaskId, progress: Progress): void;
  /** Sends local progress to the other nodes. */
  send(id: TaskId, progress: Progress): void;
  /** Removes secrets from a local note. */
  mask(id: TaskId, note: string): string;
  /** The failure that a local task's shell has reported. Never rejects. */
  failureOf(id: TaskId): Promise<LiveFailure | undefined>;
  /** The packs that run on this node. `read` returns their progress if it is new. */
  packs(): readonly { readonly id: TaskId; read(): Promise<Progress | undefined> }[];
}

const pollEveryMs = 500;
const pollsPerPackRead = 2;
/** A pack's progress and a failure are repeated for the nodes that have missed them, or are new. */
const pollsPerRepeat = 6;

/** `running` returns the tasks whose files to poll. */
export function createProgressBoard(
  { clock, files, log }: EnginePorts,
  running: () => readonly TaskId[],
  hooks?: ProgressHooks,
): ProgressBoard {
  const { latest, marks, set, setRemote, take } = createEntries(hooks);
  const nextRunning = roundRobin(running);
  let cancel: (() => void) | undefined;
  /** The tasks that ended during the current poll; undefined between polls. */
  let endedMeanwhile: Set<TaskId> | undefined;
  let polls = 0;

  async function pollPacks(ended: ReadonlySet<TaskId>): Promise<void> {
    for (const { id, read } of hooks?.packs() ?? []) {
      const progress = await read();
      if (endedMeanwhile !== ended) return;
      if (progress !== undefined && !ended.has(id)) set(id, progress);
      const known = latest.get(id);
      if (known?.pack && polls % pollsPerRepeat === 0) hooks?.send(id, known);
    }
  }

  async function poll(): Promise<void> {
    cancel = undefined;
    const ended = new Set<TaskId>();
    endedMeanwhile = ended;
    for (const id of nextRunning()) {
      const known = latest.get(id);
      if (known?.failure && polls % pollsPerRepeat === 0) hooks?.send(id, known);
      const failure = known?.failure ? undefined : await hooks?.failureOf(id);
      const line = await readLine({ files, log }, id, marks.get(id));
      // `clear` was called during the read, and another poll may have started since.
      if (endedMeanwhile !== ended) return;
      if (!ended.has(id)) take(id, line, failure);
    }
    polls += 1;
    if (polls % pollsPerPackRead === 0) await pollPacks(ended);
    if (endedMeanwhile !== ended) return;
    endedMeanwhile = undefined;
    if (running().length > 0) wake();
  }

  function wake(): void {
    if (endedMeanwhile !== undefined) return;
    cancel ??= clock.after(pollEveryMs, () => void poll());
  }

  return {
    get: (id) => latest.get(id),
    set,
    setRemote,
    forget(id) {
      latest.delete(id);
      marks.delete(id);
      endedMeanwhile?.add(id);
    },
    wake,
    clear() {
      latest.clear();
      marks.clear();
      cancel?.();
      cancel = undefined;
      endedMeanwhile = undefined;
    },
  };
}

function createEntries(hooks: ProgressHooks | undefined) {
  const latest = new Map<TaskId, Progress>();
  /** The version of each file when it was last read. A file is read again only after it changes. */
  const marks = new Map<TaskId, string>();
  /** Returns whether the progress is new. */
  function record(id: TaskId, progress: Progress): boolean {
    const known = latest.get(id);
    const isSuperseded = progress.pack && known?.pack && progress.pack.attempt < known.pack.attempt;
    if (isSuperseded || sameData(known, progress)) return false;
    latest.set(id, progress);
    hooks?.changed(id, progress);
    return true;
  }
  /** A task's own report leaves the codes of its pack, and its failure, as they are. */
  function set(id: TaskId, reported: Progress): void {
    const { percent, note, pack, failure } = { ...latest.get(id), ...reported };
    const masked = note && hooks ? hooks.mask(id, note) : note;
    const progress = { percent, note: masked, ...(pack && { pack }), ...(failure && { failure }) };
    if (record(id, progress)) hooks?.send(id, progress);
  }
  /** Records what a poll has found. */
  function take(
    id: TaskId,
    line: ProgressLine | undefined,
    failure: LiveFailure | undefined,
  ): void {
    if (failure) set(id, { percent: 0, note: null, ...latest.get(id), failure });
    if (line === undefined) return;
    marks.set(id, line.mark);
    const progress = parseProgress(line.text);
    if (progress !== undefined) set(id, progress);
  }
  return { latest, marks, set, setRemote: record, take };
}

async function readLine(
  { files, log }: Pick<EnginePorts, "files" | "log">,
  id: TaskId,
  mark: string | undefined,
): Promise<ProgressLine | undefined> {
  try {
    return await files.readProgress(id, mark);
  } catch (error) {
    log.debug("could not read a progress file", { task: id, error });
    return undefined;
  }
}

/** Returns a function that yields the next batch of `all` on each call, wrapping around. */
function roundRobin(all: () => readonly TaskId[]): () => readonly TaskId[] {
  let next = 0;
  return () => {
    const ids = all();
    const from = next < ids.length ? next : 0;
    next = from + limits.progressLooksMax;
    return ids.slice(from, next);
  };
}

/** Parses a line such as `40 half way`: a percentage from 0 to 100, then an optional note. */
function parseProgress(line: string): Progress | undefined {
  const match = /^\s*(\d{1,3}(?:\.\d+)?)(?:\s*%)?(?:\s+(.*))?$/.exec(line);
  const percent = Number(match?.[1]);
  if (match === null || !(percent <= 100)) return undefined;
  const note = (match[2] ?? "").slice(0, limits.progressNoteBytesMax);
  return { percent, note: note === "" ? null : note };
}
