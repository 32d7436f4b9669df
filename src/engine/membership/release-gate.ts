import { BlanketError } from "../../core/errors.ts";
import { isTooOld } from "../../core/features.ts";
import type { NodeId } from "../../core/ids.ts";
import type { Member } from "../../core/membership/member.ts";
import type { Network, NetworkListener } from "../../ports/network.ts";
import type { EnginePorts } from "../base/ports.ts";

type Ports = Pick<EnginePorts, "network" | "log">;

/**
 * Makes a peer unreachable if its hello shows a release that is too old. Only the hello counts,
 * because a stored description may be from before the peer's upgrade.
 * @see docs/protocol.md#nodes-that-are-too-old
 */
export interface ReleaseGate {
  /** The network for the rest of the engine. */
  readonly network: Network;
  /** The peers that are running and refused. Some may not be members. */
  refused(): readonly Member[];
}

/** The description in the hello of each refused peer that is connected. */
type Refused = Map<NodeId, Member>;

export function createReleaseGate(ports: Ports): ReleaseGate {
  const { network } = ports;
  const refused: Refused = new Map();
  return {
    network: {
      ...network,
      send: (to, message) => !refused.has(to) && network.send(to, message),
      broadcast(members, frame) {
        const admitted = members.filter((id) => !refused.has(id));
        network.broadcast(admitted, frame);
      },
      request: (to, ...rest) => (refused.has(to) ? refuse(to) : network.request(to, ...rest)),
      listen: (listener, bulk) =>
        network.listen(gatedListener(ports, refused, listener), (from, ...rest) =>
          refused.has(from) ? refuse(from) : bulk(from, ...rest),
        ),
    },
    refused: () => [...refused.values()],
  };
}

/** The connection stays open, so that the peer does not redial without end. */
function gatedListener({ log }: Ports, refused: Refused, engine: NetworkListener): NetworkListener {
  const logged = new Set<NodeId>();

  function shutOut(peer: NodeId, member: Member): void {
    refused.set(peer, member);
    engine.disconnected(peer, false);
    if (logged.has(peer)) return;
    logged.add(peer);
    const { name: node, version } = member;
    log.warn("refused a node whose release is too old; run `blanket doctor`", { node, version });
  }

  return {
    connected: (peer) => engine.connected(peer),
    disconnected(peer, isRefused) {
      if (!refused.delete(peer)) engine.disconnected(peer, isRefused);
    },
    message(from, frame) {
      if (refused.has(from)) return;
      const hello = frame.kind === "member" && frame.message.kind === "hello" && frame.message;
      if (hello && isTooOld(hello.member.features)) shutOut(from, hello.member);
      else engine.message(from, frame);
    },
  };
}

function refuse(peer: NodeId): Promise<never> {
  const message = `node ${peer} runs a release that is too old; see \`blanket doctor\`.`;
  return Promise.reject(new BlanketError("PEER_UNREACHABLE", message, { peer }));
}
