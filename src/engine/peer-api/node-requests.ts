import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { RpcResponse, NodeRequest, RemoteResult } from "../../core/peer/rpc.ts";
import type { WorkerView } from "../../core/worker.ts";
import type { Files } from "../../ports/files.ts";
import { firstThatFit, fitToFrame } from "../base/frame-size.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import type { Copies } from "../copies/copies.ts";
import type { ImportHere } from "../data-sets/import.ts";
import { keepData, type ServeDataDeps } from "../data-trees/serve.ts";
import type { LocalWorkers } from "../dispatch/local-workers.ts";
import { evacuationProgress, type ProgressDeps } from "../evacuation/progress.ts";
import { hasAccount } from "../execution/absent-accounts.ts";
import { lookAtDirectory } from "../execution/person.ts";
import { fetchFiles } from "../files/file-lists.ts";
import { localHolding } from "../files/holders.ts";
import { localSourceChanges } from "../groups/retry/source-changes.ts";
import type { TaskTakeover } from "../groups/task-takeover.ts";
import type { DeliveryLog } from "../hooks/delivery-log.ts";
import type { Members } from "../membership/members.ts";
import { type SendDeps, sendTest } from "../notifications/send.ts";
import type { Waker } from "../power/waker.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { TypeVersions } from "../replica/type-versions.ts";
import type { KeyringSync } from "../rotation/keyring-sync.ts";
import { type GpusDeps, reportGpus } from "../stats/gpus.ts";
import { localSizes, type LocalSizesDeps } from "../stats/sizes.ts";
import type { UsageMeter } from "../stats/usage-meter.ts";
import { localUsage } from "../stats/usage.ts";
import type { OpenCommands } from "../streams/open-commands.ts";
import { localSpec } from "../submission/checked-spec.ts";
import type { ResolveDataDeps } from "../submission/resolve-data.ts";
import { assertRetimable, type RetimeDeps } from "../tasks/amend.ts";
import type { Checkpoints } from "../tasks/checkpoint.ts";
import type { LocalStatus } from "./local-status.ts";

interface NodeRequestsDeps
  extends
    GpusDeps,
    LocalSizesDeps,
    ProgressDeps,
    SendDeps,
    RetimeDeps,
    ServeDataDeps,
    ResolveDataDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
  readonly localWorkers: LocalWorkers;
  readonly checkpoints: Checkpoints;
  readonly copies: Copies;
  readonly keyringSync: KeyringSync;
  readonly localStatus: LocalStatus;
  readonly waker: Waker;
  readonly usageMeter: UsageMeter;
  readonly openCommands: OpenCommands;
  readonly taskTakeover: TaskTakeover;
  readonly named: NamedIndex;
  readonly typeVersions: TypeVersions;
  readonly deliveryLog: DeliveryLog;
  readonly importHere: ImportHere;
}

/**
 * Handles requests that only this node can serve. Errors become `refused` responses, which the
 * calling node passes on to its user.
 */
export type NodeRequestHandler = (from: NodeId, request: NodeRequest) => Promise<RpcResponse>;

export function createNodeRequestHandler(deps: NodeRequestsDeps): NodeRequestHandler {
  /** The `hold` requests in progress, which a repeated one joins. */
  const holds = new Map<string, Promise<RpcResponse>>();
  return (from, request) => {
    if (request.kind !== "hold") return handleNodeRequest(deps, from, request);
    const key = JSON.stringify([from, request]);
    const response =
      holds.get(key) ?? handleNodeRequest(deps, from, request).finally(() => holds.delete(key));
    holds.set(key, response);
    return response;
  };
}

async function handleNodeRequest(
  deps: NodeRequestsDeps,
  from: NodeId,
  request: NodeRequest,
): Promise<RpcResponse> {
  try {
    return await dispatch(deps, from, request);
  } catch (error) {
    return refusalOf(error);
  }
}

