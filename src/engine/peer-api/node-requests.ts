import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { RpcResponse, NodeRequest, RemoteResult } from "../../core/peer/rpc.ts";
import type { WorkerView } from "../../core/worker.ts";
import type { Files } from "../../ports/files.ts";
import { firstThatFit, fitToFrame } from "../base/frame-size.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import type { LocalWorkers } from "../dispatch/local-workers.ts";
import { fetchBlobs } from "../files/fetch-blobs.ts";
import type { Members } from "../membership/members.ts";
import { specOf } from "../submission/submission-spec.ts";
import type { Checkpoints } from "../tasks/checkpoint.ts";
import type { LocalStatus } from "./local-status.ts";

interface NodeRequestsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
  readonly localWorkers: LocalWorkers;
  readonly checkpoints: Checkpoints;
  readonly localStatus: LocalStatus;
}

export type NodeRequestHandler = (from: NodeId, request: NodeRequest) => Promise<RpcResponse>;

export function createNodeRequestHandler(deps: NodeRequestsDeps): NodeRequestHandler {
  return (from, request) => handleNodeRequest(deps, from, request);
}

/** Answers what only this node can tell; its refusals are for the user of the node that asks. */
async function handleNodeRequest(
  deps: NodeRequestsDeps,
  from: NodeId,
  question: NodeRequest,
): Promise<RpcResponse> {
  try {
    return await answer(deps, from, question);
  } catch (error) {
    return refusalOf(error);
  }
}

/** An error that is for the user of the node that asks; others are thrown again. */
export function refusalOf(error: unknown): Extract<RpcResponse, { kind: "refused" }> {
  if (!(error instanceof BlanketError)) throw error;
  const { code, message, details } = error;
  return { kind: "refused", code, message, details };
}

async function answer(
  deps: NodeRequestsDeps,
  from: NodeId,
  question: NodeRequest,
): Promise<RpcResponse> {
  const { localWorkers: workers } = deps;
  const { files, types } = deps.ports;
  switch (question.kind) {
    case "log": {
      const { id, stream, attempt, offset, bytesMax } = question;
      const sizeBytes = await files.logSize(id, stream, attempt);
      const bytes =
        bytesMax === 0
          ? new Uint8Array()
          : await files.readLog(id, stream, offset, bytesMax, attempt);
      const hole = await files.logHole(id, stream, attempt);
      return { kind: "log", sizeBytes, bytes, ...(hole === undefined ? {} : { hole }) };
    }
    case "results":
      return results(files, question);
    case "hold":
      return hold(deps, from, question);
    case "check":
      return {
        kind: "spec",
        spec: specOf(deps, question.submission, question.submittedBy),
      };
    case "type": {
      const found = types.lookup(question.name);
      if (found === undefined) return { kind: "type" };
      const { type: _type, ...entry } = found;
      return { kind: "type", entry };
    }
    case "workers":
      return workersOf(workers.list().slice(question.skip));
    case "add-workers":
      assertReady(deps);
      return workersOf(await workers.add(question.tags, question.count, question.workerKind));
    case "change-worker":
      assertReady(deps);
      return { kind: "workers", workers: [await workers[question.change](question.id)] };
    case "checkpoint":
      return { kind: "records", records: [fitToFrame(await deps.checkpoints.store(question))] };
    case "cordon":
      await deps.localStatus.cordon(question.isCordoned);
      return { kind: "done" };
  }
}

async function results(
  files: Files,
  { id, path, attempt, isMeasured }: Extract<NodeRequest, { kind: "results" }>,
): Promise<RpcResponse> {
  if (isMeasured === true) {
    const tarBytes = await files.tarBytes(id, attempt);
    return { kind: "results", ...(tarBytes === undefined ? {} : { tarBytes }) };
  }
  const found = await files.open(id, path, attempt);
  if (found === undefined) return { kind: "results" };
  if (found.kind === "directory") return { kind: "results", found: listingOf(found) };
  const { kind, sizeBytes, modifiedAt } = found;
  return { kind: "results", found: { kind, sizeBytes, modifiedAt } };
}

type Listing = Extract<RemoteResult, { kind: "directory" }>;

function listingOf(found: Listing): Listing {
  const entries = firstThatFit(found.entries);
  return entries === found.entries ? found : { ...found, entries, isCut: true };
}

function workersOf(all: readonly WorkerView[]): RpcResponse {
  const workers = firstThatFit(all);
  return { kind: "workers", workers, ...(workers === all ? {} : { isCut: true }) };
}

async function hold(
  deps: NodeRequestsDeps,
  from: NodeId,
  { files }: Extract<NodeRequest, { kind: "hold" }>,
): Promise<RpcResponse> {
  await fetchBlobs(deps, files, [from]);
  for (const { sha256 } of files) {
    if (!(await deps.ports.files.hasBlob(sha256))) return { kind: "busy" };
  }
  return { kind: "done" };
}
