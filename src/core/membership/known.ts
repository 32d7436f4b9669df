import { withEntry } from "./layered-map.ts";
import { isAlive, type MemberAssertion } from "./precedence.ts";
import { scatteredText } from "./shuffled.ts";
import type { Known, Membership } from "./state.ts";

/** Sets a member's entry. All changes go through here, to keep the count and the index right. */
export function withKnown(state: Membership, known: Known): Membership {
  const { id } = known.member;
  const before = state.known.get(id);
  let { suspected } = state;
  if (isSuspected(known) !== isSuspected(before)) {
    suspected = isSuspected(known) ? [...suspected, id] : suspected.filter((other) => other !== id);
  }
  return {
    ...state,
    known: withEntry(state.known, id, known),
    aliveCount: state.aliveCount + Number(isAlive(known)) - Number(isAlive(before)),
    suspected,
    digest: (state.digest ^ digestOf(before) ^ digestOf(known)) >>> 0,
  };
}

function isSuspected(known: MemberAssertion | undefined): boolean {
  return known?.status === "suspect" || known?.status === "unheard";
}

/** A hash of the fields that order assertions. Nodes compare it, so it is wire format. */
function digestOf(known: MemberAssertion | undefined): number {
  if (known === undefined) return 0;
  const { id, boot, incarnation } = known.member;
  return scatteredText(`${id} ${boot} ${incarnation} ${known.status}`, 0);
}
