// The trees that a node drops when it is short of space. @see docs/protocol.md#spare-copies

import type { DataVersion } from "../../core/data/data-set.ts";
import { undefinedIf } from "../../core/errors.ts";
import { roomBytes } from "../../core/health/disk.ts";
import { type DataTree, referenceText } from "../../core/spec/data-use.ts";
import { callNode } from "../membership/call-node.ts";
import type { Freeing } from "../retention/expendable.ts";
import type { Demand } from "./demand.ts";
import { isRead, isUnrecorded, type UpkeepDeps } from "./upkeep.ts";

interface SpareCopiesDeps extends UpkeepDeps {
  readonly demand: Demand;
}

/** Those that no version has go first, and then those that were used longest ago. */
export function spareCopies(deps: SpareCopiesDeps): Freeing {
  const { ports, session, dataIndex, dataTrees } = deps;
  const room = (): number => roomBytes(ports.host(0).disk);
  return async function* (missingBytes) {
    const spare = dataTrees
      .all()
      .filter(({ tree }) => isSpare(deps, tree))
      .map(({ tree, usedAt }) => ({ tree, usedAt, version: dataIndex.withTree(tree)[0] }))
      .toSorted((a, b) => Number(!b.version) - Number(!a.version) || a.usedAt - b.usedAt);
    const bytesMax = spare.reduce((sum, { version }) => sum + (version?.bytes ?? Infinity), 0);
    // A transfer that cannot fit anyway must not cost other tasks their data.
    if (bytesMax < missingBytes() && !session.isShortOfSpace) return;
    for (const { tree } of spare) {
      const before = room();
      if (await dataTrees.remove(tree, () => mayDrop(deps, tree)))
        yield Math.max(0, room() - before);
    }
  };
}

function isSpare(deps: SpareCopiesDeps, tree: DataTree): boolean {
  if (isRead(deps, tree) || deps.demand.awaits(tree)) return false;
  const versions = deps.dataIndex.withTree(tree);
  if (versions.length === 0) return isUnrecorded(deps, tree);
  return versions.every(({ keepers }) => !keepers.includes(deps.options.nodeId));
}

async function mayDrop(deps: SpareCopiesDeps, tree: DataTree): Promise<boolean> {
  for (const version of deps.dataIndex.withTree(tree)) {
    const isKept = await isKeptElsewhere(deps, version).catch(
      undefinedIf("TASK_UNDECIDED", "FEATURE_UNSUPPORTED", "STORE_UNAVAILABLE"),
    );
    if (!isKept) return false;
  }
  return isSpare(deps, tree);
}

/** The voters say who the keepers are, and one of those confirms that it has the files. */
async function isKeptElsewhere(deps: SpareCopiesDeps, version: DataVersion): Promise<boolean> {
  const { tree, manifest } = version;
  const key = referenceText(version);
  const { after } = await deps.namedRecords.update("data-version", key, (current) => current);
  if (after === undefined) return true;
  if (after.keepers.includes(deps.options.nodeId)) return false;
  for (const node of after.keepers) {
    const request = { kind: "keep-data", tree, manifest, sources: [deps.options.nodeId] } as const;
    const response = await callNode(deps, node, request, "keeping-data").catch(
      undefinedIf("NODE_AWAY", "NODE_STOPPING", "STORE_UNAVAILABLE"),
    );
    if (response?.state === "whole") return true;
  }
  return false;
}
