import { BlanketError } from "../../core/errors.ts";
import { logPlacesFeature } from "../../core/features.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import type { BulkAnswer, BulkRequest, LogSearch } from "../../core/peer/bulk.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { Files, ResultNode } from "../../ports/files.ts";
import type { EnginePorts } from "../base/ports.ts";
import { callNode } from "../membership/call-node.ts";
import { memberHas } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import { requestBulk } from "../membership/request-bulk.ts";
import { decodeFindings, type FileFindings } from "./search-log.ts";

interface RemoteFilesDeps {
  readonly ports: EnginePorts;
  readonly members: Members;
}

/** Read access to the logs and result files of tasks. */
export type ResultFiles = Pick<
  Files,
  "logSize" | "readLog" | "logHole" | "open" | "pack" | "tarBytes"
> & {
  /** Absent if the log must be read to search it. */
  searchLog?(search: LogSearch): Promise<FileFindings>;
};

/** The files on another node. Any call may throw NODE_AWAY. */
export function remoteFiles(deps: RemoteFilesDeps, node: NodeId): ResultFiles {
  function readLog(
    id: TaskId,
    stream: LogStream,
    attempt: number | undefined,
    part = { offset: 0, bytesMax: 0 },
  ) {
    const request = { kind: "log", id, stream, ...attemptField(attempt), ...part } as const;
    return callNode(deps, node, request, "log");
  }

  async function describe(id: TaskId, path: string, attempt: number | undefined) {
    const request = { kind: "results", id, path, ...attemptField(attempt) } as const;
    return (await callNode(deps, node, request, "results")).found;
  }

  async function searchLog(search: LogSearch): Promise<FileFindings> {
    return decodeFindings(readRemote(deps, node, { kind: "search", ...search }));
  }

  return {
    // A node without the feature would ignore a part of the search.
    ...(memberHas(deps.members, node, logPlacesFeature) && { searchLog }),
    logSize: async (id, stream, attempt) => (await readLog(id, stream, attempt)).sizeBytes,
    readLog: async (id, stream, offset, bytesMax, attempt) =>
      (await readLog(id, stream, attempt, { offset, bytesMax })).bytes,
    logHole: async (id, stream, attempt) => (await readLog(id, stream, attempt)).hole,
    async open(id, path, attempt) {
      const found = await describe(id, path, attempt);
      if (found?.kind !== "file") return found;
      const read = (start = 0) =>
        readRemote(deps, node, { kind: "result", id, path, ...attemptField(attempt), start });
      return { ...found, read } satisfies ResultNode;
    },
    async pack(id, attempt, part = {}) {
      if ((await describe(id, "", attempt))?.kind !== "directory") return undefined;
      return readRemote(deps, node, { kind: "archive", id, ...attemptField(attempt), ...part });
    },
    async tarBytes(id, attempt, part) {
      const directory = { id, path: "", ...attemptField(attempt), ...(part && { part }) } as const;
      const request = { kind: "results", ...directory, isMeasured: true } as const;
      const response = await callNode(deps, node, request, "results").catch((error: unknown) => {
        // The size is optional: a whole tarball can be downloaded without it.
        if (part?.changed) throw error;
      });
      return response?.tarBytes;
    },
  };
}

/** @throws NODE_AWAY, PEER_UNREACHABLE during iteration */
export async function* readRemote(
  { ports, members }: RemoteFilesDeps,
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

/** The file has vanished since it was found. */
function transferRefused(node: string): BlanketError {
  return new BlanketError(
    "NODE_AWAY",
    `${node} has these results, but did not send them; try again.`,
    { node },
  );
}

function attemptField(attempt: number | undefined): { readonly attempt?: number } {
  return attempt === undefined ? {} : { attempt };
}
