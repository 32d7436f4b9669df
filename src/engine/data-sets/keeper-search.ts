// Gets a tree to the nodes that should keep it. @see docs/protocol.md#keepers-of-a-version

import type { ManifestBlob } from "../../core/data/data-set.ts";
import { chooseKeepers, nextKeepers } from "../../core/data/keepers.ts";
import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { DataTree } from "../../core/spec/data-use.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { DataTrees } from "../data-trees/trees.ts";
import { callNode } from "../membership/call-node.ts";
import { type CopiesDeps, keeperCandidates } from "./copies.ts";

export interface KeeperSearchDeps extends CopiesDeps {
  readonly ports: EnginePorts;
  readonly dataTrees: DataTrees;
}

export type SearchResult =
  | { readonly kind: "copying"; readonly node: NodeId; readonly missingBytes: number }
  /** Each of `keepers` that is alive has just confirmed its copy, and has pinned it. */
  | { readonly kind: "kept"; readonly keepers: readonly NodeId[] };

export interface KeeperSearch {
  /** Asks each chosen node once. Call it every few seconds, or the transfers end. */
  ask(keepers: readonly NodeId[]): Promise<SearchResult>;
  /** Why the nodes that have dropped out did so. */
  refusals(): readonly string[];
}

/** A node that gets nothing for this long, although this one has all files, is passed over. */
const stalledMsMax = 60_000;

/** This node has the tree, or is getting it. `preferred` are nodes that have some of its files. */
export function createKeeperSearch(
  deps: KeeperSearchDeps,
  { tree, manifest }: { readonly tree: DataTree; readonly manifest: ManifestBlob },
  preferred: readonly NodeId[],
): KeeperSearch {
  const { ports, options, members, dataTrees } = deps;
  const self = options.nodeId;
  const refusals = new Map<NodeId, string>();
  /** The nodes that were asked, with the monotonic time since which each has stalled. */
  const asked = new Map<NodeId, number | undefined>();

  /** Returns the bytes that the node still lacks, or undefined once it has all. */
  async function askNode(node: NodeId, first: NodeId): Promise<number | undefined> {
    if (node === self) return dataTrees.isWhole(tree) ? undefined : 0;
    const stalledAt = asked.get(node);
    // A laptop on a slow link sends each file once, and the first keeper passes it on.
    const sources = first === node ? [self] : [first, ...(stalledAt === undefined ? [] : [self])];
    const request = { kind: "keep-data", tree, manifest, sources } as const;
    asked.set(node, stalledAt);
    const response = await callNode(deps, node, request, "keeping-data").catch((error: unknown) => {
      if (!(error instanceof BlanketError)) throw error;
      if (error.code !== "NODE_AWAY") refusals.set(node, error.message);
    });
    if ((response?.state ?? "stalled") === "stalled" && dataTrees.isWhole(tree)) noteStall(node);
    else asked.set(node, undefined);
    return response?.state === "whole" ? undefined : (response?.missingBytes ?? 0);
  }

  function noteStall(node: NodeId): void {
    const now = ports.clock.monotonic();
    const since = asked.get(node) ?? now;
    asked.set(node, since);
    if (now - since > stalledMsMax)
      refusals.set(node, `${members.nameOf(node)} did not fetch the files.`);
  }

  return {
    async ask(keepers) {
      dataTrees.pin(tree);
      const candidates = keeperCandidates(deps).map((node) =>
        refusals.has(node.id) ? { ...node, declines: true } : node,
      );
      const chosen = chooseKeepers(candidates, keepers, [self, ...asked.keys(), ...preferred]);
      const live = chosen.filter(members.isAlive);
      const missing = await Promise.all(live.map((node) => askNode(node, live[0] ?? self)));
      const index = missing.findLastIndex((bytes) => bytes !== undefined);
      const node = live[index];
      if (node !== undefined) return { kind: "copying", node, missingBytes: missing[index] ?? 0 };
      return { kind: "kept", keepers: nextKeepers(candidates, keepers, chosen) };
    },
    refusals: () => [...refusals.values()],
  };
}
