import { decodeBackup } from "../../archive/backup-lines.ts";
import type { RestoreSource } from "../../client/backup.ts";
import type { Client } from "../../client/client.ts";
import { hasCode } from "../../client/failures.ts";
import type {
  BackupEntry,
  LeftOut,
  Manifest,
  RestoreCounts,
  WithBytes,
} from "../../core/backup/backup.ts";
import { BlanketError } from "../../core/errors.ts";
import { reportTransferProgress } from "../actions/transfer-progress.ts";
import { createProgress } from "../terminal/progress.ts";
import { linesOf } from "./file.ts";

/** Half of the limit on a request body. A larger entry is sent alone. */
const batchBytesMax = 256 * 1_024;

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
        if (item.kind === "results") await flush();
        total.leftOut.push(...(await sendAttachment(client, item)));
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
  return total;
}

/** Returns the attachment as missing if the node refuses it. */
async function sendAttachment(client: Client, item: WithBytes): Promise<readonly LeftOut[]> {
  let isRead = false;
  function read(): AsyncIterable<Uint8Array> {
    // The client repeats a request that a busy node refused, but these bytes are gone by then.
    if (isRead) throw new BlanketError("UPLOAD_INVALID", "the node was busy; restore again.");
    isRead = true;
    return item.bytes;
  }
  try {
    if (item.kind === "blob") await client.putBlob({ ...item, read });
    else await client.restoreResults(item.id, item.attempt, read);
    return [];
  } catch (error) {
    if (!hasCode(error, "UPLOAD_INVALID", "UPLOAD_TOO_LARGE", "TRANSITION_ILLEGAL")) throw error;
    const what = item.kind === "blob" ? `the file ${item.sha256}` : `the results of ${item.id}`;
    return [{ what: `${what}: ${error.message}`, isMissing: true }];
  }
}
