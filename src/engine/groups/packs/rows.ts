import { countCodes, decodeCodes, successCodes } from "../../../core/spec/pack.ts";
import type { KnownPack } from "../../../core/task/item-states.ts";
import type { Replica } from "../../replica/replica.ts";
import type { Row } from "../../replica/rows/row.ts";
import { countingRows, missingMembers, roundOf, type StepOf } from "../member-rows.ts";

export type PackRow = KnownPack & { readonly row: Row };

/** The step's packs that have ended in a round before `round`, oldest first. */
export function knownPacks(replica: Replica, of: StepOf, round = Infinity): readonly PackRow[] {
  const packs: PackRow[] = [];
  for (const row of countingRows(replica, of)) {
    const { pack, group } = row.details?.member ?? {};
    // The packs of a group that was given up may never be closed.
    const hasEnded = row.finishedAt > 0 || row.record?.forced === true || group !== of.group.id;
    if (pack && hasEnded && roundOf(row) < round) packs.push({ ...pack, row });
  }
  return packs.toSorted((a, b) => roundOf(a.row) - roundOf(b.row));
}

/** The group knows how many packs have ended, so no node acts on fewer. @throws NODE_SYNCING */
export function allPacks(
  replica: Replica,
  of: StepOf,
  which: "ended" | "earlier",
): readonly PackRow[] {
  const { progress } = of.group.decided.spec;
  const packs = knownPacks(replica, of, which === "earlier" ? progress?.round : Infinity);
  if (packs.length >= (progress?.tallies[of.number]?.packs?.[which] ?? 0)) return packs;
  throw missingMembers(replica, of);
}

/** By position. */
export function newestPacks(packs: readonly PackRow[]): ReadonlyMap<number, PackRow> {
  return new Map(packs.map((pack) => [pack.position, pack]));
}

export function countSuccesses(packs: readonly PackRow[]): number {
  const counts = [...newestPacks(packs).values()].map(({ items }) =>
    countCodes(decodeCodes(items), ...successCodes),
  );
  return counts.reduce((sum, count) => sum + count, 0);
}