/** Converts a BlanketError into a response for the calling node's user. Rethrows other errors. */
export function refusalOf(error: unknown): Extract<RpcResponse, { kind: "refused" }> {
  if (!(error instanceof BlanketError)) throw error;
  const { code, message, details } = error;
  return { kind: "refused", code, message, details };
}

async function dispatch(
  deps: NodeRequestsDeps,
  from: NodeId,
  request: NodeRequest,
): Promise<RpcResponse> {
  if (isAboutFiles(request)) return dispatchFiles(deps, from, request);
  if (isAboutWorkers(request)) return dispatchWorkers(deps, request);
  if (isAboutLiveState(request)) return dispatchLiveState(deps, request);
  switch (request.kind) {
    case "check":
      return {
        kind: "spec",
        spec: await localSpec(deps, request.submission, request.submittedBy, request.context),
      };
    case "type":
      return typeResponse(deps, request.name);
    case "keyring":
      return deps.keyringSync.handle(from, request.keyring);
    case "checkpoint":
      return { kind: "records", records: [fitToFrame(await deps.checkpoints.store(request))] };
    case "retimable":
      assertRetimable(deps, request.id, request.timeoutMs);
      return { kind: "done" };
    case "evacuation":
      return { kind: "evacuation", progress: await evacuationProgress(deps) };
    case "take-over":
      await deps.taskTakeover.here(request.id);
      return { kind: "done" };
    case "test-channel":
      return { kind: "channel-test", ...(await sendTest(deps, request.name, request.account)) };
    case "cordon":
    case "leave":
      await changeStatus(deps, request);
      return { kind: "done" };
    case "wake":
      deps.waker.wakeFromHere(request.id);
      return { kind: "done" };
  }
}

function changeStatus(
  { localStatus }: NodeRequestsDeps,
  request: Extract<NodeRequest, { kind: "cordon" | "leave" }>,
): Promise<void> {
  if (request.kind === "leave") return localStatus.leave();
  return request.isDraining ? localStatus.drain() : localStatus.cordon(request.isCordoned);
}

function typeResponse({ ports, options }: NodeRequestsDeps, name: string): RpcResponse {
  const found = ports.types.lookup(name);
  if (found === undefined) return { kind: "type" };
  const { type: _type, ...entry } = found;
  return { kind: "type", entry, acceptsClusterTypes: options.acceptClusterTypes !== false };
}

/** These ask for what only this node knows. */
const liveStateKinds = [
  "usage",
  "sizes",
  "gpus",
  "commands",
  "deliveries",
  "account",
  "directory",
  "stamps",
  "sources",
] as const;
type LiveStateRequest = Extract<NodeRequest, { kind: (typeof liveStateKinds)[number] }>;

function isAboutLiveState(request: NodeRequest): request is LiveStateRequest {
  return liveStateKinds.some((kind) => kind === request.kind);
}

async function dispatchLiveState(
  deps: NodeRequestsDeps,
  request: LiveStateRequest,
): Promise<RpcResponse> {
  switch (request.kind) {
    case "usage":
      return localUsage(deps, request.ids);
    case "sizes":
      return { kind: "sizes", sizes: await localSizes(deps, request.ids) };
    case "gpus":
      return { kind: "gpus", report: await reportGpus(deps) };
    case "commands":
      return { kind: "commands", commands: deps.openCommands.list(request.id) };
    case "account":
      return { kind: "account", exists: await hasAccount(deps.ports, request.name) };
    case "directory":
      return { kind: "directory", ...(await lookAtDirectory(deps.ports, request, request.path)) };
    case "stamps": {
      const { directory, paths, trees } = request;
      const stamps = await deps.ports.files.stampFiles(directory, paths, trees);
      return { kind: "stamps", ...(stamps && { stamps }) };
    }
    case "sources": {
      const changed = await localSourceChanges(deps.ports, request, request.query);
      return { kind: "sources", ...(changed && { changed }) };
    }
    case "deliveries":
      return { kind: "deliveries", deliveries: deps.deliveryLog.list() };
  }
}

