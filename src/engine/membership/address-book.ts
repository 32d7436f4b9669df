import type { NodeId } from "../../core/ids.ts";
import type { MemberUpdate } from "../../core/membership/messages.ts";
import type { Membership } from "../../core/membership/state.ts";
import { seenMembers } from "../../core/membership/view.ts";
import type { Store } from "../../ports/store.ts";

/** What is known of the members, on disk: where to look for them, and who never comes back. */
export interface AddressBook {
  /**
   * Stores what is known of these, and of those that failed to be stored before: nobody tells a
   * node again what it has in memory. @throws STORE_UNAVAILABLE
   */
  keep(state: Membership, ids: readonly NodeId[]): Promise<void>;
}

export function createAddressBook(store: Store): AddressBook {
  const owed = new Set<NodeId>();
  return {
    async keep(state, ids) {
      const due = new Set([...owed, ...ids]);
      owed.clear();
      const known = seenMembers(state).filter(({ member }) => due.has(member.id));
      const operations = known.map(({ member, status }) => {
        return { kind: "put", table: "member", key: member.id, value: { member, status } } as const;
      });
      try {
        await store.write(operations);
      } catch (error) {
        for (const id of due) owed.add(id);
        throw error;
      }
    },
  };
}

/** All that is in it; what is damaged others tell again. */
export async function readAddressBook(store: Store): Promise<readonly MemberUpdate[]> {
  const rumours: MemberUpdate[] = [];
  for await (const { value } of store.scan("member")) {
    if (value !== undefined) rumours.push(value);
  }
  return rumours;
}
