import type { Stream } from "@libp2p/interface";
import { onTestFinished } from "vitest";

import { createHandshakeSecrets } from "../../src/adapters/network-libp2p/handshake-secrets.ts";
import {
  createLibp2pNode,
  type Libp2pNode,
  type NodeListener,
} from "../../src/adapters/network-libp2p/libp2p-node.ts";
import { hexOf } from "../../src/core/ids.ts";
import { testSecret, type TestIdentity } from "./libp2p-peers.ts";

/** A libp2p node that does only what a test makes it do. */
interface BareNode {
  readonly node: Libp2pNode;
  /** Control streams that others have opened to it, in order. */
  readonly streams: readonly Stream[];
}

export async function bareNode(
  { privateKey }: TestIdentity,
  listener: Partial<NodeListener> = {},
): Promise<BareNode> {
  const streams: Stream[] = [];
  const node = await createLibp2pNode(
    {
      privateKey,
      secrets: createHandshakeSecrets(hexOf(testSecret)),
      listen: ["/ip4/127.0.0.1/tcp/0"],
      mdns: false,
      clusterId: "test",
      controlProtocol: "/blanket/ctl/1",
    },
    {
      isLinked: () => false,
      isDirectMember: () => false,
      connection: () => undefined,
      control: (_connection, stream) => void streams.push(stream),
      bulk: () => undefined,
      refused: () => undefined,
      dialled: () => undefined,
      found: () => undefined,
      gossip: { message: () => false, dropped: () => undefined },
      ...listener,
    },
  );
  await node.start();
  onTestFinished(() => node.stop());
  return { node, streams };
}
