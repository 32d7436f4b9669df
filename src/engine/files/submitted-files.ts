// Reads the submitted files of tasks, so that `types.lookup` has them by their version.

import { decodeText } from "../../core/decode-text.ts";
import { BlanketError } from "../../core/errors.ts";
import { valueIn } from "../../core/named/named.ts";
import { withUtf16Mark } from "../../core/older-data/unmarked-utf16.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { sleep } from "../../core/sleep.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import {
  typeVersionOf,
  type TaskFiles,
  submittedFileOf,
  submittedFilePath,
  isSubmittedType,
} from "../../core/spec/submitted-file.ts";
import { typeSizeError } from "../../core/task-type/text-size.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import type { Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Replica } from "../replica/replica.ts";
import { type TypeVersions, fileKey } from "../replica/type-versions.ts";
import { readWholeBlob } from "./blob-text.ts";
import { type BlobDeps, requireBlob } from "./require-blob.ts";

export interface SubmittedFileDeps extends BlobDeps {
  readonly typeVersions: TypeVersions;
}

/** The task's version of its type. Undefined if this node lacks it, or has not read it yet. */
export function entryOfTask(
  { types }: Pick<EnginePorts, "types">,
  task: Pick<TaskSpec, "type" | "files" | "typeVersion">,
): TypeEntry | undefined {
  return types.lookup(task.type, typeVersionOf(task));
}

/**
 * The entry may have problems. It has no included files, because those belong to each task.
 * @throws TYPE_UNKNOWN, SPEC_TOO_LARGE, NODE_AWAY, FILES_GONE
 */
export async function readSubmittedFile(
  deps: SubmittedFileDeps,
  task: TaskFiles,
): Promise<TypeEntry> {
  const { type } = task;
  const file = submittedFileOf(task);
  if (file === undefined) {
    const message = `${type} names a submitted file, but its text is missing; upload it as ${submittedFilePath}, or use \`blanket submit ${type}\`.`;
    throw new BlanketError("TYPE_UNKNOWN", message, { type });
  }
  const known = entryOfTask(deps.ports, task);
  if (known !== undefined) return known;
  const entry = await parsed(deps, type, file);
  deps.typeVersions.addFile(keyOf(task), entry);
  // The port marks the missing secrets.
  return entryOfTask(deps.ports, task) ?? entry;
}

function keyOf(task: TaskFiles): string {
  return fileKey(task.type, typeVersionOf(task));
}

async function parsed(
  deps: SubmittedFileDeps,
  name: string,
  file: FileReference,
): Promise<TypeEntry> {
  const { sha256, sizeBytes: bytes } = file;
  const tooLarge = typeSizeError(name, bytes);
  if (tooLarge) throw tooLarge;
  await requireBlob(deps, file, name);
  const { text, problem } = decodeText(withUtf16Mark(await readWholeBlob(deps.ports, sha256)));
  const loaded = problem
    ? { name, document: null, problems: [{ message: `the file ${problem}` }] }
    : deps.ports.types.parse(name, text);
  return {
    ...loaded,
    digest: sha256,
    source: "cluster",
    configFile: name,
    loadedAt: 0,
    includes: [],
  };
}

/** For callers that can go on without the file, and that handle a missing type. */
export async function tryReadingFile(deps: SubmittedFileDeps, task: TaskFiles): Promise<void> {
  if (!isSubmittedType(task.type)) return;
  await readSubmittedFile(deps, task).catch((error: unknown) =>
    deps.ports.log.debug("could not read a submitted file", { type: task.type, error }),
  );
}

/** A view waits no longer for a file from other nodes. */
const viewWaitMsMax = 2_000;

/**
 * Call this before you show tasks or schedules. With `local`, it asks no other node, because a list
 * can have many files that are gone.
 */
export async function readFilesToShow(
  deps: SubmittedFileDeps,
  tasks: readonly TaskFiles[],
  reach: "local" | "cluster",
): Promise<void> {
  const { ports } = deps;
  const unread = new Map(
    tasks.filter((task) => isUnread(ports, task)).map((task) => [keyOf(task), task]),
  );
  for (const task of unread.values()) {
    const file = submittedFileOf(task);
    if (file && (await ports.files.hasBlob(file.sha256))) await tryReadingFile(deps, task);
    else if (reach === "cluster")
      await Promise.race([tryReadingFile(deps, task), sleep(ports.clock, viewWaitMsMax)]);
  }
}

function isUnread(ports: Pick<EnginePorts, "types">, task: TaskFiles): boolean {
  return isSubmittedType(task.type) && entryOfTask(ports, task) === undefined;
}

/** Marks a view that lacks the settings of its file, so that nobody takes the defaults for them. */
export function fileUnreadField(ports: Pick<EnginePorts, "types">, task: TaskFiles) {
  return isUnread(ports, task) ? ({ isFileUnread: true } as const) : {};
}

/** The work that a record has yet to run: a schedule's task, or the task itself until it ends. */
export function futureTaskOf(record: TaskRecord): TaskFiles | undefined {
  const { spec, value } = record.decided;
  if (spec.named !== undefined) return valueIn(record, "schedule")?.definition.task;
  return value.phase === "CLOSED" ? undefined : spec;
}

/** Keeps the files of all schedules and unfinished tasks in memory, for plans, alerts and views. */
export function createFileReader(deps: SubmittedFileDeps & { readonly replica: Replica }): Loop {
  const { replica, typeVersions } = deps;
  const wanted = new Map<string, TaskFiles>();
  let isStarted = false;

  async function readAll(): Promise<void> {
    // The loop also visits the entries that are added meanwhile.
    for (const [key, task] of wanted) {
      await tryReadingFile(deps, task);
      wanted.delete(key);
    }
  }

  function want(record: TaskRecord): void {
    const task = futureTaskOf(record);
    if (!isStarted || task === undefined || !isSubmittedType(task.type)) return;
    const isIdle = wanted.size === 0;
    wanted.set(keyOf(task), task);
    if (isIdle) void readAll();
  }

  typeVersions.keepFilesOf(() =>
    Array.from(replica.liveTasks(), ({ working }) =>
      keyOf(futureTaskOf(working) ?? working.decided.spec),
    ),
  );
  replica.onPublished(({ record }) => want(record));
  return {
    start() {
      isStarted = true;
      for (const { working } of replica.liveTasks()) want(working);
    },
    stop() {
      isStarted = false;
      wanted.clear();
    },
  };
}
