// How a node's workers are grouped, and how a group is described for placement.

import type { SlotKind } from "../../core/placement/eligible.ts";
import { markedIfPaused, withoutSpace } from "../../core/placement/node-groups.ts";
import type { WorkerGroup } from "../../core/placement/why.ts";
import type { Ledger } from "../../core/resources/ledger.ts";
import { roomOf } from "../../core/resources/room.ts";
import type { ExternalTerms } from "../../core/store/journal.ts";
import type { EngineOptions } from "../base/ports.ts";

/** What keeps a node's workers from accepting tasks. */
export interface Obstacles {
  keeperProblem?: string | undefined;
  isShortOfSpace?: boolean;
}

export interface Purpose extends Pick<SlotKind, "isForGpus"> {
  readonly driver?: string;
}

interface Group extends SlotKind, Purpose {
  readonly isExternal: boolean;
  readonly members: ReadonlySet<unknown>;
  readonly free: ReadonlySet<unknown>;
}

/** External workers have groups of their own, because they cannot run every type. */
export function groupKey(
  {
    tags,
    external,
  }: { readonly tags: readonly string[]; readonly external: ExternalTerms | undefined },
  { driver, isForGpus }: Purpose,
): string {
  // The key of a driver's group is its name, which has no space.
  if (isForGpus) return "GPU slots";
  return driver ?? `slots ${[external !== undefined, ...tags.toSorted()].join("\n")}`;
}

/** `total` counts the workers that accept tasks. */
export function summaryOf(
  node: Obstacles & { readonly options: EngineOptions; readonly ledger: Ledger },
  group: Group,
  total: number,
): WorkerGroup {
  const { tags, isExternal, isForGpus, driver, members, free } = group;
  const room = roomOf(group, node.ledger.room());
  const slots = {
    node: node.options.name,
    tags,
    total,
    free: free.size,
    isExternal,
    isForGpus,
    room,
  };
  // Each submission asks for this, so the usual case makes no copy.
  let summary: WorkerGroup = slots;
  if (driver !== undefined) summary = { ...slots, driver, total: members.size };
  else if (node.keeperProblem !== undefined) summary = { ...slots, lacksKeeper: true };
  return node.isShortOfSpace ? withoutSpace(summary) : markedIfPaused(summary);
}
