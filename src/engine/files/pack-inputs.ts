// The files of a task as they were sent, which its command cannot have changed.

import { BlanketError } from "../../core/errors.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { isGroupFile } from "../../core/spec/group-files.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { includesOf, submittedFileOf, withoutFileParts } from "../../core/spec/submitted-file.ts";
import { fetchSlice } from "./fetch-slice.ts";
import { expandLists } from "./file-lists.ts";
import { fetchUploads } from "./open-upload.ts";

type PackInputsDeps = Parameters<typeof fetchUploads>[0] & Parameters<typeof fetchSlice>[0];

/**
 * Streams them as a tar.gz. It fetches all of them first, so that a missing one is an error and not
 * a broken download. @throws NODE_AWAY, FILES_GONE, FILE_UNKNOWN
 */
export async function packInputs(
  deps: PackInputsDeps,
  record: TaskRecord,
): Promise<AsyncIterable<Uint8Array>> {
  const own = inputsOf(record.decided.spec);
  const lists = own.filter(({ isList }) => isList);
  await fetchAll(deps, record, lists);
  const all = (await expandLists(deps.ports, own)).filter(({ isEnvironment }) => !isEnvironment);
  const whole = all.filter(({ slice }) => slice === undefined);
  await fetchAll(deps, record, whole);
  const uploads: FileReference[] = [];
  for (const upload of all) {
    const local = await fetchSlice(deps, upload);
    if (local === undefined) throw away(upload);
    uploads.push(local);
  }
  return deps.ports.files.packUploads(uploads);
}

/** An export has no uploads of tasks that have ended, so waiting for a node would be in vain. */
async function fetchAll(deps: PackInputsDeps, record: TaskRecord, files: readonly FileReference[]) {
  const { id, imported } = record;
  await fetchUploads(deps, record, files).catch((error: unknown) => {
    const isAway = error instanceof BlanketError && error.code === "NODE_AWAY";
    if (!isAway || imported === undefined || imported.isRestored) throw error;
    const message = `${id} was imported, and an export lacks the uploads of tasks that have ended; get them from the cluster that ran it.`;
    throw new BlanketError("FILES_GONE", message, { id }, error);
  });
}

/** A submitted file gets its own name again, and its included files go where the task has them. */
function inputsOf(spec: TaskSpec): readonly FileReference[] {
  const text = submittedFileOf(spec);
  const ofFile = text ? [{ ...text, path: spec.type.slice("./".length) }, ...includesOf(spec)] : [];
  // A group's plans and table of items have variables unmasked. Its list of items names uploads.
  const uploads = withoutFileParts(spec).filter((file) => file.isList ?? !isGroupFile(file));
  return [...ofFile, ...uploads];
}

function away({ path }: FileReference): BlanketError {
  const message = `no reachable node has the files for ${path}; try again when more nodes are reachable.`;
  return new BlanketError("NODE_AWAY", message, { path });
}
