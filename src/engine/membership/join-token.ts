import { compareData } from "../../core/compare.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Members } from "./members.ts";

interface JoinTokenDeps {
  readonly ports: Pick<EnginePorts, "network">;
  readonly options: Pick<EngineOptions, "joinToken">;
  readonly members: Members;
}

/** A token that leads to this node, and to the live members that are here to stay. */
export function joinTokenOf({ ports: { network }, options, members }: JoinTokenDeps): string {
  const others = members
    .others()
    .flatMap((id) => members.find(id)?.member ?? [])
    .filter(({ syncing, leaving, temporary }) => !syncing && !leaving && temporary === undefined)
    .toSorted((a, b) => compareData(a.name, b.name))
    .map(({ id, addresses }) => ({ announced: addresses, connected: network.remoteHost(id) }));
  return options.joinToken(network.addresses(), others);
}
