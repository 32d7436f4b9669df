import { BlanketError } from "../../core/errors.ts";
import type { Earlier } from "../../core/group/launch.ts";
import { movedIndex, renumbered } from "../../core/group/moves.ts";
import type { PlanStep } from "../../core/group/plan.ts";
import { stillCounts } from "../../core/group/rounds.ts";
import { shortIdDigits } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { stepCodes } from "../../core/spec/progress.ts";
import type { Replica } from "../replica/replica.ts";
import type { RowList } from "../replica/rows/row-list.ts";
import type { Row } from "../replica/rows/row.ts";
import { lagging } from "./availability.ts";

/** A step of a group. */
export interface StepOf {
  readonly group: TaskRecord;
  readonly number: number;
  readonly step: PlanStep;
}

/** The index that the member's item has now. It is -1 if another item has taken its place. */
export function indexOf({ step }: StepOf, row: Row): number {
  return renumbered(step.renumberings, row.details?.member ?? {}, movedIndex) ?? -1;
}

export function roundOf(row: Row): number {
  return row.details?.member?.round ?? 0;
}

/** The members of the runs that the group continues, and then its own. */
function listsOf({ rows }: Replica, { group }: StepOf): readonly RowList[] {
  return [...(group.decided.spec.progress?.earlier ?? []), group.id].map(rows.membersOf);
}

/** The step's members of all rounds, oldest first. */
function rowsOf(replica: Replica, of: StepOf): readonly Row[] {
  return listsOf(replica, of).flatMap((list) => list.filter((row) => belongsTo(of, row)));
}

/** Those of them that count, including the ones that a retry has replaced. */
export function countingRows(replica: Replica, of: StepOf): readonly Row[] {
  return rowsOf(replica, of).filter((row) => counts(of, row));
}

/** Visits the step's members that count, newest first, until `isWanted` accepts one. */
export function findNewest(
  replica: Replica,
  of: StepOf,
  isWanted: (row: Row) => boolean,
): Row | undefined {
  for (const list of listsOf(replica, of).toReversed()) {
    const found = list.findLast((row) => belongsTo(of, row) && counts(of, row) && isWanted(row));
    if (found !== undefined) return found;
  }
  return undefined;
}

function belongsTo({ step }: StepOf, row: Row): boolean {
  return (row.details?.member?.step ?? "") === step.name;
}

/** Members no longer count if their step runs anew with other inputs, or their gang tries again. */
function counts(of: StepOf, row: Row): boolean {
  const { progress } = of.group.decided.spec;
  if (progress?.gang) return row.details?.member?.gang?.number === progress.gang.number;
  return stillCounts(progress, of, row.details?.member ?? {});
}

/** The step's newest member for each index. */
export function currentRows(replica: Replica, of: StepOf): readonly Row[] {
  return newestRows(replica, of, () => true);
}

/**
 * Visits the members of an array that no retry of the group has replaced or will replace. It builds
 * no list, because there can be a million.
 */
export function forEachStanding(
  replica: Replica,
  of: StepOf,
  visit: (row: Row, index: number) => void,
): void {
  const { round = 0, steps = "" } = of.group.decided.spec.progress ?? {};
  const isExcused = steps[of.number] === stepCodes.excused;
  const isReplaced = (row: Row): boolean =>
    (row.bucket !== "SUCCESS" && !isExcused) || replica.rows.retriedBy(row.id) !== undefined;
  for (const list of listsOf(replica, of)) {
    for (const row of list) {
      if (!belongsTo(of, row) || !counts(of, row)) continue;
      if (roundOf(row) >= round || !isReplaced(row)) visit(row, indexOf(of, row));
    }
  }
}

function newestRows(replica: Replica, of: StepOf, isWanted: (row: Row) => boolean): readonly Row[] {
  if (of.step.items === undefined) {
    // A step that has just ended is near the end, so a long chain does not scan all its members.
    const newest = findNewest(replica, of, isWanted);
    return newest === undefined ? [] : [newest];
  }
  const rows = rowsOf(replica, of).filter((row) => counts(of, row) && isWanted(row));
  return [...new Map(rows.map((row) => [indexOf(of, row), row])).values()];
}

/**
 * The step's successful members. The group knows how many there are, so a node that lacks some
 * never acts on the rest. @throws NODE_SYNCING, FILES_GONE
 */
export function successfulRows(replica: Replica, of: StepOf): readonly Row[] {
  const { rows, missing } = successesOf(replica, of);
  if (missing <= 0) return rows;
  throw missingMembers(replica, of);
}

/** Why this node lacks members that the group has counted. Only FILES_GONE is permanent. */
export function missingMembers(replica: Replica, of: StepOf): BlanketError {
  // A node that does not know of the retry yet lets a user remove the run that it continues.
  const removed = of.group.decided.spec.progress?.earlier?.find((id) => replica.removed.has(id));
  if (removed !== undefined) {
    const message = `the work that it kept was removed with ${removed.slice(0, shortIdDigits)}; submit the group again.`;
    return new BlanketError("FILES_GONE", message);
  }
  if (replica.damaged.size === 0) return lagging(`all members of ${of.group.id}`);
  return new BlanketError(
    "NODE_SYNCING",
    `the record of a successful member of ${of.group.id} is missing, and this node has damaged records; wait for a copy from another node, or submit the group again.`,
  );
}

/** `missing` is the number of successes that the group has counted, and this node lacks. */
export function successesOf(
  replica: Replica,
  of: StepOf,
): { readonly rows: readonly Row[]; readonly missing: number } {
  const { progress } = of.group.decided.spec;
  const rows = newestRows(replica, of, (row) => row.bucket === "SUCCESS");
  const isDone = progress?.steps[of.number] === stepCodes.succeeded;
  const expected = progress?.tallies[of.number]?.succeeded ?? Number(isDone);
  return { rows, missing: expected - rows.length };
}

/** What a retry needs to know about the members that the step already had. @throws NODE_SYNCING */
export function earlierMembers(replica: Replica, of: StepOf): Earlier {
  const round = of.group.decided.spec.progress?.round ?? 0;
  if (round === 0) return new Map();
  const kept = of.step.items === undefined || of.step.pack ? [] : successfulRows(replica, of);
  return new Map([
    ...rowsOf(replica, of).map((row) => earlierEntry(of, row, false)),
    ...kept.map((row) => earlierEntry(of, row, true)),
  ]);
}

function earlierEntry(of: StepOf, row: Row, isKept: boolean) {
  return [indexOf(of, row), { id: row.id, round: roundOf(row), isKept }] as const;
}
