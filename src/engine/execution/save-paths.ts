// Saves a task's `checkpointPaths` between the end of its processes and its outcome.
// @see docs/protocol.md#checkpoint-paths

import { backoffMs } from "../../core/backoff.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import {
  describeUnwritten,
  filesAfter,
  inCheckpointTerms,
  ownUploads,
  withUnsaved,
} from "../../core/output/checkpoint-paths.ts";
import { votersOf } from "../../core/record/record.ts";
import type { Outcome } from "../../core/register/value.ts";
import { sleep } from "../../core/sleep.ts";
import { checkpointFiles, nextCheckpoint, type SavedFiles } from "../../core/spec/checkpoint.ts";
import { needsOf } from "../../core/spec/needs.ts";
import { attemptKey } from "../../core/store/journal.ts";
import type { PackedCheckpoint } from "../../ports/files.ts";
import { errorMessage } from "../base/session.ts";
import { fetchBlobs } from "../files/fetch-blobs.ts";
import { withRoom } from "../files/make-room.ts";
import { storeOnVoters } from "../files/seed-voters.ts";
import type { LiveTask } from "../replica/replica.ts";
import { type CollectDeps, isPeerExpected } from "./collect-outputs.ts";
import type { Runs } from "./runs.ts";
import {
  copyToVoters,
  dropPrevious,
  endSave,
  fullVoter,
  type StoreCheckpointDeps,
} from "./store-checkpoint.ts";

interface SavePathsDeps extends CollectDeps, StoreCheckpointDeps {
  readonly runs: Runs;
}

interface Ending {
  readonly task: LiveTask;
  readonly attempt: number;
  readonly outcome: Outcome;
  /** Whether the attempt still belongs to this daemon. A cancellation does not change that. */
  isOwned(): boolean;
  /** Its slot and resources have become free. */
  vacated(): void;
}

const retryBackoffMs = { first: 500, max: 10_000 };
/** Voters that are in reach and refuse this often probably have no room. */
const refusalsMax = 4;

/**
 * Returns what the outcome's reason must add. Never rejects, and can be repeated after a crash.
 * Resolves only when a quorum has the checkpoint, or the attempt is no longer this daemon's.
 */
export async function savePaths(deps: SavePathsDeps, ending: Ending): Promise<string | undefined> {
  const { task, attempt } = ending;
  let hasWritten = false;
  async function beforeStore(): Promise<void> {
    hasWritten = true;
    if (ending.isOwned()) await dropPrevious(deps, task);
  }
  const note = await save(deps, ending, beforeStore).catch(async (error: unknown) => {
    const message = errorMessage(inCheckpointTerms(error, deps.options.uploadBytesMax));
    const reason = deps.secrets.mask(task.working.decided.spec, message);
    deps.ports.log.warn("could not save a checkpoint", { task: task.id, reason });
    if (hasWritten && (await noteUnsaved(deps, ending)))
      return `its checkpoint was not saved, but an attempt on ${deps.options.name} can resume from it: ${reason}`;
    const stays = task.working.checkpoint?.tree ? ", so the earlier one stays" : "";
    return `its checkpoint was not saved${stays}: ${reason}`;
  });
  const { checkpoint } = task.working;
  if (checkpoint?.attempt === attempt || checkpoint?.unsaved) await storeOnQuorum(deps, ending);
  return note && deps.secrets.mask(task.working.decided.spec, note);
}

/** Returns false in a gang, whose ranks must all resume at the same step. */
async function noteUnsaved(deps: SavePathsDeps, ending: Ending): Promise<boolean> {
  const { task } = ending;
  if (task.working.decided.spec.member?.gang || !ending.isOwned()) return false;
  const checkpoint = withUnsaved(task.working, deps.options.nodeId, deps.members.time());
  // Recovery repeats the save after a failed write.
  const stored = deps.replica.commit(task, { ...task.working, checkpoint }).then(() => true);
  return (await stored.catch(undefinedIf("STORE_UNAVAILABLE"))) ?? false;
}

async function save(
  deps: SavePathsDeps,
  ending: Ending,
  beforeStore: () => Promise<void>,
): Promise<string | undefined> {
  const { ports, options } = deps;
  const { task, attempt } = ending;
  await vacate(deps, ending);
  const wanted = {
    patterns: task.working.decided.spec.checkpointPaths ?? [],
    bytesMax: options.uploadBytesMax,
    only: ownUploads(task.working),
    beforeStore,
  };
  const packed = await withRoom(deps, () => ports.files.packCheckpoint(task.id, attempt, wanted));
  try {
    return await commitFiles(deps, ending, packed);
  } finally {
    if (packed.blob) await endSave(deps, task, packed.blob.sha256);
  }
}

