// What an attempt's logs lack. The files show only their holes; the record tells the rest.

import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { logName, logStreams } from "../../core/log/live.ts";
import { type LogLoss, logLossText, lossOfHole } from "../../core/log/loss.ts";
import { logRest } from "../../core/log/rest.ts";
import { parseReport, reportName } from "../../core/pack/report.ts";
import { newestAttemptOf } from "../../core/record/holder.ts";
import type { Started, TaskRecord } from "../../core/record/record.ts";
import type { Outcome } from "../../core/register/value.ts";
import { decodeCodes } from "../../core/spec/pack.ts";
import { whyDeleted } from "../../core/task/deletions.ts";
import { finalOutcome } from "../../core/task/late-outcome.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { ResultFile } from "../../ports/files.ts";
import { readWhole } from "../files/blob-text.ts";
import type { ResultFiles } from "../files/remote-files.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";

/** The logs of an attempt of a task, or of a pack's item. */
export interface AttemptLogs {
  readonly replica: Replica;
  readonly members: Pick<Members, "nameOf">;
  readonly id: TaskId;
  /** Default: the newest. */
  readonly attempt: number | undefined;
  readonly files: ResultFiles;
  readonly item?: { readonly packFiles: ResultFiles; view(): TaskView } | undefined;
}

type Streams = readonly LogStream[];

export async function allLosses(logs: AttemptLogs): Promise<readonly LogLoss[]> {
  const ended = await lossesOfEnded(logs, logStreams);
  return [...(await holesOf(logs, logStreams)), ...(await cutsOfItems(logs, logStreams)), ...ended];
}

export async function holesOf({ id, attempt, files }: AttemptLogs, streams: Streams) {
  const losses: LogLoss[] = [];
  for (const stream of streams) {
    const hole = await files.logHole(id, stream, attempt);
    if (hole !== undefined) losses.push(lossOfHole(stream, hole));
  }
  return losses;
}

/** The log of a whole pack has no hole, but a marker line for each item that was cut. */
export async function cutsOfItems(
  logs: AttemptLogs,
  streams: Streams,
): Promise<readonly LogLoss[]> {
  const { replica, id, attempt, files, item } = logs;
  const pack = item ? undefined : (await replica.fetch(id))?.decided.spec.member?.pack;
  const file = pack && (await files.open(id, reportName, attempt));
  if (!pack || file?.kind !== "file" || file.sizeBytes > limits.itemsBytesMax) return [];
  const text = new TextDecoder().decode(await readWhole(file.read()));
  const items = [...parseReport(text, decodeCodes(pack.items)).values()];
  return streams.flatMap((stream) => {
    const cuts = items.map(({ run }) => run?.cuts?.[stream] ?? [0, 0]);
    const sizeBytes = cuts.reduce((sum, [from, to]) => sum + to - from, 0);
    return sizeBytes === 0 ? [] : { cause: "size-limit" as const, stream, sizeBytes };
  });
}

/** Deleted logs and unwritten output, which concern a reader of any part. */
export async function lossesOfEnded(
  logs: AttemptLogs,
  streams: Streams,
): Promise<readonly LogLoss[]> {
  const { replica, id, attempt, item } = logs;
  const record = await replica.fetch(id);
  if (record === undefined || record.removed || item?.view().attempt === 0) return [];
  // An item belongs to the last attempt of its pack.
  const n = (item ? undefined : attempt) ?? newestAttemptOf(record);
  const started = record.started[n];
  const outcome = n === record.decided.value.n ? finalOutcome(record) : undefined;
  const end = outcome ?? record.ended[n];
  if (started === undefined || end === undefined) return [];
  const deleted = await deletions(logs, record, streams, n, hadLogs(record, started, end));
  const { unwrittenBytes: sizeBytes } = end;
  if (deleted.length > 0 || sizeBytes === undefined) return deleted;
  return [{ cause: "unwritten", ...(sizeBytes > 0 && { sizeBytes }) }];
}

/** Whether both files existed. An external worker has only the logs that it wrote to. */
function hadLogs({ decided }: TaskRecord, { pid }: Started, end: Outcome): boolean {
  if (end.kind === "lost" || end.cause === "start-failed" || end.unwrittenBytes === 0) return false;
  return pid > 0 || (decided.spec.driver !== undefined && end.exitCode !== undefined);
}

async function deletions(
  logs: AttemptLogs,
  record: TaskRecord,
  streams: Streams,
  n: number,
  isExpected: boolean,
) {
  const { id, item } = logs;
  const files = item?.packFiles ?? logs.files;
  const missing: LogLoss[] = [];
  for (const stream of streams) {
    if ((await files.logSize(id, stream, n)) > 0) continue;
    if (await files.open(id, logName(stream), n)) continue;
    missing.push({ cause: "deleted", stream });
  }
  if (missing.length === 0) return missing;
  if (await files.open(id, "", n)) return isExpected ? missing : [];
  const detail = whyDeleted(record, "files", logs.members.nameOf);
  return [{ cause: "deleted", ...(detail !== undefined && { detail }) } as const];
}

/** As `lossesOfEnded`. @throws FILE_UNKNOWN if a log was deleted, which must not look empty */
export async function refuseDeleted(logs: AttemptLogs, streams: Streams) {
  const losses = await lossesOfEnded(logs, streams);
  if (losses.every(({ cause }) => cause !== "deleted")) return losses;
  const { id } = logs;
  const message = `cannot read the output of ${id}: ${losses.map(logLossText).join(", and ")}.`;
  throw new BlanketError("FILE_UNKNOWN", message, { id, losses });
}

/**
 * A log from `offset`, with a marker line in place of its hole, and with its losses. Undefined if
 * the attempt has none. @throws FILE_UNKNOWN if it was deleted
 */
export async function openLog(
  logs: AttemptLogs,
  stream: LogStream,
  offset: number,
): Promise<ResultFile | undefined> {
  const ended = await refuseDeleted(logs, [stream]);
  const file = await logs.files.open(logs.id, logName(stream), logs.attempt);
  if (file?.kind !== "file") return undefined;
  const hole = await logs.files.logHole(logs.id, stream, logs.attempt);
  const cut = hole && offset < hole.to && { ...hole, from: Math.max(hole.from, offset) };
  const losses = [
    ...(cut ? [lossOfHole(stream, cut)] : []),
    ...(await cutsOfItems(logs, [stream])),
    ...ended,
  ];
  return { ...logRest(file, offset, hole), ...(losses.length > 0 && { losses }) };
}
