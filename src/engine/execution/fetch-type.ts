import { BlanketError, errorKinds } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { isSubmittedType, runTypeName } from "../../core/spec/submitted-file.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import { readWholeBlob } from "../files/blob-text.ts";
import { everyNode, fetchBlobs } from "../files/fetch-blobs.ts";
import { readSubmittedFile, type SubmittedFileDeps } from "../files/submitted-files.ts";

export type FetchTypeDeps = SubmittedFileDeps;

/** In JSON, a character of the type's text takes at most six bytes. */
const definitionBytesMax = 6 * limits.specBytesMax;

/** Fetches the earlier version of a cluster type that a step runs. Its run has it as a file. */
export async function fetchTypeVersion(deps: FetchTypeDeps, task: TaskRecord): Promise<void> {
  const { ports, typeVersions } = deps;
  const { type, typeVersion = "" } = task.decided.spec;
  if (isSubmittedType(type)) return fetchFile(deps, task);
  const [source, sha256 = ""] = typeVersion.split(":");
  if (source !== "cluster") return;
  const blob = { sha256, sizeBytes: definitionBytesMax };
  const unreachable = await fetchBlobs(deps, [blob], [...votersOf(task), ...everyNode(deps)]);
  if (await ports.files.hasBlob(sha256)) {
    typeVersions.add(
      type,
      typeVersion,
      new TextDecoder().decode(await readWholeBlob(ports, sha256)),
    );
  } else if (unreachable.length === 0) typeVersions.add(type, typeVersion, undefined);
}

/** By record and not by version, because another task may upload the same file again. */
const withLostFile = new WeakSet<TaskRecord>();

async function fetchFile(deps: FetchTypeDeps, task: TaskRecord): Promise<void> {
  try {
    await readSubmittedFile(deps, task.decided.spec);
  } catch (error) {
    if (!(error instanceof BlanketError)) throw error;
    if (errorKinds[error.code] !== "unavailable") withLostFile.add(task);
  }
}

/** A type without a command, so that the task fails if no node has its submitted file. */
export function standInForLostFile(
  { ports }: FetchTypeDeps,
  task: TaskRecord,
): TypeEntry | undefined {
  const entry = withLostFile.has(task) ? ports.types.lookup(runTypeName) : undefined;
  if (entry?.type === undefined) return undefined;
  const { cleanup: _cleanup, ...type } = entry.type;
  return { ...entry, digest: "", type: { ...type, steps: [] } };
}
