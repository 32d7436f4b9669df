import { backoffMs } from "../../core/backoff.ts";
import { bytesText } from "../../core/bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { staysOn } from "../../core/membership/sleep.ts";
import { largeBlobs, secondCopyOrder } from "../../core/output/large-files.ts";
import {
  describeUnmatched,
  readResultFile,
  resultFileName,
  type ResultReading,
  resultIsNoFile,
  resultProblem,
} from "../../core/output/result.ts";
import { rendezvousOrder } from "../../core/placement/rank.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import type { Outcome } from "../../core/register/value.ts";
import { sleep } from "../../core/sleep.ts";
import { failureName } from "../../core/task-type/shell-traps.ts";
import { withFailure } from "../../core/task/shell-verdict.ts";
import type { PackedOutputs, StoredBlob } from "../../ports/files.ts";
import type { Secrets } from "../access/secrets.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import { type MakeRoomDeps, withRoom } from "../files/make-room.ts";
import { storeBlobsOn } from "../files/replicate-blobs.ts";
import type { Members } from "../membership/members.ts";
import { readShellFailure, readStart } from "./shell-failure.ts";
import { withDataNoted } from "./task-data.ts";

export interface CollectDeps extends MakeRoomDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
  readonly secrets: Secrets;
  /** The nodes that can run a step or dependent that needs the outputs, most likely first. */
  nodesOfReaders(record: TaskRecord): Promise<readonly NodeId[]>;
}

/** An attempt of this node whose command has ended. */
export interface EndedRun {
  readonly record: TaskRecord;
  readonly attempt: number;
  readonly outcome: Outcome;
  /** Once this is false, the outcome no longer waits for a second copy of the outputs. */
  isWanted(): boolean;
}

const copyBackoffMs = { first: 500, max: 30_000 };
/** How long an unreachable peer is waited for, which covers connecting after a restart. */
const peerWaitMs = 3_000;

/** Whether the task's current attempt left anything to collect. It runs for every task. */
export function hasAnythingToCollect(
  { ports: { files } }: CollectDeps,
  { id, decided, namedFiles }: TaskRecord,
  { kind }: Outcome,
  hasOnlyLogs: boolean,
): boolean {
  if (decided.spec.member?.pack !== undefined) return true;
  if (kind === "lost") return false;
  if (namedFiles !== undefined) return true;
  if (kind === "error" && decided.spec.data !== undefined) return true;
  if (kind === "success" && decided.spec.outputs !== undefined) return true;
  if (hasOnlyLogs) return false;
  return files.hasFile(id, resultFileName) || files.hasFile(id, failureName);
}

/**
 * Adds the attempt's result and outputs to its outcome. A success becomes an error if either cannot
 * be collected. Never rejects, and can be repeated after a crash.
 */
export async function collectOutputs(deps: CollectDeps, run: EndedRun): Promise<Outcome> {
  const { record } = run;
  const outcome = await withDataNoted(deps.ports, run, await withShellVerdict(deps, run));
  const reading = await readResult(deps, run).catch((error: unknown) =>
    resultProblem(`$BLANKET_OUTPUT cannot be read: ${errorMessage(error)}`),
  );
  if (reading.kind === "problem") {
    return outcome.kind === "success" ? failed(outcome, reading.reason) : outcome;
  }
  const { result } = reading;
  const reported = Object.keys(result).length === 0 ? outcome : { ...outcome, result };
  const { spec } = record.decided;
  if (outcome.kind !== "success" || spec.outputs === undefined) return reported;
  const { uploadBytesMax } = deps.options;
  try {
    const packed = await pack(deps, run, spec.outputs);
    if (packed.kind === "unmatched")
      return failed(reported, describeUnmatched(packed.patterns, spec.cwd));
    await copyToSecondNode(deps, run, packed.blob);
    return { ...reported, outputs: packed.blob };
  } catch (error) {
    const reason =
      error instanceof BlanketError && "bytesMax" in error.details
        ? `its outputs exceed ${bytesText(uploadBytesMax)}; declare fewer, or raise upload_bytes_max`
        : `its outputs cannot be packed: ${deps.secrets.mask(spec, errorMessage(error))}`;
    return failed(reported, reason);
  }
}