async function commitFiles(
  deps: SavePathsDeps,
  ending: Ending,
  { blob: written, leftOut }: PackedCheckpoint,
): Promise<string | undefined> {
  const { task, attempt, outcome } = ending;
  const files = filesAfter(task.working, outcome, written && { ...written, isKept: true });
  const unwritten = written ? undefined : describeUnwritten(task.working, outcome);
  const note = describeLeftOut(leftOut) ?? unwritten;
  if (files === undefined) return note;
  if (written === undefined && !(await fetchSaved(deps, task, files))) return note;
  await replicate(deps, ending, files);
  if (!ending.isOwned()) return undefined;
  const checkpoint = nextCheckpoint(task.working.checkpoint, attempt, { files });
  await deps.replica.commit(task, { ...task.working, checkpoint });
  if (written !== undefined) return note;
  if (files.tree) await endSave(deps, task, files.tree.sha256);
  return "its checkpoint was saved after a kill and may be damaged, so the next attempt gets the one before";
}

function describeLeftOut([first, ...others]: readonly string[]): string | undefined {
  if (first === undefined) return undefined;
  const more = others.length > 0 ? `, and ${others.length} more like it` : "";
  return `its checkpoint lacks ${first.slice(0, limits.omissionCharsMax)}, which is no file inside the task's directory${more}`;
}

/** The journal comes first, or a restart would reserve what another task has taken since. */
async function vacate({ runs, replica }: SavePathsDeps, ending: Ending): Promise<void> {
  const { task, attempt } = ending;
  const run = runs.ofTask(task.id).find((each) => each.attempt === attempt);
  if (run === undefined) return;
  if (!run.traits.usesDirectory) {
    const message = "the node cannot read the files of its worker; use tags to avoid that worker.";
    throw new BlanketError("FILE_UNKNOWN", message);
  }
  const { reserved: _reserved, ...value } = run.journal;
  const key = attemptKey(task.id, attempt);
  const more = [{ kind: "put", table: "journal", key, value }] as const;
  await replica.commit(task, { ...task.working, saving: attempt }, { more });
  runs.vacate(run, value);
  ending.vacated();
}

/** The files may be on a node that is off. */
async function fetchSaved(deps: SavePathsDeps, task: LiveTask, files: SavedFiles) {
  await fetchBlobs(deps, checkpointFiles(files), votersOf(task.working));
  return files.tree !== undefined && deps.ports.files.hasBlob(files.tree.sha256);
}

/** Waits for voters that are out of reach, because the outcome needs them too. */
async function replicate(deps: SavePathsDeps, ending: Ending, files: SavedFiles): Promise<void> {
  const { task, attempt } = ending;
  for (let waits = 0, refusals = 0; ending.isOwned(); waits += 1) {
    if (await copyToVoters(deps, task, attempt, runnersFirst(deps, task), files)) return;
    refusals = isPeerExpected(deps, task.working) ? 0 : refusals + 1;
    if (refusals > refusalsMax) {
      const names = votersOf(task.working).map(deps.members.nameOf).join(", ");
      const message = `too few of its voters (${names}) could store it; check their disks.`;
      throw (await fullVoter(deps, task, files)) ?? new BlanketError("TASK_UNDECIDED", message);
    }
    await sleep(deps.ports.clock, backoffMs(retryBackoffMs, waits));
  }
}

/** Orders the voters. Large files go to only one, and move again unless the task resumes there. */
function runnersFirst({ members }: SavePathsDeps, task: LiveTask): readonly NodeId[] {
  const needs = needsOf(task.working.decided.spec);
  const runners = members.preferred(needs);
  const runner = members.runnerFor(task.id, needs);
  const rank = (node: NodeId): number => Number(node !== runner) + Number(!runners.includes(node));
  return votersOf(task.working).toSorted((a, b) => rank(a) - rank(b));
}

async function storeOnQuorum(deps: SavePathsDeps, ending: Ending): Promise<void> {
  for (let waits = 0; ending.isOwned(); waits += 1) {
    const { published } = ending.task;
    if (published && (await storeOnVoters(deps, published, votersOf(published)))) return;
    await sleep(deps.ports.clock, backoffMs(retryBackoffMs, waits));
  }
}
