// Downloads from a task's directory. Its declared outputs are also stored as a blob on two nodes,
// which serves them when no reachable node has the directory.

import { skipBytes } from "../../core/bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { logName, logStreams, streamOfLog } from "../../core/log/live.ts";
import { logLossText } from "../../core/log/loss.ts";
import {
  excludeMatcher,
  fitsInRequest,
  environmentMarkers,
  patternProblem,
} from "../../core/output/exclude.ts";
import { largeBlobs } from "../../core/output/large-files.ts";
import { outputMatcher } from "../../core/output/select.ts";
import { reportName } from "../../core/pack/report.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Outcome } from "../../core/register/value.ts";
import { deletionText, deletionViews, whyDeleted } from "../../core/task/deletions.ts";
import { finalOutcome } from "../../core/task/late-outcome.ts";
import { type ArchivePart, isFiltered } from "../../core/task/results.ts";
import type { Archive } from "../../ports/control/logs.ts";
import type { ResultNode, StoredBlob, StoredTar } from "../../ports/files.ts";
import { byHolding } from "../files/holders.ts";
import { readRemote } from "../files/remote-files.ts";
import { createResultFiles } from "../files/result-files.ts";
import { requireBlob } from "../groups/availability.ts";
import type { InputsDeps } from "../groups/inputs.ts";
import { recordedReport } from "../groups/packs/source.ts";
import type { OpenItem } from "../items/open-item.ts";
import { type AttemptLogs, cutsOfItems, holesOf, lossesOfEnded, openLog } from "../logs/losses.ts";

export type ResultsDeps = InputsDeps;

interface Wanted {
  readonly id: TaskId;
  readonly attempt: number | undefined;
  /** Reads the stored outputs instead of the directory. */
  readonly outputs?: boolean | undefined;
  readonly item?: OpenItem | undefined;
  readonly isUnmeasured?: boolean | undefined;
}

interface Stored {
  readonly record: TaskRecord;
  readonly outcome: Outcome;
  readonly blob: StoredBlob;
}

/** @throws FILE_UNKNOWN, NODE_AWAY, FILES_GONE */
export async function openResult(
  deps: ResultsDeps,
  wanted: Wanted,
  path: string,
): Promise<ResultNode> {
  const { id, attempt, item } = wanted;
  const storedPath = item ? `${item.index}/${path}`.replace(/\/$/, "") : path;
  if (wanted.outputs) return openStored(deps, await requireStored(deps, wanted), storedPath);
  const files = item?.files ?? createResultFiles(deps);
  const logs = { replica: deps.replica, members: deps.members, id, attempt, files, item };
  const found = await openPath(logs, path).catch(asUnavailable);
  if (found !== undefined && !(found instanceof BlanketError)) return found;
  const stored = await findStored(deps, wanted);
  if (stored === undefined) throw found ?? (await whyMissing(logs, path));
  if (found === undefined && (await files.open(id, "", attempt)) !== undefined)
    throw await whyMissing(logs, path);
  if (isOutput(stored, storedPath)) return openStored(deps, stored, storedPath);
  throw await withOutputsHint(deps, stored, found ?? (await whyMissing(logs, "")));
}

function openPath(logs: AttemptLogs, path: string): Promise<ResultNode | undefined> {
  const stream = streamOfLog(path);
  return stream ? openLog(logs, stream, 0) : logs.files.open(logs.id, path, logs.attempt);
}

/** @throws FILE_UNKNOWN, NODE_AWAY, FILES_GONE */
export async function packResults(
  deps: ResultsDeps,
  wanted: Wanted,
  part: ArchivePart,
): Promise<Archive> {
  const { id, attempt, item } = wanted;
  checkFilter(wanted, part);
  if (wanted.outputs && item) {
    const message = "a pack stores the outputs of all its items in one tarball; leave out item.";
    throw new BlanketError("QUERY_INVALID", message, { field: "item" });
  }
  if (wanted.outputs) {
    const stored = await requireStored(deps, wanted);
    const bytes = deps.ports.files.compress((await locate(deps, stored)).read(0));
    return { id, tarBytes: stored.blob.sizeBytes, bytes: skipBytes(bytes, part.offset) };
  }
  const files = item?.files ?? createResultFiles(deps);
  const logs = { replica: deps.replica, members: deps.members, id, attempt, files, item };
  const bytes = await packWithLosses(logs, part).catch(asUnavailable);
  if (bytes instanceof BlanketError) {
    const stored = await findStored(deps, wanted);
    throw stored ? await withOutputsHint(deps, stored, bytes) : bytes;
  }
  // Measuring also finds out whether the changes are known.
  if (wanted.isUnmeasured && !part.changed) return { id, tarBytes: undefined, bytes };
  const tarBytes = await files.tarBytes(id, attempt, part).catch(async (error: unknown) => {
    // A task without inputs has no list of them, and has made all of its files.
    const isUnknown = error instanceof BlanketError && "isChangesUnknown" in error.details;
    if (!isUnknown || (await deps.replica.fetch(id))?.decided.spec.files.length !== 0) throw error;
    return files.tarBytes(id, attempt, { ...part, changed: false });
  });
  return { id, tarBytes, bytes };
}