const workerRequestKinds = ["workers", "add-workers", "change-worker"] as const;
type WorkerRequest = Extract<NodeRequest, { kind: (typeof workerRequestKinds)[number] }>;

function isAboutWorkers(request: NodeRequest): request is WorkerRequest {
  return workerRequestKinds.some((kind) => kind === request.kind);
}

async function dispatchWorkers(
  deps: NodeRequestsDeps,
  request: WorkerRequest,
): Promise<RpcResponse> {
  const { localWorkers } = deps;
  switch (request.kind) {
    case "workers":
      return workersResponse(localWorkers.list().slice(request.skip));
    case "add-workers":
      assertReady(deps);
      return workersResponse(
        await localWorkers.add(request.tags, request.count, request.workerKind),
      );
    case "change-worker":
      assertReady(deps);
      return { kind: "workers", workers: [await localWorkers[request.change](request.id)] };
  }
}

const fileRequestKinds = [
  "log",
  "results",
  "hold",
  "holding",
  "keep-copy",
  "keep-tail",
  "keep-data",
  "import-data",
  "tail",
] as const;
type FileRequest = Extract<NodeRequest, { kind: (typeof fileRequestKinds)[number] }>;

function isAboutFiles(request: NodeRequest): request is FileRequest {
  return fileRequestKinds.some((kind) => kind === request.kind);
}

async function dispatchFiles(
  deps: NodeRequestsDeps,
  from: NodeId,
  request: FileRequest,
): Promise<RpcResponse> {
  const { files } = deps.ports;
  switch (request.kind) {
    case "log": {
      const { id, stream, attempt, offset, bytesMax } = request;
      const sizeBytes = await files.logSize(id, stream, attempt);
      const bytes =
        bytesMax === 0
          ? new Uint8Array()
          : await files.readLog(id, stream, offset, bytesMax, attempt);
      const hole = await files.logHole(id, stream, attempt);
      return { kind: "log", sizeBytes, bytes, ...(hole === undefined ? {} : { hole }) };
    }
    case "results":
      return resultsResponse(files, request);
    case "hold":
      return storeBlobs(deps, from, request);
    case "holding":
      return { kind: "holding", ...localHolding(deps.ports, request.hashes) };
    case "keep-copy":
    case "keep-tail":
      return deps.copies.receive(from, request);
    case "keep-data":
      return keepData(deps, request);
    case "import-data":
      return { kind: "importing-data", put: await deps.importHere(request.order) };
    case "tail": {
      const tail = await files.readTail(request.id);
      return { kind: "tail", ...(tail === undefined ? {} : { tail }) };
    }
  }
}

async function resultsResponse(
  files: Files,
  { id, path, attempt, isMeasured, part }: Extract<NodeRequest, { kind: "results" }>,
): Promise<RpcResponse> {
  if (isMeasured === true) {
    const tarBytes = await files.tarBytes(id, attempt, part);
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

function workersResponse(all: readonly WorkerView[]): RpcResponse {
  const workers = firstThatFit(all);
  return { kind: "workers", workers, ...(workers === all ? {} : { isCut: true }) };
}

async function storeBlobs(
  deps: NodeRequestsDeps,
  from: NodeId,
  { files, checkpoint }: Extract<NodeRequest, { kind: "hold" }>,
): Promise<RpcResponse> {
  if (checkpoint) await deps.checkpoints.catchUp(checkpoint.id);
  // Fetching one file may need room, for which the others must not be dropped.
  for (const { sha256 } of files) await deps.ports.files.keepBlob(sha256);
  const { expanded } = await fetchFiles(deps, files, [from]);
  for (const sha256 of new Set([...files, ...expanded].map((file) => file.sha256))) {
    // A blob that was already here may be unused and old, and its record has yet to arrive.
    if ((await deps.ports.files.keepBlob(sha256)) === undefined) return { kind: "busy" };
  }
  if (checkpoint) await deps.checkpoints.expect(checkpoint, files);
  return { kind: "done" };
}
