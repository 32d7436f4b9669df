// Which members of an array a retry keeps, if the array's items have changed.

import type { Items } from "../../../core/group/items.ts";
import { keptIndex, matchItems, mergedRanges } from "../../../core/group/moves.ts";
import type { PlanStep } from "../../../core/group/plan.ts";
import type { Redo } from "../../../core/group/rounds.ts";

const movedNamedMax = 3;

/** Undefined if the two arrays are equal. */
export function compareItems(before: Items, after: Items): Omit<Redo, "kept"> | undefined {
  const change = matchItems(before, after);
  if (change.ranges.length === 0 && !change.moves && after.count === before.count) return undefined;
  const old = columnsOf(before);
  const current = columnsOf(after);
  const columns = [...old, ...current].filter((one) => old.includes(one) !== current.includes(one));
  const hasRows = before.count > 0 && after.count > 0;
  return {
    ...change,
    total: after.count,
    ...(hasRows && columns.length > 0 && { notes: { columns } }),
  };
}

function columnsOf(items: Items): readonly string[] {
  return items.count === 0 ? [] : Object.keys(items.at(0).variables);
}

/** The part of an array's change that holds for the steps that follow it too. */
export function passedOn({
  isRenumbering: _own,
  notes: _notes,
  ...redo
}: Redo): Omit<Redo, "kept"> {
  return redo;
}

/**
 * Applies a change of its own items, or of those that it follows, to a step. `successes` are the
 * indexes of its successful members.
 */
export function redoFor(
  step: PlanStep | undefined,
  change: Omit<Redo, "kept">,
  successes: readonly number[],
): Redo {
  const usesIndex = !step?.ignoresIndex && change.moves?.some(([, , offset]) => offset !== 0);
  // Without an index, a member passes on neither its checkpoint nor the steps of its nested run.
  const staying = usesIndex && change.moves?.filter(([, , offset]) => offset === 0);
  const redo = {
    ...change,
    ranges: mergedRanges(change.ranges),
    ...(staying && { moves: staying }),
  };
  const kept = successes.flatMap((from) => {
    const to = keptIndex(redo, from);
    return to === undefined ? [] : { from, to };
  });
  const moved = kept.filter(({ from, to }) => from !== to).toSorted((a, b) => a.from - b.from);
  const notes = {
    ...change.notes,
    ...(usesIndex && { usesIndex }),
    ...(moved.length > 0 && {
      moved: { count: moved.length, first: moved.slice(0, movedNamedMax) },
    }),
  };
  return { ...redo, kept: kept.length, notes };
}
