// Derives a task's commits from its spec. Each belongs to an upload, so whatever replaces or
// removes the upload does the same to its commit.

import type { TaskRecord } from "../record/record.ts";
import type { FileReference } from "../spec/file-reference.ts";
import { isGroupFile, isInputFile } from "../spec/group-files.ts";
import { pathBelow, type TaskSpec } from "../spec/spec.ts";
import { isFilePart } from "../spec/submitted-file.ts";

export interface CommitView {
  /** That of an upload, or the task's `cwd`. */
  readonly path: string;
  readonly commit: string;
  readonly isModified: boolean;
}

/** The field of a view, which is absent without commits. */
export function commitsField(record: TaskRecord): { readonly commits?: readonly CommitView[] } {
  const commits = [...commitOfDirectory(record), ...commitsOfUploads(record.decided.spec)];
  return commits.length === 0 ? {} : { commits };
}

/** A retry runs in the directory as it is by then, and an edit can choose another one. */
function commitOfDirectory({ decided: { spec }, retryOf }: TaskRecord): readonly CommitView[] {
  const { cwdGit, cwd, progress } = spec;
  if (cwdGit === undefined || cwdGit.path !== cwd) return [];
  if (retryOf !== undefined || (progress?.round ?? 0) > 0) return [];
  return [{ path: cwdGit.path, commit: cwdGit.commit, isModified: cwdGit.isModified === true }];
}

function commitsOfUploads(spec: TaskSpec): readonly CommitView[] {
  if (!spec.files.some(({ git }) => git)) return [];
  const states = new Map(spec.files.flatMap(({ path, git }) => (git ? [[path, git]] : [])));
  const sent = spec.files.filter((file) => isSentByUser(spec, file));
  const byPath = [...states].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return byPath.map(([path, { commit, isModified = false }]) => {
    // An upload inside a directory replaces or adds files.
    const isMixed = sent.some((inner) => {
      if (pathBelow(path, inner.path) === undefined) return false;
      const own = states.get(inner.path);
      return own?.commit !== commit || own.isModified === true;
    });
    return { path, commit, isModified: isModified || isMixed };
  });
}

function isSentByUser({ after, member }: TaskSpec, file: FileReference): boolean {
  if (file.isEnvironment || isGroupFile(file) || isFilePart(file)) return false;
  if ((after ?? member) !== undefined && isInputFile(file)) return false;
  // A member's item and the included files of its type have no times.
  return member === undefined || file.isTimes === true || file.modifiedAt !== undefined;
}

/**
 * The commits of a group that are also true of this member. It lacks them if it runs in the group's
 * directory, or if its `uses` names no upload, or so many files that they are in a list.
 */
export function commitsFromGroup(member: TaskRecord, group: TaskRecord): readonly CommitView[] {
  const { spec } = member.decided;
  const { spec: outer } = group.decided;
  // A restricted token may see the member's type and not the group's.
  if (spec.type !== outer.type) return [];
  const isHere = (spec.cwd ?? outer.cwd) === outer.cwd && member.retryOf === undefined;
  // A later round may have other uploads.
  const isCurrent = spec.member?.round === outer.progress?.round;
  const isShared = (file: FileReference) =>
    outer.files.some(({ sha256 }) => sha256 === file.sha256);
  const edited = spec.files.filter((file) => !file.isList && !isShared(file));
  const ofUploads = (isCurrent ? commitsOfUploads(outer) : []).filter(
    ({ path }) => !edited.some((file) => file.path === path),
  );
  return [...(isHere ? commitOfDirectory(group) : []), ...ofUploads];
}
