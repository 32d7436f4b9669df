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

/** What tasks wrote, wherever they ran. */
export type ResultFiles = Pick<
  Files,
  "logSize" | "readLog" | "logHole" | "open" | "pack" | "tarBytes"
>;

/**
 * Reads logs and results from the node that has them, this one or another, as if all were here.
 * Each call may throw NODE_AWAY.
 */
export function createResultFiles(deps: ResultFilesDeps): ResultFiles {
  const { files } = deps.ports;

  /** Undefined where the log is here: then nobody is asked. */
  async function askLog(
    id: TaskId,
    stream: LogStream,
    attempt: number | undefined,
    part = { offset: 0, bytesMax: 0 },
  ): Promise<Extract<RpcResponse, { kind: "log" }> | undefined> {
    const node = await nodeOf(deps, id, attempt);
    if (node === undefined) return undefined;
    const question = { kind: "log", id, stream, ...given(attempt), ...part } as const;
    return callNode(deps, node, question, "log");
  }

  return {
    async logSize(id, stream, attempt) {
      const told = await askLog(id, stream, attempt);
      return told === undefined ? files.logSize(id, stream, attempt) : told.sizeBytes;
    },
    async readLog(id, stream, offset, bytesMax, attempt) {
      const told = await askLog(id, stream, attempt, { offset, bytesMax });
      return told?.bytes ?? files.readLog(id, stream, offset, bytesMax, attempt);
    },
    async logHole(id, stream, attempt) {
      const told = await askLog(id, stream, attempt);
      return told === undefined ? files.logHole(id, stream, attempt) : told.hole;
    },
    async open(id, path, attempt) {
      const node = await nodeOf(deps, id, attempt);
      if (node === undefined) return files.open(id, path, attempt);
      const question = { kind: "results", id, path, ...given(attempt) } as const;
      const { found } = await callNode(deps, node, question, "results");
      if (found?.kind !== "file") return found;
      const read = (start = 0) =>
        readRemote(deps, node, { kind: "result", id, path, ...given(attempt), start });
      return { ...found, read } satisfies ResultNode;
    },
    async pack(id, attempt) {
      const node = await nodeOf(deps, id, attempt);
      if (node === undefined) return files.pack(id, attempt);
      const question = { kind: "results", id, path: "", ...given(attempt) } as const;
      const { found } = await callNode(deps, node, question, "results");
      if (found?.kind !== "directory") return undefined;
      return readRemote(deps, node, { kind: "archive", id, ...given(attempt) });
    },
    async tarBytes(id, attempt) {
      const node = await nodeOf(deps, id, attempt);
      if (node === undefined) return files.tarBytes(id, attempt);
      const place = { id, path: "", ...given(attempt) } as const;
      const question = { kind: "results", ...place, isMeasured: true } as const;
      // The archive can be had without.
      const answer = await callNode(deps, node, question, "results").catch(() => undefined);
      return answer?.tarBytes;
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
    if (head !== ("bytes" satisfies BulkAnswer)) throw notGiven(members.nameOf(node));
    yield* body;
  } finally {
    reader.abort();
  }
}

/** Found a moment ago, and not given out now; or asked for in a way that is newer than the node. */
function notGiven(node: string): BlanketError {
  return new BlanketError(
    "NODE_AWAY",
    `only ${node} has this, and it does not give it out; try again, and see that it runs the same version of Blanket.`,
    { node },
  );
}

function given(attempt: number | undefined): { readonly attempt?: number } {
  return attempt === undefined ? {} : { attempt };
}

/** The other node that has an attempt's files; undefined where they are here, or nowhere yet. */
async function nodeOf(
  { replica, options, members, ports }: ResultFilesDeps,
  id: TaskId,
  attempt: number | undefined,
): Promise<NodeId | undefined> {
  const record = replica.live(id)?.published ?? (await replica.fetch(id));
  const node = record === undefined ? undefined : holderOf(record, attempt);
  if (record === undefined || node === undefined || node === options.nodeId) return undefined;
  if (members.isAlive(node)) return node;
  // A node that has a new identity still has what it ran under the old one.
  const isHere = await ports.files.open(id, "", attempt ?? record.decided.value.n);
  return isHere === undefined ? node : undefined;
}
