import { BlanketError } from "../../core/errors.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import type { BulkAnswer, BulkRequest } from "../../core/peer/bulk.ts";
import type { RpcResponse } from "../../core/peer/rpc.ts";
import { holderOf } from "../../core/task/holder.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { Files, ResultNode } from "../../ports/files.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { callNode } from "../membership/call-node.ts";
import type { Members } from "../membership/members.ts";
import { requestBulk } from "../membership/request-bulk.ts";
import type { Replica } from "../replica/replica.ts";

interface ResultFilesDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
}

/** The logs and result files of tasks, on whichever node they ran. */
export type ResultFiles = Pick<
  Files,
  "logSize" | "readLog" | "logHole" | "open" | "pack" | "tarBytes"
>;

/** Reads from local disk, or from the node that has the files. Any call may throw NODE_AWAY. */
export function createResultFiles(deps: ResultFilesDeps): ResultFiles {
  const { files } = deps.ports;

  /** Returns undefined, without a request, if the log is local. */
  async function readRemoteLog(
    id: TaskId,
    stream: LogStream,
    attempt: number | undefined,
    part = { offset: 0, bytesMax: 0 },
  ): Promise<Extract<RpcResponse, { kind: "log" }> | undefined> {
    const node = await remoteHolder(deps, id, attempt);
    if (node === undefined) return undefined;
    const request = { kind: "log", id, stream, ...attemptField(attempt), ...part } as const;
    return callNode(deps, node, request, "log");
  }

  return {
    async logSize(id, stream, attempt) {
      const remote = await readRemoteLog(id, stream, attempt);
      return remote === undefined ? files.logSize(id, stream, attempt) : remote.sizeBytes;
    },
    async readLog(id, stream, offset, bytesMax, attempt) {
      const remote = await readRemoteLog(id, stream, attempt, { offset, bytesMax });
      return remote?.bytes ?? files.readLog(id, stream, offset, bytesMax, attempt);
    },
    async logHole(id, stream, attempt) {
      const remote = await readRemoteLog(id, stream, attempt);
      return remote === undefined ? files.logHole(id, stream, attempt) : remote.hole;
    },
    async open(id, path, attempt) {
      const node = await remoteHolder(deps, id, attempt);
      if (node === undefined) return files.open(id, path, attempt);
      const request = { kind: "results", id, path, ...attemptField(attempt) } as const;
      const { found } = await callNode(deps, node, request, "results");
      if (found?.kind !== "file") return found;
      const read = (start = 0) =>
        readRemote(deps, node, { kind: "result", id, path, ...attemptField(attempt), start });
      return { ...found, read } satisfies ResultNode;
    },
    async pack(id, attempt) {
      const node = await remoteHolder(deps, id, attempt);
      if (node === undefined) return files.pack(id, attempt);
      const request = { kind: "results", id, path: "", ...attemptField(attempt) } as const;
      const { found } = await callNode(deps, node, request, "results");
      if (found?.kind !== "directory") return undefined;
      return readRemote(deps, node, { kind: "archive", id, ...attemptField(attempt) });
    },
    async tarBytes(id, attempt) {
      const node = await remoteHolder(deps, id, attempt);
      if (node === undefined) return files.tarBytes(id, attempt);
      const directory = { id, path: "", ...attemptField(attempt) } as const;
      const request = { kind: "results", ...directory, isMeasured: true } as const;
      // The size is optional: the tarball can be downloaded without it.
      const response = await callNode(deps, node, request, "results").catch(() => undefined);
      return response?.tarBytes;
    },
  };
}

async function* readRemote(
  { ports, members }: ResultFilesDeps,
  node: NodeId,
  request: BulkRequest,
): AsyncGenerator<Uint8Array> {
  const reader = new AbortController();
  try {
    const { head, body } = await requestBulk(ports, node, request, reader);
    if (head !== ("bytes" satisfies BulkAnswer)) throw transferRefused(members.nameOf(node));
    yield* body;
  } finally {
    reader.abort();
  }
}

/** The file has vanished since it was found, or the node is too old for this kind of request. */
function transferRefused(node: string): BlanketError {
  return new BlanketError(
    "NODE_AWAY",
    `only ${node} has these results, and it did not send them; try again, and check that it runs the same version of Blanket.`,
    { node },
  );
}

function attemptField(attempt: number | undefined): { readonly attempt?: number } {
  return attempt === undefined ? {} : { attempt };
}

/** The peer that has an attempt's files. Undefined if they are local or do not exist yet. */
async function remoteHolder(
  { replica, options, members, ports }: ResultFilesDeps,
  id: TaskId,
  attempt: number | undefined,
): Promise<NodeId | undefined> {
  const record = replica.live(id)?.published ?? (await replica.fetch(id));
  const node = record === undefined ? undefined : holderOf(record, attempt);
  if (record === undefined || node === undefined || node === options.nodeId) return undefined;
  if (members.isAlive(node)) return node;
  // The unreachable node may be this node's previous identity, whose files are still here.
  const local = await ports.files.open(id, "", attempt ?? record.decided.value.n);
  return local === undefined ? node : undefined;
}
