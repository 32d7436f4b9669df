import { chooseHosts } from "../../core/gang/hosts.ts";
import type { NodeId } from "../../core/ids.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Members } from "./members.ts";

interface HostsDeps {
  readonly ports: Pick<EnginePorts, "network">;
  readonly options: Pick<EngineOptions, "nodeId">;
  readonly members: Members;
}

/** For each of the nodes, the address at which the others can most likely reach it. */
export function hostsOf(
  { ports, options, members }: HostsDeps,
  nodes: readonly NodeId[],
): readonly string[] {
  return chooseHosts(
    nodes.map((node) => ({
      announced: members.find(node)?.member.addresses ?? [],
      connected: ports.network.remoteHost(node),
      connectedFrom: ports.network.localHost(node),
      isSelf: node === options.nodeId,
    })),
  );
}
