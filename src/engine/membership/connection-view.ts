import type { NodeView } from "../../core/membership/node-view.ts";
import type { SeenMember } from "../../core/membership/view.ts";
import type { Network } from "../../ports/network.ts";
import type { Members } from "./members.ts";

export function connectionView(
  network: Network,
  members: Members,
  { member, isConnected }: SeenMember,
): Pick<NodeView, "connection" | "relay"> {
  if (!isConnected) return {};
  const relay = network.relayOf(member.id);
  if (relay === undefined) return { connection: "direct" };
  return { connection: "relayed", relay: members.nameOf(relay) };
}
