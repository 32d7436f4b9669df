// How commands and pages treat a node with the setting `sleeps`.
// @see docs/clusters.md#machines-that-sleep

import type { NodeView } from "../core/membership/node-view.ts";
import { staysOn } from "../core/membership/sleep.ts";
import { firstNames } from "./count.ts";

/** A machine that loses power or is suspended says no goodbye, so any absence counts. */
export function isAsleep({ sleeps, state }: Pick<NodeView, "sleeps" | "state">): boolean {
  return sleeps === true && state !== "alive";
}

/** The state of a machine that is asleep. */
export function sleepState({ wakeOnLan }: NodeView): "asleep" | "waking" {
  return wakeOnLan?.state === "waking" ? "waking" : "asleep";
}

/** Takes all members, and drops their setting if the cluster ignores it. */
export function withEffectiveSleep(nodes: readonly NodeView[]): readonly NodeView[] {
  return nodes.some(staysOn) ? nodes : nodes.map(({ sleeps: _ignored, ...node }) => node);
}

export function isSleepIgnored(nodes: readonly NodeView[]): boolean {
  return !nodes.some(staysOn) && nodes.some(({ sleeps }) => sleeps);
}

export const sleepIgnoredText =
  "no machine stays on, so the setting sleeps is ignored and all of them vote";

/** What the quorums need. Undefined if fewer than three machines stay on. */
export function quorumText(nodes: readonly NodeView[]): string | undefined {
  const count = nodes.filter(staysOn).length;
  if (count < 3) return undefined;
  // Each record has three voters, so any two machines may be a majority of some record.
  const need = count === 3 ? "two of them must be on" : "only one may go off at a time";
  return `${count} machines vote, so ${need}`;
}

const namesMax = 5;

export function namesOf(some: readonly { readonly name: string }[]): string {
  return firstNames(
    some.map(({ name }) => name),
    namesMax,
  );
}
