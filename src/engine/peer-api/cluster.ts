import { sameData } from "../../core/compare.ts";
import { hexOf, type NodeId } from "../../core/ids.ts";
import type { RpcResponse, RpcRequest } from "../../core/peer/rpc.ts";
import type { NetworkListener, BulkHandler } from "../../ports/network.ts";
import type { PeerGate } from "../access/peer-gate.ts";
import { createLifecycle, createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import type { Leases } from "../consensus/leases.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Runs } from "../execution/runs.ts";
import { readAddressBook } from "../membership/address-book.ts";
import type { Members } from "../membership/members.ts";
import type { MembershipLoop, Announce } from "../membership/membership-loop.ts";
import type { Failover } from "../recovery/failover.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";
import type { Broadcast } from "../replication/broadcast.ts";
import type { LocalMember } from "./local-member.ts";
import type { RequestHandler } from "./task-requests.ts";

interface ClusterDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
  readonly membership: MembershipLoop;
  readonly announce: Announce;
  readonly peerGate: PeerGate;
  readonly runs: Runs;
  readonly leases: Leases;
  readonly picker: Picker;
  readonly antiEntropy: AntiEntropy;
  readonly broadcast: Broadcast;
  readonly failover: Failover;
  readonly voteMover: Loop;
  readonly hoursSync: Loop;
  readonly localMember: LocalMember;
  readonly handleRequest: RequestHandler;
  readonly handleBulkRequest: BulkHandler;
}

/** Connects the engine to the network, and runs the loops that need other nodes. */
export interface Cluster {
  /** Call after the store is loaded. @throws PORT_TAKEN */
  start(): Promise<void>;
  /** Announces that this node leaves, and closes the network. */
  stop(): Promise<void>;
}

/** How often this node checks its task types and workers for changes to announce. */
const announceEveryMs = 5_000;

export function createCluster(deps: ClusterDeps): Cluster {
  const { ports, options, session, members, membership, runs, picker } = deps;
  const loops = createLifecycle();
  loops.add(createPeriodic(ports.clock, announceEveryMs, deps.announce));
  loops.add(deps.failover);
  loops.add(deps.voteMover);
  loops.add(deps.antiEntropy);
  loops.add(deps.hoursSync);
  let isLooping = false;

  /** A node that has never met another one runs no timers for the cluster. */
  function startLoops(): void {
    if (isLooping || members.all().length < 2) return;
    isLooping = true;
    loops.start();
  }

  let wasAlone = true;
  members.onChange(() => {
    startLoops();
    if (wasAlone && !members.isAlone()) runs.storeStarts();
    wasAlone = members.isAlone();
    picker.reconsiderHeld();
    picker.pick();
  });
  deps.peerGate.onChange(() => {
    membership.step({ kind: "vitals" });
    picker.reconsiderHeld();
    picker.pick();
  });
  deps.peerGate.onAdmitted((peer) => {
    deps.antiEntropy.scheduleSync(peer);
    deps.leases.onConnected(peer);
  });

  return {
    async start() {
      // Read before the network starts: a hello that arrives before membership runs is lost.
      const rumours = await readAddressBook(ports.store);
      ports.network.listen(createListener(deps), deps.handleBulkRequest);
      await ports.network.start();
      membership.start({
        boot: session.boot,
        nonce: hexOf(ports.random.bytes(16)),
        seed: Math.floor(ports.random.float() * 2 ** 32),
        facts: deps.localMember.facts(),
        rumours,
      });
      startLoops();
      for (const seed of options.seeds) ports.network.keepConnected(undefined, [seed]);
    },
    async stop() {
      const stopped = loops.stop();
      deps.broadcast.stop();
      membership.step({ kind: "leave" });
      membership.stop();
      await Promise.all([ports.network.stop(), stopped]);
    },
  };
}

/** Sent if a response cannot be sent. If the connection is still up, its size was the cause. */
const tooLarge: RpcResponse = {
  kind: "refused",
  code: "PEER_UNREACHABLE",
  message:
    "the other node's response is too large to forward; send the request to that node directly.",
  details: {},
};

/** A lone node runs no timer that would notice a new address, such as that of a VPN. */
function announceNewAddresses({ ports, options, members, announce }: ClusterDeps): void {
  if (!members.isAlone()) return;
  const announced = members.find(options.nodeId)?.member.addresses;
  if (!sameData(announced, ports.network.addresses())) announce();
}

function createListener(deps: ClusterDeps): NetworkListener {
  const { ports, members, membership, broadcast, antiEntropy } = deps;
  /** How many connections each peer has had. */
  const connections = new Map<NodeId, number>();

  async function respond(from: NodeId, call: number, request: RpcRequest): Promise<void> {
    const connection = connections.get(from);
    const response = await deps.handleRequest(from, request);
    // The peer may have restarted since, and reused the call number.
    if (connections.get(from) !== connection) return;
    const isSent = ports.network.send(from, { kind: "answer", call, answer: response });
    if (!isSent) ports.network.send(from, { kind: "answer", call, answer: tooLarge });
  }

  return {
    connected(peer) {
      connections.set(peer, (connections.get(peer) ?? 0) + 1);
      broadcast.forget(peer);
      announceNewAddresses(deps);
      membership.step({ kind: "connected", peer });
      antiEntropy.scheduleSync(peer);
      deps.leases.onConnected(peer);
    },
    disconnected(peer, isRefused) {
      members.rpc.onDisconnect(peer);
      broadcast.onDisconnected(peer);
      membership.step({ kind: "disconnected", peer, isRefused });
    },
    message(from, message) {
      switch (message.kind) {
        case "member":
          membership.step({ ...message, kind: "message", from });
          broadcast.onVitals(from, message.vitals);
          return antiEntropy.onDigest(from, message.vitals);
        case "news":
          return broadcast.receive(from, message);
        case "answer":
          return members.rpc.onResponse(from, message.call, message.answer);
        case "question":
          // A removed node asks for records and votes until it has read the hello that tells it.
          if (members.isRetired(from)) return;
          respond(from, message.call, message.question).catch((error: unknown) =>
            ports.log.error("could not send a response", { from, reason: errorMessage(error) }),
          );
      }
    },
  };
}
