// Puts local files as a version. @see docs/protocol.md#putting-a-version

import { Readable } from "node:stream";

import { encodeFrames, type Frame } from "../../core/data/frames.ts";
import type { DataVersionView, PutState } from "../../core/data/view.ts";
import { eachWanted, type Wanted } from "../../core/data/wanted.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { parseDataReference } from "../../core/spec/data-use.ts";
import { firstNames } from "../../present/count.ts";
import { apiOf, requestOf } from "../api/call.ts";
import { endpoint } from "../api/endpoint.ts";
import type { Observer } from "../api/observer.ts";
import { blobRequests, type NewBlob } from "../blobs.ts";
import { hasCode } from "../failures.ts";
import { createPatience } from "../files/patience.ts";
import type { Http } from "../http.ts";
import { readUnchanged } from "../uploads/local-file.ts";
import { sendMissing } from "../uploads/send-blobs.ts";
import { type HashedSource, hashSource, sha256Of } from "./hash.ts";
import { assertUnchanged, scanSource } from "./scan.ts";

export interface PutDataOptions extends Observer {
  /** With accounts, also let everybody read the data set. */
  readonly shared?: boolean | undefined;
}

export interface StoredData extends DataVersionView {
  /** False if the content equals the newest version. */
  readonly created: boolean;
  /** The content that this call sent. */
  readonly sentBytes: number;
  /** Each `.git` and `.env`, which were not sent. */
  readonly leftOut: readonly string[];
  readonly warnings: readonly string[];
}

interface Put {
  readonly http: Http;
  readonly name: string;
  readonly source: HashedSource;
  readonly manifest: NewBlob;
  readonly options: PutDataOptions;
  /** What the node lacked when it was first asked, and when it was last asked. */
  totalBytes: number;
  missingBytes: number;
  /** What the node lacked before the last request with files, if that succeeded. */
  sentAtBytes?: number | undefined;
  /** Grows while either node receives files. */
  position: number;
  /** The path of the file that the last request continued from an offset. */
  resumed?: string | undefined;
}

const stalledMs = 60_000;
/** Before the node continues a file, it reads the part that it has, at this rate or faster. */
const rereadBytesPerMs = 20_000;
/** The node ends a request after 15 minutes. */
const requestMs = 5 * 60_000;

export async function putData(
  http: Http,
  name: string,
  path: string,
  options: PutDataOptions,
): Promise<StoredData> {
  parseDataReference(name);
  // A refusal ends the call, and with it the hashing.
  const [, source] = await Promise.all([assertMayPut(http, name), readSource(path, options)]);
  const { leftOut } = source;
  const manifest = blobOf(source.manifest);
  const counts = { totalBytes: 0, missingBytes: 0, position: 0 };
  const put: Put = { http, name, source, manifest, options, ...counts };
  const { version, created, warnings } = await untilDone(put);
  return { ...version, created, sentBytes: put.totalBytes, leftOut, warnings };
}

/** The node checks the name and the caller before it finds that it lacks this manifest. */
async function assertMayPut(http: Http, name: string): Promise<void> {
  const body = { manifest: "0".repeat(64) };
  await apiOf(http)("POST /data/:name/upload", { name }, body, { isRepeatable: true }).catch(
    undefinedIf("UPLOAD_INVALID"),
  );
}

async function readSource(path: string, observer: Observer): Promise<HashedSource> {
  const scanned = await scanSource(path, observer);
  if (scanned.leftOut.length > 0) {
    const message = `not sending ${shownName(firstNames(scanned.leftOut, 5))}, because such files often hold keys; to send one, rename it.`;
    observer.onNotice?.({ kind: "skipped", message });
  }
  const source = await hashSource(scanned, observer);
  await assertUnchanged(source, observer);
  return source;
}

function blobOf(bytes: Uint8Array): NewBlob {
  const chunkBytes = 256 * 1024;
  async function* read(start = 0): AsyncGenerator<Uint8Array> {
    for (let at = start; at < bytes.length; at += chunkBytes)
      yield bytes.subarray(at, at + chunkBytes);
  }
  return { sha256: sha256Of(bytes), sizeBytes: bytes.length, read };
}

