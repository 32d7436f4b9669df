// Which nodes have a task's data sets, by what they gossip.

import { bytesText } from "../../core/bytes.ts";
import type { Reason } from "../../core/causes.ts";
import type { NodeId } from "../../core/ids.ts";
import { type DataTransfer, treeId } from "../../core/membership/data-facts.ts";
import { nodesNeeded } from "../../core/placement/local-directory.ts";
import { type DataTree, type DataUse, referenceText } from "../../core/spec/data-use.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import type { DataIndex } from "../replica/data-index.ts";

export interface AbsentDataDeps {
  readonly ports: Pick<EnginePorts, "hash">;
  readonly members: Members;
  readonly dataIndex: DataIndex;
}

type GossipDeps = Omit<AbsentDataDeps, "dataIndex">;

export function holdsTree({ ports, members }: GossipDeps, node: NodeId, tree: DataTree): boolean {
  return members.find(node)?.member.data?.held.includes(treeId(ports.hash, tree)) === true;
}

export function transferOf(
  { ports, members }: GossipDeps,
  node: NodeId,
  tree: DataTree | undefined,
): DataTransfer | undefined {
  const id = tree && treeId(ports.hash, tree);
  return members.find(node)?.member.data?.transfers.find((each) => each.id === id);
}

/** Empty if one of the task's versions is gone: any node then takes the task, and it fails. */
export function absentData(deps: AbsentDataDeps, spec: TaskSpec, node: NodeId): readonly DataUse[] {
  const absent = spec.data?.filter(({ tree }) => !tree || !holdsTree(deps, node, tree)) ?? [];
  return absent.length > 0 && spec.data?.some(deps.dataIndex.isGone) ? [] : absent;
}

export function lacksData(deps: AbsentDataDeps, spec: TaskSpec, node: NodeId): boolean {
  return spec.data !== undefined && absentData(deps, spec, node).length > 0;
}

/** A phrase that follows the node's name. Undefined if it has the task's data. */
export function describeAbsence(deps: AbsentDataDeps, spec: TaskSpec, node: NodeId) {
  const absent = absentData(deps, spec, node);
  const use = absent.find(({ tree }) => transferOf(deps, node, tree)) ?? absent[0];
  if (use === undefined) return undefined;
  const name = referenceText(use);
  const transfer = transferOf(deps, node, use.tree);
  if (transfer === undefined) return `does not have ${name} yet`;
  const { state, missingBytes, totalBytes, problem = "" } = transfer;
  if (state === "stalled") return `finds no reachable node with an intact copy of ${name}`;
  if (state !== "fetching") return `cannot fetch ${name}: ${problem.replace(/\.$/, "")}`;
  if (totalBytes === 0) return `is fetching ${name}`;
  return `is fetching ${name}: ${bytesText(totalBytes - missingBytes)} of ${bytesText(totalBytes)}`;
}

/** Set if one of the `nodes` that could run the task is fetching its data, or too few have it. */
export function whyNoData(
  deps: AbsentDataDeps,
  spec: TaskSpec,
  nodes: readonly NodeId[],
): Reason | undefined {
  const lacking = nodes.filter((node) => lacksData(deps, spec, node));
  const statesOf = (node: NodeId) =>
    absentData(deps, spec, node).flatMap(({ tree }) => transferOf(deps, node, tree)?.state ?? []);
  const isShort =
    nodes.length - lacking.length < nodesNeeded(spec) && nodes.length >= nodesNeeded(spec);
  const node =
    lacking.find((each) => statesOf(each).includes("fetching")) ??
    (isShort ? (lacking.find((each) => statesOf(each).length > 0) ?? lacking[0]) : undefined);
  if (node === undefined) return undefined;
  return {
    cause: "data",
    text: `${deps.members.nameOf(node)} ${describeAbsence(deps, spec, node)}`,
  };
}
