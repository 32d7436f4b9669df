// Sends the first contents of a large upload while the others are still being hashed.

import { limits } from "../../core/limits.ts";
import { bytesOfAll, distinctBlobs } from "../../core/output/large-files.ts";
import type { Observer } from "../api/observer.ts";
import type { BlobRequests, CopyPlan } from "../blobs.ts";
import { hashAll, type Hashed } from "./hash-contents.ts";
import { sendLargeBlobs } from "./send-blobs.ts";
import type { Content } from "./sources.ts";

/** Short batches let the node check its room for the whole upload soon after the last hash. */
const batchBytes = 64 * 1024 * 1024;

/** Like `hashAll`. The caller sends what is still missing. */
export async function sendWhileHashing(
  client: BlobRequests,
  contents: readonly Content[],
  task: Omit<CopyPlan, "blobs">,
  observer: Observer,
): Promise<readonly Hashed[]> {
  const failure = new AbortController();
  const signal = AbortSignal.any([failure.signal, ...(observer.signal ? [observer.signal] : [])]);
  const ready: Hashed[] = [];
  const sent: Hashed[] = [];
  let unhashedBytes = bytesOfAll(contents);
  let sending: Promise<void> | undefined;
  const isWorthSending = (): boolean =>
    !signal.aborted && Math.min(unhashedBytes, bytesOfAll(ready)) >= limits.largeBytes;

  async function sendReady(): Promise<void> {
    while (isWorthSending()) {
      const endBytes = bytesOfAll(sent) + batchBytes;
      while (ready.length > 0 && bytesOfAll(sent) < endBytes) sent.push(...ready.splice(0, 1));
      // Naming the earlier ones too gets all of them copied to the same node.
      await sendLargeBlobs(client, distinctBlobs(sent), task, {
        signal,
        onNotice: observer.onNotice,
      });
    }
  }

  function onHashed(content: Hashed, wasRead: boolean): void {
    unhashedBytes -= content.sizeBytes;
    // A content whose hash was cached has most likely been sent before.
    if (wasRead) ready.push(content);
    if (sending !== undefined || !isWorthSending()) return;
    sending = sendReady()
      .catch((error: unknown) => failure.abort(error))
      .finally(() => (sending = undefined));
  }

  try {
    const hashed = await hashAll(contents, { ...observer, signal }, onHashed);
    await sending;
    failure.signal.throwIfAborted();
    return hashed;
  } finally {
    failure.abort();
    await sending;
  }
}