/** Returns an error if the directory is gone. The packing node itself lists the holes of a task. */
async function packWithLosses(logs: AttemptLogs, part: ArchivePart) {
  const { id, attempt, files, item } = logs;
  const ended = await lossesOfEnded(logs, logStreams);
  const cuts = await (item ? holesOf : cutsOfItems)(logs, logStreams);
  const lacks = [
    ...[...cuts, ...ended].map(
      (loss) => [logName(loss.stream ?? "stdout"), logLossText(loss)] as const,
    ),
    ...(await wantedEnvironments(logs, part)),
  ];
  const bytes = await files.pack(id, attempt, { ...part, ...(lacks.length > 0 && { lacks }) });
  if (bytes !== undefined) return bytes;
  const { code, message, details } = await whyMissing(logs, "");
  return new BlanketError(code, message, {
    ...details,
    ...(ended.length > 0 && { losses: ended }),
  });
}

/** @throws QUERY_INVALID */
export function checkFilter({ outputs }: Pick<Wanted, "outputs">, part: ArchivePart): void {
  const { exclude = [] } = part;
  if (outputs && isFiltered(part))
    throw invalidFilter("stored outputs are sent whole; leave out exclude and environments.");
  if (!fitsInRequest(exclude))
    throw invalidFilter(`exclude has more than ${limits.excludeBytesMax} bytes; use wildcards.`);
  for (const pattern of exclude) {
    const advice = patternProblem(pattern);
    if (advice !== undefined)
      throw invalidFilter(`exclude is ${JSON.stringify(pattern)}; ${advice}.`);
  }
}

function invalidFilter(message: string): BlanketError {
  return new BlanketError("QUERY_INVALID", message, { field: "exclude" });
}

function isMarker({ name }: { readonly name: string }): boolean {
  return environmentMarkers.some((marker) => marker.split("/")[0] === name);
}

/** The virtual environments that were deleted from these files, each with the reason. */
async function deletedEnvironments({ replica, members, id, attempt, files }: AttemptLogs) {
  const record = await replica.fetch(id);
  const deleted = new Map<string, string>();
  for (const deletion of record ? deletionViews(record, members.nameOf) : []) {
    for (const path of deletion.paths ?? []) {
      // Another attempt, or another node's copy, may not be affected.
      const found = await files.open(id, path, attempt);
      if (found?.kind === "directory" && !found.entries.some(isMarker))
        deleted.set(path, deletionText(deletion));
    }
  }
  return [...deleted];
}

async function wantedEnvironments(logs: AttemptLogs, { environments, exclude = [] }: ArchivePart) {
  if (environments === false) return [];
  const isExcluded = excludeMatcher(exclude);
  return (await deletedEnvironments(logs)).filter(([path]) => !isExcluded(path, true));
}

/** Names the deletion that took the path, if there was one. */
async function whyMissing(logs: AttemptLogs, path: string): Promise<BlanketError> {
  const { replica, members, id, attempt, files } = logs;
  const record = await replica.fetch(id);
  const ofAll = record && whyDeleted(record, "files", members.nameOf);
  const why =
    ofAll !== undefined && (await files.open(id, "", attempt)) === undefined
      ? ofAll
      : (await deletedEnvironments(logs)).find(([root]) => path.startsWith(`${root}/`))?.[1];
  if (why === undefined) return noResult(id, path);
  const message = `${id} has no ${path === "" ? "results" : `file ${shownName(path)}`}: ${why}.`;
  return new BlanketError("FILE_UNKNOWN", message, { id, path: shownName(path) });
}

