// Which nodes keep a version. @see docs/protocol.md#keepers-of-a-version

import type { NodeId } from "../ids.ts";
import { limits } from "../limits.ts";

export const keepersWanted = 2;

/** A member that was not removed. */
export interface KeeperCandidate {
  readonly id: NodeId;
  /** Undefined while it is alive. */
  readonly awayMs: number | undefined;
  readonly sleeps: boolean;
  /** It is leaving or temporary, or has just refused the files. */
  readonly declines: boolean;
  readonly freeBytes: number;
}

/**
 * The nodes that should keep the version, best first. A keeper that is away stays one for a while.
 * `preferred` are nodes that have some of the files.
 */
export function chooseKeepers(
  candidates: readonly KeeperCandidate[],
  keepers: readonly NodeId[],
  preferred: readonly NodeId[],
): readonly NodeId[] {
  const order = [...keepers, ...preferred];
  const placeOf = ({ id }: KeeperCandidate): number =>
    order.includes(id) ? order.indexOf(id) : order.length;
  const isPresent = ({ id, awayMs, sleeps }: KeeperCandidate): boolean =>
    awayMs === undefined || (keepers.includes(id) && (sleeps || awayMs < limits.keeperAwayMsMax));
  return candidates
    .filter((node) => !node.declines && isPresent(node))
    .toSorted(
      (a, b) =>
        Number(a.sleeps) - Number(b.sleeps) || placeOf(a) - placeOf(b) || b.freeBytes - a.freeBytes,
    )
    .slice(0, keepersWanted)
    .map(({ id }) => id);
}

/**
 * The keepers for the record, once each of the `chosen` that is alive has confirmed its copy. No
 * node is released before another has confirmed, and one that is away only if it was replaced.
 */
export function nextKeepers(
  candidates: readonly KeeperCandidate[],
  keepers: readonly NodeId[],
  chosen: readonly NodeId[],
): readonly NodeId[] {
  const listed = candidates.filter(({ id }) => keepers.includes(id) && !chosen.includes(id));
  const isConfirmed = candidates.some(
    ({ id, awayMs }) => chosen.includes(id) && awayMs === undefined,
  );
  const staying = listed.filter(
    ({ awayMs }) => !isConfirmed || (awayMs !== undefined && chosen.length < keepersWanted),
  );
  return [...chosen, ...staying.map(({ id }) => id)];
}
