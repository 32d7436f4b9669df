// Which hosts `blanket upgrade` visits if none is named. @see docs/install.md#upgrade

import { buildName, isSameBuild } from "../../core/membership/build.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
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
  const permanent = nodes.filter(({ temporary }) => !temporary);
  const planned = permanent.flatMap((node): Planned[] => {
    const { installation, name, state } = node;
    // An older node does not say how it was added, so its name is tried.
    if (!installation && node.build) return [];
    const isHere = installation ? installation.machine === here.key : name === here.name;
    const host = [installation?.destination, name].find((each) => safeDestination.test(each ?? ""));
    if (!isHere && host === undefined) return [];
    return [
      { node, host: isHere ? undefined : host, isOptional: !installation || state !== "alive" },
    ];
  });
  const visits = isRollback ? planned.filter(({ node }) => mayGoBack(node, permanent)) : planned;
  return {
    visits: visits.toSorted((a, b) => turnOf(a) - turnOf(b)),
    unmanaged: permanent.filter((node) => !planned.some((each) => each.node === node)),
  };
}

/** After an upgrade that stopped halfway, the hosts that it did not reach stay where they are. */
function mayGoBack(node: NodeView, all: readonly NodeView[]): boolean {
  const goals = all.map(({ installation }) => installation?.previous);
  const isAtGoal = all.some((each) => isSameBuild(each, node) && goals.includes(buildName(each)));
  return node.installation?.previous !== undefined && !isAtGoal;
}

/** Stopped nodes go first, because the others need them. A bad build should not start here. */
function turnOf({ node, host }: Planned): number {
  if (node.state !== "alive") return 0;
  return host === undefined ? 2 : 1;
}
