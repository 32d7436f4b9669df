import { sizesFeature } from "../../core/features.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import type { SizesView } from "../../core/task/sizes.ts";
import { chunksOf } from "../base/chunks.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { memberHas } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { Row } from "../replica/rows/row.ts";
import type { LocalResults } from "../retention/local-results.ts";

export interface LocalSizesDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly localResults: LocalResults;
}

export interface SizesDeps extends LocalSizesDeps {
  readonly options: EngineOptions;
  readonly members: Members;
}

/** Their ids must fit into one frame. */
const tasksPerRequest = 2_000;
/** Long, because a single task may have a million files. */
const timeoutMs = 60_000;

/** Sizes are not replicated, and any node may have a copy, so this asks all of them. */
export async function gatherSizes(deps: SizesDeps, ids: readonly TaskId[]): Promise<SizesView> {
  const { members } = deps;
  const nodes = members.all().flatMap(({ member, status }) => (status === "retired" ? [] : member));
  const answers = await Promise.all(nodes.map(({ id }) => sizesOn(deps, id, ids)));
  const tasks = ids.map((id, at) => ({
    id,
    sizeBytes: answers.reduce((sum, sizes) => sum + (sizes?.[at] ?? 0), 0),
  }));
  return {
    totalBytes: tasks.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    tasks: tasks.toSorted((a, b) => b.sizeBytes - a.sizeBytes),
    missingNodes: nodes.flatMap(({ id }, at) => (answers[at] ? [] : members.nameOf(id))),
  };
}

async function sizesOn(
  deps: SizesDeps,
  node: NodeId,
  all: readonly TaskId[],
): Promise<readonly number[] | undefined> {
  const { options, members } = deps;
  if (node === options.nodeId) return localSizes(deps, all);
  if (!members.isAlive(node) || !memberHas(members, node, sizesFeature)) return undefined;
  const sizes: number[] = [];
  for (const ids of chunksOf(all, tasksPerRequest)) {
    const response = await members.rpc.call(node, { kind: "sizes", ids }, timeoutMs);
    if (response?.kind !== "sizes") return undefined;
    sizes.push(...response.sizes);
  }
  return sizes;
}

/** For each task: its directories and those of its members, and the blobs that only they use. */
export async function localSizes(
  { ports: { files }, replica: { rows }, localResults }: LocalSizesDeps,
  ids: readonly TaskId[],
): Promise<readonly number[]> {
  const withMembers = (row: Row): readonly Row[] => [
    row,
    ...[...rows.membersOf(row.id)].flatMap(withMembers),
  ];
  const hasResults = await localResults.listedTest();
  async function directoryBytes({ id, finishedAt }: Row): Promise<number> {
    if (hasResults(id)) return localResults.bytesOf(id);
    return finishedAt === 0 ? files.usedBytes(id, true) : 0;
  }
  const sizes: number[] = [];
  for (const id of ids) {
    const row = rows.get(id);
    const family = row ? withMembers(row) : [];
    const references = family.flatMap(({ blobs }) => blobs);
    let bytes = 0;
    for (const [blob, { length }] of Map.groupBy(references, String))
      if (length === rows.referencesTo(blob)) bytes += files.heldBytes(blob);
    for (const task of family) bytes += await directoryBytes(task);
    sizes.push(bytes);
  }
  return sizes;
}
