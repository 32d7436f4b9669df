import type { NodeId } from "../../core/ids.ts";
import type { MemberUpdate } from "../../core/membership/messages.ts";
import type { Membership } from "../../core/membership/state.ts";
import { seenByIds } from "../../core/membership/view.ts";
import type { Store } from "../../ports/store.ts";

/** The stored list of members: their addresses, and which of them were permanently removed. */
export interface AddressBook {
  /**
   * Stores these members, and any whose last write failed. Gossip would not trigger a retry,
   * because this node already has their updates in memory.
   * @throws STORE_UNAVAILABLE
   */
  keep(state: Membership, ids: readonly NodeId[]): Promise<void>;
}

export function createAddressBook(store: Store): AddressBook {
  const unsaved = new Set<NodeId>();
  return {
    async keep(state, ids) {
      const due = new Set([...unsaved, ...ids]);
      unsaved.clear();
      const known = seenByIds(state, due);
      const operations = known.map(({ member, status }) => {
        return { kind: "put", table: "member", key: member.id, value: { member, status } } as const;
      });
      try {
        await store.write(operations);
      } catch (error) {
        for (const id of due) unsaved.add(id);
        throw error;
      }
    },
  };
}

/** Skips damaged entries: gossip restores them. */
export async function readAddressBook(store: Store): Promise<readonly MemberUpdate[]> {
  const updates: MemberUpdate[] = [];
  for await (const { value } of store.scan("member")) {
    if (value !== undefined) updates.push(value);
  }
  return updates;
}
