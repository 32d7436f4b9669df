import { BlanketError } from "../../core/errors.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { logName } from "../../core/log/live.ts";
import {
  hasHoldings,
  holderOf,
  holdersOf,
  newestAttemptOf,
  tailHoldersOf,
} from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { nodeAway, wakeDetail } from "../membership/call-node.ts";
import type { Members } from "../membership/members.ts";
import { fetchRecords } from "../membership/record-rpc.ts";
import type { Replica } from "../replica/replica.ts";
import { remoteFiles, type ResultFiles } from "./remote-files.ts";
import { searchFile } from "./search-log.ts";

export interface ResultFilesDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
}

/** Supplies a substitute for files that no reachable node has, or throws. */
export type Substitute = (
  record: TaskRecord,
  attempt: number,
  error: BlanketError,
) => Promise<ResultFiles>;

/**
 * Reads from local disk, or from any node that has the files. Create one for each request: it stays
 * with the holder that it has chosen, because times and offsets can differ between copies.
 * Any call may throw NODE_AWAY, NODE_SYNCING or FILES_GONE.
 */
export function createResultFiles(
  deps: ResultFilesDeps,
  substitute?: Substitute,
): Required<ResultFiles> {
  const { replica, members, ports } = deps;
  const chosen = new Map<number, ResultFiles>();

  async function read<T>(
    id: TaskId,
    attempt: number | undefined,
    act: (files: ResultFiles, attempt: number | undefined) => Promise<T>,
  ): Promise<T> {
    const record = replica.live(id)?.published ?? (await replica.fetch(id));
    const original = record === undefined ? undefined : holderOf(record, attempt);
    if (record === undefined || original === undefined) return act(ports.files, attempt);
    const n = attempt ?? newestAttemptOf(record);
    if (!chosen.has(n) && members.isAlive(original) && !hasHoldings(record)) {
      return act(filesOn(deps, original), attempt);
    }
    const files =
      chosen.get(n) ??
      (await findHolder(deps, record, n, original).then(
        (node) => filesOn(deps, node),
        (error: unknown) => {
          if (substitute === undefined || !(error instanceof BlanketError)) throw error;
          return substitute(record, n, error);
        },
      ));
    chosen.set(n, files);
    // Always name the attempt, because another holder's newest attempt may be an earlier one.
    return act(files, n);
  }

  return {
    logSize: (id, stream, attempt) => read(id, attempt, (from, n) => from.logSize(id, stream, n)),
    readLog: (id, stream, offset, bytesMax, attempt) =>
      read(id, attempt, (from, n) => from.readLog(id, stream, offset, bytesMax, n)),
    logHole: (id, stream, attempt) => read(id, attempt, (from, n) => from.logHole(id, stream, n)),
    searchLog: (search) =>
      read(search.id, search.attempt, async (from, attempt) => {
        const named = { ...search, ...(attempt !== undefined && { attempt }) };
        return from.searchLog?.(named) ?? searchFile(from, named);
      }),
    open: (id, path, attempt) => read(id, attempt, (from, n) => from.open(id, path, n)),
    pack: (id, attempt, part) => read(id, attempt, (from, n) => from.pack(id, n, part)),
    tarBytes: (id, attempt, part) => read(id, attempt, (from, n) => from.tarBytes(id, n, part)),
  };
}

function filesOn(deps: ResultFilesDeps, node: NodeId): ResultFiles {
  return node === deps.options.nodeId ? deps.ports.files : remoteFiles(deps, node);
}