async function withShellVerdict(
  { ports }: CollectDeps,
  { record, attempt, outcome }: EndedRun,
): Promise<Outcome> {
  try {
    return withFailure(outcome, await readShellFailure(ports, record.id, attempt));
  } catch (error) {
    if (outcome.kind !== "success") return outcome;
    return failed(outcome, `its shell's report cannot be read: ${errorMessage(error)}`);
  }
}

/** Leaves out the optional patterns that match nothing. */
async function pack(
  deps: CollectDeps,
  run: EndedRun,
  patterns: readonly string[],
): Promise<PackedOutputs> {
  const { id, decided } = run.record;
  const { uploadBytesMax } = deps.options;
  const packed = await withRoom(deps, () =>
    deps.ports.files.packOutputs(id, run.attempt, patterns, uploadBytesMax),
  );
  const absent = packed.kind === "unmatched" ? packed.patterns : [];
  const optional = absent.filter((pattern) => decided.spec.optionalOutputs?.includes(pattern));
  if (optional.length === 0) return packed;
  return pack(
    deps,
    run,
    patterns.filter((pattern) => !optional.includes(pattern)),
  );
}

/** Drops the exit code, because callers take 0 to mean success. */
function failed({ at, result }: Outcome, why: string): Outcome {
  const reason = `the command succeeded, but ${why}`;
  return { kind: "error", at, reason, cause: "outputs-failed", ...(result && { result }) };
}

async function readResult(
  { ports: { files }, secrets }: CollectDeps,
  { record: { id, decided }, attempt }: EndedRun,
): Promise<ResultReading> {
  if (!files.hasFile(id, resultFileName, attempt)) return { kind: "result", result: {} };
  const file = await files.open(id, resultFileName, attempt);
  if (file?.kind !== "file") {
    return resultProblem(resultIsNoFile);
  }
  const bytes = await readStart(file, limits.resultBytesMax);
  const reading = readResultFile(bytes, (text) => secrets.mask(decided.spec, text));
  if (reading.kind === "problem" && reading.masked !== undefined)
    await files.rewriteResult(id, attempt, reading.masked);
  return reading;
}

/** Retries while another node is alive, or is about to be. */
export async function copyToSecondNode(
  deps: CollectDeps,
  run: EndedRun,
  blob: StoredBlob,
): Promise<void> {
  const { ports, members } = deps;
  const files = [{ path: "outputs", ...blob }];
  for (let waits = 0; run.isWanted(); waits += 1) {
    const nodes = await candidates(deps, run.record, blob);
    if (nodes.length === 0 && !isPeerExpected(deps, run.record)) return;
    for (const node of nodes) if ((await storeBlobsOn(deps, [node], 1, files)).length > 0) return;
    if (nodes.length > 0) {
      ports.log.warn("no other node has stored a task's outputs; retrying", {
        task: run.record.id,
        nodes: nodes.map(members.nameOf),
      });
    }
    await sleep(ports.clock, backoffMs(copyBackoffMs, waits));
    // No record refers to the blob yet.
    await ports.files.keepBlob(blob.sha256);
  }
}

/**
 * Recovery runs before this node has reached its peers. And if the voters are out of reach, the
 * outcome can be decided only after one of them is back.
 */
export function isPeerExpected({ members }: CollectDeps, record: TaskRecord): boolean {
  const all = members.all();
  if (all.length === 0 || members.whyUndecided(votersOf(record)) !== undefined) return true;
  return all.some(({ member: { id } }) => {
    return !members.isRetired(id) && (members.awayMs(id) ?? Infinity) < peerWaitMs;
  });
}

/**
 * The nodes that may get the second copy, best first. Large outputs go where they will be needed,
 * unless that would leave no copy on a machine that stays on.
 */
async function candidates(
  deps: CollectDeps,
  record: TaskRecord,
  blob: StoredBlob,
): Promise<readonly NodeId[]> {
  const { members, ports, options } = deps;
  const isLarge = !members.isAlone() && largeBlobs([blob], options.largeBytes).length > 0;
  const readers = isLarge ? await deps.nodesOfReaders(record) : [];
  // A leaving node may count as empty.
  const staying = members.others().filter((node) => !members.isLeaving(node));
  const nodes = rendezvousOrder(ports.hash, blob.sha256, staying);
  return secondCopyOrder(options.nodeId, nodes, readers, (node) => {
    const member = members.find(node)?.member;
    return member !== undefined && staysOn(member);
  });
}
