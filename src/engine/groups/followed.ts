import { isUnfinished } from "../../core/group/advance.ts";
import type { Fate } from "../../core/group/launch.ts";
import type { Progress } from "../../core/spec/progress.ts";
import type { Replica } from "../replica/replica.ts";
import type { Row } from "../replica/rows/row.ts";
import { findNewest, indexOf, roundOf, type StepOf, successfulRows } from "./member-rows.ts";

/** Finds the ends of an array's members for a step that follows it. It is valid for one round. */
export interface Followed {
  readonly of: StepOf;
  /** `progress` has counted all ends. @throws NODE_SYNCING */
  fateOf(progress: Progress, position: number, index: number): Fate;
  /** The successful member, once `fateOf` has said `launch`. */
  rowAt(index: number): Row | undefined;
}

export function createFollowed(replica: Replica, of: StepOf): Followed {
  const { number, group } = of;
  const round = group.decided.spec.progress?.round ?? 0;
  const ended = new Map<number, Row>();
  let isComplete = false;

  /** Notes the ends on the way, so that a follower that is far behind scans each member once. */
  function search(index: number): void {
    findNewest(replica, of, (row) => {
      const isFinal = row.bucket === "SUCCESS" || (row.finishedAt > 0 && roundOf(row) === round);
      if (isFinal && !ended.has(indexOf(of, row))) ended.set(indexOf(of, row), row);
      return indexOf(of, row) === index;
    });
  }

  function complete(progress: Progress): void {
    const decided = { ...group.decided, spec: { ...group.decided.spec, progress } };
    const rows = successfulRows(replica, { ...of, group: { ...group, decided } });
    for (const row of rows) ended.set(indexOf(of, row), row);
    isComplete = true;
  }

  return {
    of,
    fateOf(progress, position, index) {
      if (!isComplete && !isUnfinished(progress.steps[number])) complete(progress);
      if (!isComplete && !ended.has(index) && mayHaveEnded(progress, number, position))
        search(index);
      const row = ended.get(index);
      if (row?.bucket === "SUCCESS") return "launch";
      return row !== undefined || isComplete ? "skip" : "wait";
    },
    rowAt: (index) => ended.get(index),
  };
}

function mayHaveEnded({ tallies, active }: Progress, step: number, position: number): boolean {
  const { next = 0, later } = tallies[step] ?? {};
  const isActive = active.some((member) => member[2] === step && member[3] === position);
  return !isActive && (position < next || later !== undefined);
}
