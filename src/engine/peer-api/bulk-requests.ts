import { readBulkRequest, type BulkAnswer, type BulkRequest } from "../../core/peer/bulk.ts";
import type { Wanted } from "../../core/peer/reads.ts";
import { bytesOfFrames, framesOf } from "../../core/stream/frames.ts";
import type { BulkHandler, BulkReply } from "../../ports/network.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { serveData, type ServeDataDeps } from "../data-trees/serve.ts";
import type { LocalWorkers } from "../dispatch/local-workers.ts";
import type { Workers } from "../execution/workers.ts";
import { type ReadOne, serveReads } from "../files/read-many.ts";
import { encodeFindings, searchFile } from "../files/search-log.ts";
import type { Members } from "../membership/members.ts";
import type { StreamServer } from "../streams/serve.ts";
import { createWorkerStreamHandler } from "./worker-streams.ts";

interface BulkRequestsDeps extends ServeDataDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
  readonly workers: Workers;
  readonly localWorkers: LocalWorkers;
  readonly serveStream: StreamServer;
}

/** Serves bulk streams to other nodes: files, worker attachments and streams into tasks. */
export function createBulkHandler(
  deps: BulkRequestsDeps,
  createReader: (wanted: Wanted, signal: AbortSignal) => ReadOne,
): BulkHandler {
  const { files } = deps.ports;
  const serveWorkers = createWorkerStreamHandler(deps);
  return async (from, head, signal, input = absent.body) => {
    const request = readBulkRequest(head);
    if (request === undefined) return absent;
    if (request.kind === "workers") {
      return { head: bytes, body: serveWorkers(from, request, signal) };
    }
    if (request.kind === "stream")
      return {
        head: bytes,
        body: bytesOfFrames(deps.serveStream(request, framesOf(input), signal)),
      };
    if (request.kind === "blob" || request.kind === "slice") {
      const { sha256 } = request;
      const slice = request.kind === "slice" ? ([request.start, request.end] as const) : undefined;
      // The reader checks a whole blob against its hash, but cannot check a slice.
      const has = slice === undefined ? files.hasBlob : files.checkBlob;
      if (!files.isArriving(sha256) && !(await has(sha256))) return absent;
      return { head: bytes, body: files.readBlob(sha256, slice) };
    }
    if (request.kind === "reads") {
      const readOne = createReader(request.wanted, signal);
      return { head: bytes, body: serveReads(deps.ports.clock, request.reads, readOne) };
    }
    if (request.kind === "data") {
      const body = await serveData(deps, request);
      return body === undefined ? absent : { head: bytes, body };
    }
    return serveResults(files, request);
  };
}

async function serveResults(
  files: EnginePorts["files"],
  request: Extract<BulkRequest, { kind: "search" | "archive" | "result" }>,
): Promise<BulkReply> {
  if (request.kind === "search")
    return { head: bytes, body: encodeFindings(searchFile(files, request)) };
  if (request.kind === "archive") {
    const body = await files.pack(request.id, request.attempt, request);
    return body === undefined ? absent : { head: bytes, body };
  }
  const { id, path, attempt, start } = request;
  const found = await files.open(id, path, attempt);
  return found?.kind === "file" ? { head: bytes, body: found.read(start) } : absent;
}

const bytes: BulkAnswer = "bytes";
const absent: BulkReply = {
  head: "absent" satisfies BulkAnswer,
  body: { [Symbol.asyncIterator]: noBytes },
};

function noBytes(): AsyncIterator<Uint8Array> {
  return { next: () => Promise.resolve({ done: true, value: undefined }) };
}