async function untilDone(put: Put): Promise<Extract<PutState, { state: "done" }>> {
  const { http, name, manifest, options } = put;
  const retry = createPatience("the upload", options);
  const body = { manifest: manifest.sha256, ...(options.shared && { shared: true }) };
  const show = createWaitProgress(options);
  const excused = new Set<string>();
  for (let hasManifest = false; ;) {
    try {
      if (!hasManifest) await sendManifest(put);
      hasManifest = true;
      const request = requestOf("POST /data/:name/upload", { name }, body, repeatable);
      const state = await http.json<PutState>(request);
      if (state.state === "done") return state;
      if (state.state === "sending") await sendWanted(put, state);
      else show(state);
      if (state.state === "copying") put.position = 2 * put.source.bytes - state.missingBytes;
    } catch (error) {
      // Another node may answer next, or one that has restarted.
      hasManifest = false;
      put.sentAtBytes = undefined;
      const excuse = excuseFor(put, error);
      if (excuse === undefined || excused.has(excuse)) await retry(error, put.position);
      else excused.add(excuse);
    }
  }
}

export const repeatable = { isRepeatable: true, timeoutMs: stalledMs } as const;

/**
 * Names a refusal that deserves one more try: the node lacks the manifest, or has dropped a
 * continued file, whose beginning may have been damaged there.
 */
function excuseFor({ http, resumed }: Put, error: unknown): string | undefined {
  if (!hasCode(error, "UPLOAD_INVALID")) return undefined;
  const { path, sha256 } = error.details;
  if (sha256 !== undefined) return `manifest ${http.url}`;
  return resumed !== undefined && path === resumed ? `file ${resumed}` : undefined;
}

async function sendManifest({ http, manifest, options }: Put): Promise<void> {
  const blobs = blobRequests(http);
  await sendMissing(blobs, [manifest], await blobs.missingBlobs([manifest.sha256]), options);
}

/** Returns a function that reports the work of the nodes. */
export function createWaitProgress({ onProgress }: Observer) {
  const totals = new Map<string, number>();
  return (state: Extract<PutState, { state: "preparing" | "copying" }>): void => {
    if (state.state === "preparing") return onProgress?.({ phase: "waiting", done: 0 });
    const { node, missingBytes } = state;
    const total = Math.max(totals.get(node) ?? 0, missingBytes);
    totals.set(node, total);
    onProgress?.({ phase: "copying", done: total - missingBytes, total, node });
  };
}

async function sendWanted(put: Put, state: Extract<PutState, { state: "sending" }>): Promise<void> {
  const { http, name, source, manifest, options } = put;
  const { wanted, missingBytes } = state;
  if (put.sentAtBytes === missingBytes) {
    const message = `the node at ${http.url} stores none of the files that it gets; see its log.`;
    throw new BlanketError("NODE_UNREACHABLE", message, { url: http.url });
  }
  put.totalBytes = Math.max(put.totalBytes, missingBytes);
  put.missingBytes = missingBytes;
  put.position = source.bytes - missingBytes;
  put.resumed = wanted.offset > 0 ? source.paths[wanted.ranges[0]?.[0] ?? 0] : undefined;
  try {
    await http.json({
      ...endpoint("PUT /data/:name/upload/:manifest", { name, manifest: manifest.sha256 }),
      headers: { "content-type": "application/octet-stream" },
      body: {
        kind: "stream",
        open: () => Readable.from(encodeFrames(framesOf(put, wanted)), { objectMode: false }),
      },
      timeoutMs: stalledMs + Math.ceil(wanted.offset / rereadBytesPerMs),
    });
    put.sentAtBytes = missingBytes;
  } finally {
    // The next request may create the version.
    if (put.missingBytes <= 0) await assertUnchanged(source, options);
  }
}

async function* framesOf(put: Put, wanted: Wanted): AsyncGenerator<Frame> {
  const { source, totalBytes: total, options } = put;
  async function* counted(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      put.missingBytes -= chunk.length;
      const done = Math.min(total, total - put.missingBytes);
      options.onProgress?.({ phase: "sending", done, total });
      yield chunk;
    }
  }
  const endsAt = performance.now() + requestMs;
  for (const { index, offset } of eachWanted(wanted, source.paths.length)) {
    const file = source.at(index);
    if (file === undefined) continue;
    const chunks = counted(readUnchanged(file.path, file.seen, offset));
    yield { sha256: source.sha256At(index), offset, length: file.seen.size - offset, chunks };
    if (performance.now() > endsAt) return;
  }
}
