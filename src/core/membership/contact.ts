import type { NodeId } from "../ids.ts";
import { withEntry } from "./layered-map.ts";
import type { Contact, Membership } from "./state.ts";

export function withContact(state: Membership, peer: NodeId, fields: Partial<Contact>): Membership {
  const contact = state.contacts.get(peer) ?? { isConnected: false, missed: 0 };
  return { ...state, contacts: withEntry(state.contacts, peer, { ...contact, ...fields }) };
}

/** Whether a control stream to the peer is open. */
export function isConnected({ contacts }: Membership, peer: NodeId): boolean {
  return contacts.get(peer)?.isConnected === true;
}

export function connectedPeers(state: Membership): readonly NodeId[] {
  return [...state.contacts.keys()].filter((peer) => isConnected(state, peer));
}

/** Whether the peer has the same member list as this node, or has never been heard. */
export function agreesOnMembers({ contacts, digest }: Membership, peer: NodeId): boolean {
  const contact = contacts.get(peer);
  return contact?.lastHeardAt === undefined || contact.digest === digest;
}
