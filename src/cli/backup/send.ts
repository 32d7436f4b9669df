import { setTimeout as sleep } from "node:timers/promises";

import { decodeBackup } from "../../archive/backup-lines.ts";
import type { RestoreSource } from "../../client/backup.ts";
import type { Client } from "../../client/client.ts";
import { hasCode } from "../../client/failures.ts";
import {
  attachmentText,
  type BackupEntry,
  type LeftOut,
  type Manifest,
  type RestoreCounts,
  type SavedVersion,
  type WithBytes,
} from "../../core/backup/backup.ts";
import { BlanketError } from "../../core/errors.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import { reportTransferProgress } from "../actions/transfer-progress.ts";
import { createProgress } from "../terminal/progress.ts";
import { linesOf } from "./file.ts";

/** Half of the limit on a request body. A larger entry is sent alone. */
const batchBytesMax = 256 * 1_024;
const pollMs = 50;

/** Sends the contents of a verified backup to the node, in the order of the file. */
export async function sendBackup(
  client: Client,
  path: string,
  source: RestoreSource,
  manifest: Manifest,
): Promise<RestoreCounts> {
  const total = {
    restored: 0,
    present: 0,
    interrupted: 0,
    rerun: 0,
    isResumed: false,
    leftOut: [] as LeftOut[],
  };
  const progress = createProgress();
  const batch: BackupEntry[] = [];
  let [batchBytes, tasks] = [0, 0];

  async function flush(isLast = false): Promise<void> {
    if (batch.length === 0 && !isLast) return;
    const counts = await client.restoreEntries(source, batch.splice(0), isLast);
    for (const name of ["restored", "present", "interrupted", "rerun"] as const)
      total[name] += counts[name];
    total.isResumed = counts.isResumed;
    total.leftOut.push(...counts.leftOut);
    batchBytes = 0;
    reportTransferProgress(progress, tasks, manifest.counts["task"]);
  }

  try {
    for await (const item of decodeBackup(linesOf(path), manifest)) {
      if ("bytes" in item) {
        if (item.kind !== "blob") await flush();
        total.leftOut.push(...(await sendAttachment(client, source, item)));
        continue;
      }
      const bytes = Buffer.byteLength(JSON.stringify(item));
      if (batchBytes + bytes > batchBytesMax) await flush();
      batch.push(item);
      batchBytes += bytes;
      if (item.kind === "task") tasks += 1;
    }
    await flush(true);
  } finally {
    progress.end();
  }
  // Each version of a data set that is in conflict gives the same reason.
  return { ...total, leftOut: [...new Map(total.leftOut.map((one) => [one.what, one])).values()] };
}

/** Returns the attachment as missing if the node refuses it. */
async function sendAttachment(
  client: Client,
  source: RestoreSource,
  item: WithBytes,
): Promise<readonly LeftOut[]> {
  let isRead = false;
  function read(): AsyncIterable<Uint8Array> {
    // The client repeats a request that a busy node refused, but these bytes are gone by then.
    if (isRead) throw new BlanketError("UPLOAD_INVALID", "the node was busy; restore again.");
    isRead = true;
    return item.bytes;
  }
  try {
    if (item.kind === "data-version") return await sendVersion(client, source, item, read);
    if (item.kind === "blob") await client.putBlob({ ...item, read });
    else await client.restoreResults(item.id, item.attempt, read);
    return [];
  } catch (error) {
    if (!hasCode(error, "UPLOAD_INVALID", "UPLOAD_TOO_LARGE", "TRANSITION_ILLEGAL")) throw error;
    return [{ what: `${attachmentText(item)}: ${error.message}`, isMissing: true }];
  }
}

/** Returns once its keepers have the version. @throws UPLOAD_INVALID */
async function sendVersion(
  client: Client,
  source: RestoreSource,
  { kind, version, bases }: SavedVersion,
  read: () => AsyncIterable<Uint8Array>,
): Promise<readonly LeftOut[]> {
  let isSent = false;
  for (;;) {
    const { state, leftOut } = await client.restoreData(source, { kind, version, bases });
    if (state === "done") return leftOut;
    if (state === "working") await sleep(pollMs);
    else if (isSent) {
      const message = "it shares files with an earlier version that this cluster cannot read.";
      throw new BlanketError("UPLOAD_INVALID", message);
    } else {
      await client.restoreDataFiles(referenceText(version), read);
      isSent = true;
    }
  }
}
