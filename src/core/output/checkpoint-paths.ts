// What becomes of a task's `checkpointPaths` when an attempt ends.
// @see docs/protocol.md#checkpoint-paths

import { bytesText } from "../bytes.ts";
import { BlanketError } from "../errors.ts";
import type { NodeId, TaskId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { TaskRecord } from "../record/record.ts";
import type { Outcome } from "../register/value.ts";
import { killedExitCode } from "../resources/breach.ts";
import { type Checkpoint, type SavedFiles, type SavedTree, withFiles } from "../spec/checkpoint.ts";
import { outcomeCause } from "../task/cause-of.ts";
import { impliedReason, outcomeState } from "../task/state.ts";
import { describeFullDisk } from "./full-disk.ts";
import type { SelectedEntry } from "./select.ts";

/** Whether the end of the task's current attempt must wait for its checkpoint. */
export function savesPaths({ decided, started, removed }: TaskRecord, outcome: Outcome): boolean {
  if (decided.spec.checkpointPaths === undefined || outcome.kind === "success") return false;
  return started[decided.value.n] !== undefined && !removed;
}

/** Whether the current attempt has no processes, slot or resources left, but is still saving. */
export function isSaving({ saving, decided: { value } }: TaskRecord): boolean {
  return value.phase === "CLAIMED" && saving === value.n;
}

/**
 * Undefined if the attempt wrote none of the selected files. `untouched` has the upload of each one
 * that it did not write. With `only`, those are left out unless they came from these uploads.
 */
export function entriesToSave(
  selected: readonly SelectedEntry[],
  untouched: ReadonlyMap<string, string>,
  only?: readonly string[],
): readonly SelectedEntry[] | undefined {
  const files = selected.flatMap(({ path, isDirectory }) => (isDirectory ? [] : path));
  if (files.every((path) => untouched.has(path))) return undefined;
  if (only === undefined) return selected;
  const own = files.filter((path) => [undefined, ...only].includes(untouched.get(path)));
  const kept = new Set(own.flatMap(withParents));
  return selected.filter(({ path }) => kept.has(path));
}

export function withParents(path: string): readonly string[] {
  return path.split("/").map((_name, depth, names) => names.slice(0, depth + 1).join("/"));
}

/** The `only` of `entriesToSave`. A rank's copy of rank 0's files would hide their next version. */
export function ownUploads({ decided, checkpoint }: TaskRecord): readonly string[] | undefined {
  const { gang, index } = decided.spec.member ?? {};
  if (gang === undefined || index === 0) return undefined;
  return checkpoint?.tree ? [checkpoint.tree.sha256] : [];
}

/**
 * The files that the next attempt starts with, or undefined if they stay as they are. `written` is
 * undefined if this attempt changed nothing. Repeating this after a crash changes nothing either.
 */
export function filesAfter(
  { checkpoint, decided }: TaskRecord,
  outcome: Outcome,
  written: SavedTree | undefined,
): SavedFiles | undefined {
  const { tree, previous, unsaved } = checkpoint ?? {};
  if (written === undefined)
    return previous && isRejection(outcome) ? { tree: previous } : undefined;
  if (written.sha256 === tree?.sha256) return unsaved && { tree };
  const isDoubtful = mayBeTorn(outcome) || unsaved !== undefined;
  // One rank that went back would resume at another step than the others.
  const mayGoBack = tree && isDoubtful && decided.spec.member?.gang === undefined;
  return { tree: written, ...(mayGoBack && { previous: tree }) };
}

/** Notes that the current attempt, which ran on `node`, has left files that are not saved. */
export function withUnsaved(record: TaskRecord, node: NodeId, at: number): Checkpoint {
  const { id, checkpoint, started } = record;
  const attempt = record.decided.value.n;
  const earlierMs = checkpoint?.unsaved?.node === node ? checkpoint.unsaved.workMs : 0;
  const workMs = Math.round(earlierMs + Math.max(0, at - (started[attempt]?.at ?? at)));
  const unsaved = { id, attempt, node, at: Math.round(at), workMs };
  return withFiles(checkpoint, { ...checkpoint, unsaved });
}

/**
 * The directory from which an attempt on `node` takes unsaved files. An attempt that has started
 * there since has taken them, even if it could not report its end.
 */
export function unsavedOn(
  { id, checkpoint, started, decided }: TaskRecord,
  node: NodeId,
): { readonly id: TaskId; readonly attempt: number } | undefined {
  const unsaved = checkpoint?.unsaved;
  if (unsaved?.node !== node || decided.spec.checkpointPaths === undefined) return undefined;
  const last = Object.entries(started).findLast(([, start]) => start.node === node);
  return last ? { id, attempt: Number(last[0]) } : { id: unsaved.id, attempt: unsaved.attempt };
}

/** The errors of packing speak of uploads and outputs. */
export function inCheckpointTerms(error: unknown, bytesMax: number): unknown {
  if (!(error instanceof BlanketError)) return error;
  const reworded = (message: string) => new BlanketError(error.code, message, error.details, error);
  const full = describeFullDisk(error);
  const { node: where = "the node" } = error.details;
  if (full !== undefined) return reworded(`${full}; free some space on ${String(where)}.`);
  if (error.code !== "UPLOAD_TOO_LARGE") return error;
  return reworded(
    "bytesMax" in error.details
      ? `the checkpoint's files exceed ${bytesText(bytesMax)}; save fewer, or raise upload_bytes_max.`
      : `the checkpoint's files have more than ${limits.treeEntriesMax} entries; pack some into an archive.`,
  );
}

function mayBeTorn(outcome: Outcome): boolean {
  const { kind, signal, exitCode, isKilled } = outcome;
  if (isKilled || signal === "SIGKILL" || exitCode === killedExitCode) return true;
  return kind === "lost" || outcomeCause(outcome) === "out-of-memory";
}

/** Only a program that gives up by itself casts doubt on the files that it was given. */
function isRejection(outcome: Outcome): boolean {
  const cause = outcomeCause(outcome);
  return (cause === "exit-code" || cause === "signal") && !mayBeTorn(outcome);
}

/** What a user should know about an attempt that wrote none of the files. */
export function describeUnwritten(record: TaskRecord, outcome: Outcome): string | undefined {
  // Many frameworks save only on rank 0.
  if (ownUploads(record) !== undefined) return undefined;
  if (record.checkpoint?.tree !== undefined) {
    const advice = "it did not change its checkpoint; if that is damaged, retry with --fresh";
    return isRejection(outcome) ? advice : undefined;
  }
  if (outcome.kind !== "timedout" && outcome.kind !== "stopped") return undefined;
  const paths = record.decided.spec.checkpointPaths?.join(", ").slice(0, limits.omissionCharsMax);
  return `it wrote nothing to ${paths}, so there is no checkpoint`;
}

/** Gives each new member of a gang the files of rank 0, below its own. */
export function withRankZero(members: readonly TaskRecord[]): readonly TaskRecord[] {
  const first = members.find(({ decided: { spec } }) => spec.member?.gang && !spec.member.index);
  const { tree: shared, number = 0 } = first?.checkpoint ?? {};
  if (shared === undefined || first?.decided.spec.checkpointPaths === undefined) return members;
  return members.map((member) => {
    if (member === first) return member;
    const own: Checkpoint = member.checkpoint ?? { attempt: 0, number: 0, text: "" };
    // Several nodes may create the member. With the sum, the join keeps the best informed record.
    return { ...member, checkpoint: { ...own, number: own.number + number, shared } };
  });
}

/** Adds to the reason, and keeps the cause. */
export function withNote(outcome: Outcome, note: string): Outcome {
  const { kind, exitCode = null, signal = null } = outcome;
  const before = outcome.reason ?? impliedReason(outcomeState(kind), { exitCode, signal });
  const reason = [before?.replace(/\.$/, ""), note].filter(Boolean).join("; ");
  const cause = outcomeCause(outcome);
  return { ...outcome, reason, ...(cause && { cause }) };
}
