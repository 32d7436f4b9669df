import { setTimeout as sleep } from "node:timers/promises";

import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { bytesOfAll } from "../../core/output/large-files.ts";
import type { Observer } from "../api/observer.ts";
import type { BlobRequests, CopyPlan, MissingBlobs, NewBlob } from "../blobs.ts";
import { hasCode } from "../failures.ts";
import { createPatience } from "../files/patience.ts";

/** The link stays busy while the node syncs one of them. */
const sendsAtOnce = 3;
const pollMs = 100;
/** After that, the submission itself finds nodes for the copies. */
const failedCopiesMax = 3;

/** Sends the blobs that the node has reported as missing. */
export async function sendMissing(
  client: BlobRequests,
  blobs: readonly NewBlob[],
  { missing, received }: MissingBlobs,
  observer: Observer,
): Promise<void> {
  const wanted = blobs.filter(({ sha256 }) => missing.includes(sha256));
  const total = bytesOfAll(wanted);
  const patient = { ...observer, onNotice: firstOnly(observer.onNotice) };
  let done = 0;
  await mapConcurrent(wanted, sendsAtOnce, (blob) => {
    let last = 0;
    return sendBlob(client, blob, received[blob.sha256] ?? 0, patient, (position) => {
      done += position - last;
      last = position;
      observer.onProgress?.({ phase: "sending", done, total });
    });
  });
}

/** One outage breaks all transfers that are under way. */
function firstOnly(onNotice: Observer["onNotice"]): Observer["onNotice"] {
  let isSaid = false;
  return (notice) => {
    if (!isSaid) onNotice?.(notice);
    isSaid = true;
  };
}

/** Like `sendMissing`, and has the node copy them ahead. `task` says which node should get them. */
export async function sendLargeBlobs(
  client: BlobRequests,
  blobs: readonly NewBlob[],
  task: Omit<CopyPlan, "blobs">,
  observer: Observer,
): Promise<void> {
  const lacked = await client.missingBlobs(blobs.map(({ sha256 }) => sha256));
  const plan = { ...task, blobs: blobs.map(({ sha256, sizeBytes }) => ({ sha256, sizeBytes })) };
  // This refuses what would not fit.
  let copy = await client.copyBlobs(plan);
  const over = new AbortController();
  const sent = sendMissing(client, blobs, lacked, observer).finally(() => over.abort());
  sent.catch(() => undefined);
  while (copy.state !== "done" && lacked.missing.length > 0) {
    await sleep(pollMs, undefined, over).catch(() => undefined);
    if (over.signal.aborted) break;
    // The upload reports what is wrong.
    copy = await client.copyBlobs(plan).catch(() => copy);
  }
  await sent;
  if (copy.state !== "done") await awaitCopy(client, plan, observer);
}

async function awaitCopy(client: BlobRequests, plan: CopyPlan, observer: Observer): Promise<void> {
  const retry = createPatience("the upload", observer);
  for (let failures = 0, position = 0; failures < failedCopiesMax;) {
    const copy = await client.copyBlobs(plan).catch((error: unknown) => retry(error, position));
    if (copy === undefined) continue;
    const { state, node, copiedBytes, totalBytes } = copy;
    if (state === "done" || node === null) return;
    position = copiedBytes;
    observer.onProgress?.({ phase: "copying", done: position, total: totalBytes, node });
    if (state !== "stalled") continue;
    failures += 1;
    await sleep(10 * pollMs);
  }
}

/** Sends one blob from `offset`, and continues it after a broken connection. */
export async function sendBlob(
  client: BlobRequests,
  blob: NewBlob,
  offset: number,
  observer: Observer,
  onPosition: (position: number) => void = () => undefined,
): Promise<void> {
  const { sha256 } = blob;
  const retry = createPatience("the upload", observer);
  async function* read(start = 0): AsyncGenerator<Uint8Array> {
    let position = start;
    for await (const chunk of blob.read(start)) {
      observer.signal?.throwIfAborted();
      onPosition((position += chunk.length));
      yield chunk;
    }
  }
  const isResumable = blob.sizeBytes >= limits.largeBytes;
  for (let start = offset, isKnown = true, mayRestart = true; ; isKnown = false) {
    try {
      if (!isKnown) {
        const { missing, received } = await client.missingBlobs([sha256]);
        if (missing.length === 0) return;
        start = received[sha256] ?? 0;
      }
      return await client.putBlob({ ...blob, read }, isResumable ? start : undefined);
    } catch (error) {
      // The node drops a beginning that turns out to be damaged.
      if (start > 0 && mayRestart && hasCode(error, "UPLOAD_INVALID")) mayRestart = false;
      else await retry(error, start);
    }
  }
}