function noResult(id: TaskId, path: string): BlanketError {
  const message =
    path === ""
      ? `${id} has no results: it has not started yet, or its directory was removed.`
      : `${id} has no file ${shownName(path)}; \`/results/${id}/\` lists its files.`;
  return new BlanketError("FILE_UNKNOWN", message, { id, path: shownName(path) });
}

/** Returns an error that says that no reachable node has the files. Rethrows any other. */
function asUnavailable(error: unknown): BlanketError {
  if (error instanceof BlanketError && ["NODE_AWAY", "FILES_GONE"].includes(error.code))
    return error;
  throw error;
}

/** Only a task's last attempt can have stored outputs. */
async function findStored(
  deps: ResultsDeps,
  { id, attempt, item }: Wanted,
): Promise<Stored | undefined> {
  const record = await deps.replica.fetch(id);
  const outcome = record && finalOutcome(record);
  if (record === undefined || outcome?.outputs === undefined) return undefined;
  if (attempt !== undefined && attempt !== (item?.view().attempt ?? record.decided.value.n))
    return undefined;
  return { record, outcome, blob: outcome.outputs };
}

async function requireStored(deps: ResultsDeps, wanted: Wanted): Promise<Stored> {
  const stored = await findStored(deps, wanted);
  if (stored !== undefined) return stored;
  const { id } = wanted;
  const message = `${id} has no stored outputs, because it declares none or this attempt has not succeeded; read its directory instead.`;
  throw new BlanketError("FILE_UNKNOWN", message, { id });
}

/** A directory counts only if all of it was stored, so that its listing is complete. */
function isOutput({ record: { decided } }: Stored, path: string): boolean {
  const { outputs = [], member } = decided.spec;
  const patterns = member?.pack ? outputs.map((pattern) => `*/${pattern}`) : outputs;
  return path !== "" && outputMatcher(patterns)(path);
}

async function openStored(deps: ResultsDeps, stored: Stored, path: string): Promise<ResultNode> {
  const { record, outcome } = stored;
  const { member } = record.decided.spec;
  // Clients need the report to split a pack's outputs into items.
  if (path === reportName && member && outcome.pack) {
    const bytes = new TextEncoder().encode(await recordedReport(deps, member, outcome.pack.items));
    async function* read(start = 0): AsyncGenerator<Uint8Array> {
      yield bytes.subarray(start);
    }
    return { kind: "file", sizeBytes: bytes.length, modifiedAt: outcome.at, read };
  }
  const found = await deps.ports.files.openInTar(await locate(deps, stored), path);
  if (found !== undefined) return found;
  const { id } = record;
  const message = `the stored outputs of ${id} have no file ${shownName(path)}; \`blanket get ${id} --outputs\` downloads all of them.`;
  throw new BlanketError("FILE_UNKNOWN", message, { id, path: shownName(path) });
}

/**
 * Large outputs are streamed from a node that has them, because a copy would delay the first byte
 * and might not fit here. @throws NODE_AWAY, FILES_GONE
 */
async function locate(deps: ResultsDeps, { record, outcome, blob }: Stored): Promise<StoredTar> {
  const { ports, options, members } = deps;
  const { sha256, sizeBytes: end } = blob;
  const packedAt = outcome.at;
  const isHere = await ports.files.checkBlob(sha256);
  if (!isHere && largeBlobs([blob], options.largeBytes).length > 0) {
    const [best] = await byHolding(deps, members.others(), [blob]);
    if (best?.holding?.heldBytes === end) {
      const read = (start: number) =>
        readRemote(deps, best.node, { kind: "slice", sha256, start, end });
      return { packedAt, read };
    }
  }
  await requireBlob(deps, blob, `the outputs of ${record.id}`);
  return { packedAt, read: (start) => ports.files.readBlob(sha256, [start, end]) };
}

/** `hasOutputs` tells a client that wants only the outputs to ask for the stored ones. */
async function withOutputsHint(
  deps: ResultsDeps,
  stored: Stored,
  { code, message, details }: BlanketError,
): Promise<BlanketError> {
  const found = await locate(deps, stored).catch(asUnavailable);
  const hint =
    found instanceof BlanketError
      ? ""
      : " Its declared outputs are still available: use `blanket get --outputs`.";
  return new BlanketError(code, message + hint, { ...details, hasOutputs: true });
}
