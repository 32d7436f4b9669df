import { chooseHosts } from "../../core/gang/hosts.ts";
import type { NodeId } from "../../core/ids.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Members } from "./members.ts";

/** For each of the nodes, the address at which the others can most likely reach it. */
export function hostsOf(
  { ports, members }: { readonly ports: EnginePorts; readonly members: Members },
  nodes: readonly NodeId[],
): readonly string[] {
  return chooseHosts(
    nodes.map((node) => ({
      announced: members.find(node)?.member.addresses ?? [],
      connected: ports.network.remoteHost(node),
    })),
  );
}
