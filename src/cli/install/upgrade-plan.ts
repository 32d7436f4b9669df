// Which hosts `blanket upgrade` visits if none is named. @see docs/install.md#upgrade

import { buildName, isSameBuild } from "../../core/membership/build.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { isAsleep, withEffectiveSleep } from "../../present/sleep.ts";
import type { Host } from "./hosts.ts";

export interface Planned extends Host {
  readonly node: NodeView;
}

export interface UpgradePlan {
  readonly visits: readonly Planned[];
  /** Permanent nodes that `add` has not installed. */
  readonly unmanaged: readonly NodeView[];
}

/** It comes from another machine, so it must not be an option or mean anything to a shell. */
const safeDestination = /^(?:ssh:\/\/)?(?:\w[\w.@-]*@)?[\w[:][\w.:[\]-]*$/;

/** `here` has this machine's key and short host name. */
export function planUpgrade(
  nodes: readonly NodeView[],
  here: { readonly key: string; readonly name: string },
  isRollback: boolean,
): UpgradePlan {
  const permanent = withEffectiveSleep(nodes).filter(({ temporary }) => !temporary);
  const planned = permanent.flatMap((node): Planned[] => {
    const { installation, name } = node;
    // The stored description of a stopped node may lack both fields. Its name is tried then.
    if (!installation && node.build) return [];
    const isHere = installation ? installation.machine === here.key : name === here.name;
    const host = [installation?.destination, name].find((each) => safeDestination.test(each ?? ""));
    if (!isHere && host === undefined) return [];
    return [visitOf(node, isHere ? undefined : host)];
  });
  const visits = isRollback ? planned.filter(({ node }) => mayGoBack(node, permanent)) : planned;
  return {
    visits: visits.toSorted((a, b) => turnOf(a) - turnOf(b)),
    unmanaged: permanent.filter((node) => !planned.some((each) => each.node === node)),
  };
}

function visitOf(node: NodeView, host: string | undefined): Planned {
  // A machine that sleeps may go off before its turn.
  const isOptional = !node.installation || node.state !== "alive" || node.sleeps === true;
  return { node, host, isOptional, isAsleep: host !== undefined && isAsleep(node) };
}

/** After an upgrade that stopped halfway, the hosts that it did not reach stay where they are. */
function mayGoBack(node: NodeView, all: readonly NodeView[]): boolean {
  const goals = all.map(({ installation }) => installation?.previous);
  const isAtGoal = all.some((each) => isSameBuild(each, node) && goals.includes(buildName(each)));
  return node.installation?.previous !== undefined && !isAtGoal;
}

/**
 * Stopped nodes go first, because the others need them. A bad build does the least harm on a
 * machine that sleeps, and should not start here.
 */
function turnOf({ node, host }: Planned): number {
  if (node.state !== "alive") return 0;
  if (host === undefined) return 3;
  return node.sleeps ? 1 : 2;
}
