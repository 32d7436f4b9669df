import { skipBytes } from "../../core/bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import { isShortened } from "../../core/record/chain.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { isInputFile, uploadsOf } from "../../core/spec/group-files.ts";
import { pathBelow } from "../../core/spec/spec.ts";
import { whyDeleted } from "../../core/task/deletions.ts";
import { fileUnknown } from "../../core/task/edit.ts";
import { sealedUploadGone } from "../../core/task/sealed-environment.ts";
import type { ResultNode, TreeFile } from "../../ports/files.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import { everyNode, fetchBlobs } from "./fetch-blobs.ts";
import { expandLists } from "./file-lists.ts";
import { namedHolders } from "./possible-holders.ts";

interface OpenUploadDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
  readonly replica: Replica;
}

/**
 * Opens a file that was uploaded with a task, alone or in a tree. Fetches it from another node if
 * necessary.
 * @throws FILE_UNKNOWN, NODE_AWAY
 */
export async function openUpload(
  deps: OpenUploadDeps,
  record: TaskRecord,
  path: string,
): Promise<Extract<ResultNode, { kind: "file" }>> {
  const { spec } = record.decided;
  // A group's items and plans contain variables unmasked.
  const uploads = uploadsOf(spec);
  const lists = uploads.filter(({ isList }) => isList);
  if (lists.length > 0) await fetchUploads(deps, record, lists);
  // A list can be read under its own path. The last upload that provides a file wins.
  for (const upload of [...lists, ...(await expandLists(deps.ports, uploads))].toReversed()) {
    const found = await openIn(deps, record, upload, path);
    if (found === undefined) continue;
    const read = (start = 0) => skipBytes(found.read(), start);
    // Starts with the revision, so that it also works as `If-Match` when the file is replaced.
    const version = `${record.decided.value.rev}-${upload.sha256.slice(0, 16)}`;
    const { sizeBytes } = found;
    return { kind: "file", sizeBytes, modifiedAt: record.createdAt, version, read };
  }
  throw fileUnknown(path, uploads);
}

async function openIn(
  deps: OpenUploadDeps,
  record: TaskRecord,
  upload: FileReference,
  path: string,
): Promise<TreeFile | undefined> {
  const { files } = deps.ports;
  const { sha256, sizeBytes, unpack } = upload;
  const inner = unpack ? pathBelow(upload.path, path) : undefined;
  if (unpack ? inner === undefined : upload.path !== path) return undefined;
  await fetchUploads(deps, record, [upload]);
  if (inner !== undefined) return files.openInTree(sha256, inner);
  return { sizeBytes, read: () => files.readBlob(sha256) };
}

/** Opens an upload as it is stored, so a part of a tree is a tar file. @throws NODE_AWAY */
export async function openBlob(
  deps: OpenUploadDeps,
  record: TaskRecord,
  upload: FileReference,
): Promise<Extract<ResultNode, { kind: "file" }>> {
  await fetchUploads(deps, record, [upload]);
  const read = (start = 0) => deps.ports.files.readBlob(upload.sha256, [start, Infinity]);
  return { kind: "file", sizeBytes: upload.sizeBytes, modifiedAt: record.createdAt, read };
}

/** Ensures that these uploads are on this node. @throws NODE_AWAY, FILES_GONE */
export async function fetchUploads(
  deps: OpenUploadDeps,
  record: TaskRecord,
  uploads: readonly FileReference[],
): Promise<void> {
  const earlier = record.imported ? [] : record.chain.flatMap(({ voters }) => voters);
  const holders = [...namedHolders(record), ...earlier, ...everyNode(deps)];
  const unreachable = await fetchBlobs(deps, uploads, holders);
  for (const upload of uploads) {
    const { path, sha256 } = upload;
    if (await deps.ports.files.hasBlob(sha256)) continue;
    if (unreachable.length === 0 && upload.isEnvironment) throw sealedUploadGone(upload);
    const why = unreachable.length === 0 ? await whyUploadsDeleted(deps, record) : undefined;
    if (why !== undefined) {
      const message = `the uploaded ${upload.unpack ? "directory" : "file"} ${path} is gone: ${why}; submit the task with it again.`;
      throw new BlanketError("FILES_GONE", message, { id: record.id, path });
    }
    if (unreachable.length === 0 && wasHolderRemoved(deps, record)) {
      throw new BlanketError(
        "FILES_GONE",
        record.decided.spec.after && isInputFile(upload)
          ? `${path} is gone, because the nodes that had it were removed; retry the dependency that made it, and then this task.`
          : `the uploaded file ${path} is gone, because the nodes that had it were removed; submit the task with it again.`,
        { id: record.id, path },
      );
    }
    throw new BlanketError(
      "NODE_AWAY",
      `no reachable node has the file ${path}; try again when more nodes are reachable.`,
      { path },
    );
  }
}

/** The record of the outermost group says so for all of its members. */
export async function whyUploadsDeleted(
  deps: OpenUploadDeps,
  record: TaskRecord,
): Promise<string | undefined> {
  const { member } = record.decided.spec;
  if (member === undefined) return whyDeleted(record, "uploads", deps.members.nameOf);
  const group = await deps.replica.fetch(member.group);
  return group && whyUploadsDeleted(deps, group);
}

function wasHolderRemoved({ members }: OpenUploadDeps, record: TaskRecord): boolean {
  const hadThem = [record.origin, ...record.chain.flatMap(({ voters }) => voters)];
  if (isShortened(record.chain)) {
    // Any permanent node may have been one of the voters that the chain no longer lists.
    hadThem.push(...members.all().flatMap(({ member }) => (member.temporary ? [] : member.id)));
  }
  return hadThem.some(members.isRetired);
}
