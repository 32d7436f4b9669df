// The versions of data sets that depend on nodes that leave.

import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { DataLoss } from "../../core/membership/removal.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import { type CopiesDeps, holdersOf } from "../data-sets/copies.ts";
import type { DataTrees } from "../data-trees/trees.ts";

export interface DataCopiesDeps extends CopiesDeps {
  readonly dataTrees: DataTrees;
}

/** The versions that this node keeps, and those of which no keeper has the copy that it has. */
export function versionsToMove(deps: DataCopiesDeps): readonly string[] {
  const { options, dataIndex, dataTrees } = deps;
  return dataIndex
    .all()
    .filter((version) => {
      const { tree, keepers } = version;
      if (keepers.includes(options.nodeId)) return true;
      if (!dataTrees.isWhole(tree)) return false;
      return !holdersOf(deps, version).some((node) => keepers.includes(node));
    })
    .map(referenceText);
}

/** Empty if each version that has a copy keeps one without these nodes. */
export function dataLoss(deps: DataCopiesDeps, nodes: readonly NodeId[]): { dataLost?: DataLoss } {
  const lost = deps.dataIndex.all().filter((version) => {
    const holders = holdersOf(deps, version);
    return holders.length > 0 && holders.every((node) => nodes.includes(node));
  });
  if (lost.length === 0) return {};
  const versions = lost.map(referenceText).toSorted().slice(0, limits.strandedNamedMax);
  return { dataLost: { count: lost.length, versions } };
}
