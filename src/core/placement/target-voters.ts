import type { NodeId } from "../ids.ts";

/** A live node that stays in the cluster and could vote on a record. */
export interface Candidate {
  readonly id: NodeId;
  readonly isClockClose: boolean;
  readonly isCordoned: boolean;
}

/**
 * The voters that replace a record's current ones when one of those departs: three if there are
 * three candidates, otherwise one, and never two. Empty if there is no candidate.
 *
 * Nodes with a wrong clock come last, because they could start a task early. Cordoned nodes come
 * before them, because they are likely to stop soon. The rest follow the order of `preferred`, and
 * then that of `candidates`.
 * @see docs/protocol.md#changing-voters
 */
export function targetVoters(
  candidates: readonly Candidate[],
  preferred: readonly NodeId[],
): readonly NodeId[] {
  const position = ({ id }: Candidate): number =>
    preferred.includes(id) ? preferred.indexOf(id) : preferred.length;
  const ordered = candidates.toSorted(
    (a, b) =>
      Number(b.isClockClose) - Number(a.isClockClose) ||
      Number(a.isCordoned) - Number(b.isCordoned) ||
      position(a) - position(b),
  );
  return ordered.slice(0, ordered.length >= 3 ? 3 : 1).map(({ id }) => id);
}

/** A relayed voter is slower, and is lost with its relay. Otherwise keeps the order. */
export function directFirst(
  nodes: readonly NodeId[],
  isRelayed: (node: NodeId) => boolean,
): readonly NodeId[] {
  const relayed = new Set(nodes.filter(isRelayed));
  return [...nodes.filter((node) => !relayed.has(node)), ...relayed];
}
