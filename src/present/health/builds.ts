import { isTooOld } from "../../core/features.ts";
import type { Finding } from "../../core/health/finding.ts";
import { buildName, isSameBuild } from "../../core/membership/build.ts";
import type { NodeView, RefusedNode } from "../../core/membership/node-view.ts";
import { firstNames } from "../count.ts";
import { harmless } from "../harmless.ts";
import { upgradeRemedy } from "../older-nodes.ts";
import { findingOn } from "./finding.ts";

type Group = [NodeView, ...NodeView[]];

const namesMax = 5;

/**
 * Names the permanent nodes that differ from the most common build, or from the latest version if
 * there is a tie. It is only a warning, because nodes of two releases work together.
 */
export function buildFindings(nodes: readonly NodeView[]): readonly Finding[] {
  // A placeholder for an unknown node has no version.
  const permanent = nodes.filter(({ temporary, version }) => !temporary && version !== "");
  const [usual, ...others] = groupByBuild(permanent).toSorted(
    (a, b) => b.length - a.length || b[0].version.localeCompare(a[0].version, "en", numeric),
  );
  if (usual === undefined) return [];
  return others.map((group) => {
    const text = harmless(`${runs(group)}, but ${runs(usual)}; bring them to one build`);
    return findingOn("cluster")("warning", "node", text, "blanket upgrade");
  });
}

/** Names the running nodes that this release refuses, or would refuse after an upgrade. */
export function tooOldFindings(
  nodes: readonly NodeView[],
  refused: readonly RefusedNode[] = [],
): readonly Finding[] {
  const admitted = nodes.filter(({ state, isRefused }) => state === "alive" && !isRefused);
  const old = [...refused, ...admitted.filter(({ features }) => isTooOld(features))];
  return old.map(tooOldFinding);
}

export function tooOldFinding({ name, version }: RefusedNode): Finding {
  const text = `${name} runs ${version}, which is too old to work with this release; ${upgradeRemedy}`;
  return findingOn("node", name)("bad", "node", harmless(text));
}

const numeric = { numeric: true };

/** A checkout matches every archive of its commit, so each pair in a group must be compared. */
function groupByBuild(nodes: readonly NodeView[]): readonly Group[] {
  const groups: Group[] = [];
  for (const node of nodes) {
    const group = groups.find((members) => members.every((other) => isSameBuild(node, other)));
    if (group === undefined) groups.push([node]);
    else group.push(node);
  }
  return groups;
}

function runs(group: Group): string {
  const names = group.map(({ name }) => name);
  const named = group.find(({ build }) => build?.hash !== undefined) ?? group[0];
  return `${firstNames(names, namesMax)} ${names.length === 1 ? "runs" : "run"} ${buildName(named)}`;
}
