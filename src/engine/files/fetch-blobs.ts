import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { distinctBlobs } from "../../core/output/large-files.ts";
import type { BulkAnswer, BulkRequest } from "../../core/peer/bulk.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import { requestBulk } from "../membership/request-bulk.ts";

interface Wanted {
  readonly sha256: string;
  /** If it is known. */
  readonly sizeBytes?: number;
}

/** The fetches in progress on each node, by hash. A second one would only take half of the link. */
const fetches = new WeakMap<Members, Map<string, Promise<readonly NodeId[]>>>();

export interface FetchBlobsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

/**
 * Fetches missing or damaged uploads from other nodes, trying the `likely` ones first. Returns the
 * nodes that might have a file that is still missing, because they were unreachable or the transfer
 * failed. A file that no node has is not an error here: preparing the task's directory reports it.
 */
export async function fetchBlobs(
  deps: FetchBlobsDeps,
  wanted: readonly Wanted[],
  likely: readonly NodeId[],
  atOnce = 1,
): Promise<readonly NodeId[]> {
  const nodes = new Set([...likely, ...deps.members.others()]);
  nodes.delete(deps.options.nodeId);
  const unreachable = new Set<NodeId>();
  await mapConcurrent(distinctBlobs(wanted), atOnce, async (file) => {
    for (const node of await fetchBlob(deps, file, [...nodes])) unreachable.add(node);
  });
  return [...unreachable];
}

/** For a file that any node may have, also one that is unreachable now. */
export function everyNode({ members }: Pick<FetchBlobsDeps, "members">): readonly NodeId[] {
  return members.all().map(({ member }) => member.id);
}

async function fetchBlob(
  deps: FetchBlobsDeps,
  file: Wanted,
  nodes: readonly NodeId[],
): Promise<readonly NodeId[]> {
  const { ports, members } = deps;
  if (await ports.files.checkBlob(file.sha256)) return [];
  const running = fetches.get(members) ?? new Map<string, Promise<readonly NodeId[]>>();
  fetches.set(members, running);
  // If the other fetch fails, this one may know better where to look.
  const other = running.get(file.sha256);
  if (other !== undefined) return other.then(() => fetchBlob(deps, file, nodes));
  const fetched = fetchFromAny(deps, file, nodes).finally(() => running.delete(file.sha256));
  running.set(file.sha256, fetched);
  return fetched;
}

function fetchFromAny(
  deps: FetchBlobsDeps,
  file: Wanted,
  nodes: readonly NodeId[],
): Promise<readonly NodeId[]> {
  return askInTurn(deps, nodes, file, async (ask) => {
    // A transfer can break off after its last byte, and a slice cannot be empty.
    const lastByte = Math.max(0, (file.sizeBytes ?? deps.options.uploadBytesMax) - 1);
    const offset = Math.min(deps.ports.files.heldBytes(file.sha256), lastByte);
    const result = await fetchFrom(deps, ask, file, offset);
    // The damage may be in the part that was already here.
    return result === "damaged" && offset > 0 ? fetchFrom(deps, ask, file, 0) : result;
  });
}

/** Requests bytes from one node. Undefined if it does not have them. */
type Ask = (request: BulkRequest) => Promise<AsyncIterable<Uint8Array> | undefined>;

/** `unknown` means that the node may still have the file. */
type Fetched = "stored" | "absent" | "damaged" | "unknown";

/**
 * Calls `fetch` for one node after another, until it has stored the file. Otherwise returns the
 * nodes that might have the file, because they were unreachable or the transfer failed.
 */
export async function askInTurn(
  { ports, members }: FetchBlobsDeps,
  nodes: readonly NodeId[],
  { sha256 }: Wanted,
  fetch: (ask: Ask) => Promise<Fetched>,
): Promise<readonly NodeId[]> {
  async function fetchOn(node: NodeId): Promise<Fetched> {
    const reader = new AbortController();
    try {
      return await fetch(async (request) => {
        const { head, body } = await requestBulk(ports, node, request, reader);
        return head === ("bytes" satisfies BulkAnswer) ? body : undefined;
      });
    } catch (error) {
      ports.log.info("failed to fetch an upload", { node, sha256, error });
      return "unknown";
    } finally {
      reader.abort();
    }
  }
  const unreachable: NodeId[] = [];
  for (const node of nodes) {
    const result = members.isAlive(node) ? await fetchOn(node) : "unknown";
    if (result === "stored") return [];
    if (result === "unknown" && !members.isRetired(node)) unreachable.push(node);
  }
  return unreachable;
}

async function fetchFrom(
  { ports, options }: FetchBlobsDeps,
  ask: Ask,
  { sha256, sizeBytes }: Wanted,
  offset: number,
): Promise<Fetched> {
  const bytesMax = sizeBytes ?? options.uploadBytesMax;
  const body = await ask(
    offset > 0 ? { kind: "slice", sha256, start: offset, end: bytesMax } : { kind: "blob", sha256 },
  );
  if (body === undefined) return "absent";
  const isLarge = bytesMax >= (options.largeBytes ?? limits.largeBytes);
  const expected = isLarge ? { sha256, sizeBytes, offset } : undefined;
  const stored = await ports.files.storeBlob(body, bytesMax, expected);
  return stored.sha256 === sha256 ? "stored" : "damaged";
}