/** Finds a node that has the attempt's directory. @throws NODE_AWAY, NODE_SYNCING, FILES_GONE */
export async function findHolder(
  deps: ResultFilesDeps,
  record: TaskRecord,
  attempt: number,
  original: NodeId,
): Promise<NodeId> {
  const { ports, options, members } = deps;
  const self = options.nodeId;
  const holders = holdersOf(record, attempt);
  const isHere = holders.includes(self)
    ? await ports.files.hasAttempt(record.id, attempt)
    : await isInherited(deps, record, attempt);
  if (isHere) return self;
  const away: NodeId[] = [];
  for (const node of new Set([...holders, ...successorsOf(members, original)])) {
    if (node === self || members.isRetired(node)) continue;
    const files = remoteFiles(deps, node);
    try {
      if ((await files.open(record.id, "", attempt)) !== undefined) return node;
    } catch (error) {
      if (!(error instanceof BlanketError)) throw error;
      // The logs can be readable although the directory is not.
      if (error.code === "FILE_UNKNOWN") return node;
      away.push(node);
    }
  }
  if (away.length > 0) throw holdersAway(deps, away);
  if (!members.isRetired(original)) return original;
  await assertKnowsCopies(deps, record, attempt);
  throw filesGone(record.id, members.nameOf(original));
}

/** A copy is stated to all nodes, so a few of them are enough. */
const peersAskedMax = 3;

/**
 * A node that was away hears of a removal before it hears of the copies that preceded it.
 * @throws NODE_SYNCING if a peer knows of another copy, NODE_AWAY if none responds
 */
async function assertKnowsCopies(
  deps: ResultFilesDeps,
  record: TaskRecord,
  attempt: number,
): Promise<void> {
  const { members } = deps;
  const copiesIn = (copy: TaskRecord) => [
    ...holdersOf(copy, attempt),
    ...tailHoldersOf(copy, attempt),
  ];
  const peers = members.quickestFirst(members.others()).slice(0, peersAskedMax);
  const answers = await Promise.all(
    peers.map((peer) => fetchRecords(members.rpc, peer, [record.id])),
  );
  if (peers.length > 0 && !answers.some(({ isWhole }) => isWhole)) throw holdersAway(deps, peers);
  const known = copiesIn(record);
  const stated = answers.flatMap(({ records }) => records.flatMap(copiesIn));
  if (stated.every((node) => known.includes(node) || members.isRetired(node))) return;
  const message = `this node has yet to learn where the files of ${record.id} are; try again in a moment.`;
  throw new BlanketError("NODE_SYNCING", message, { id: record.id });
}

/** Whether this node has the attempt's directory from its previous identity, as after a restore. */
export async function isInherited(
  { ports: { files }, options, members }: Omit<ResultFilesDeps, "replica">,
  record: TaskRecord,
  attempt: number,
): Promise<boolean> {
  const original = holderOf(record, attempt);
  if (original === undefined || members.isAlive(original)) return false;
  if (!(await files.hasAttempt(record.id, attempt))) return false;
  if ((members.find(original)?.member.name ?? options.name) === options.name) return true;
  // A directory without a log may have been prepared for a claim that another node then won.
  return (await files.open(record.id, logName("stdout"), attempt)) !== undefined;
}

/** A node that was restored from a backup has a new identity, and usually its old name. */
function successorsOf(members: Members, node: NodeId): readonly NodeId[] {
  if (members.isAlive(node)) return [];
  const name = members.nameOf(node);
  return members.all().flatMap(({ member }) => (member.name === name ? member.id : []));
}

export function holdersAway(
  deps: Pick<ResultFilesDeps, "members">,
  nodes: readonly NodeId[],
): BlanketError {
  const [first] = nodes;
  if (first !== undefined && nodes.length === 1) return nodeAway(deps, first, false);
  const names = nodes.map(deps.members.nameOf);
  return new BlanketError(
    "NODE_AWAY",
    `only ${names.join(" and ")} have this data, and they are unreachable; try again when one of them is back.`,
    { node: names[0], nodes: names, ...wakeDetail(deps.members, nodes) },
  );
}

function filesGone(id: TaskId, node: string): BlanketError {
  return new BlanketError(
    "FILES_GONE",
    `the logs and results of ${id} are gone: ${node} was removed from the cluster, and no other node has a copy.`,
    { id, node },
  );
}
