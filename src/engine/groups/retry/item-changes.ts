// Which members of an array a retry keeps, if the array's items have changed.

import { batched, columnsOf, rebatched } from "../../../core/group/batch/layout.ts";
import type { Items } from "../../../core/group/items.ts";
import { keptIndex, matchItems, mergedRanges } from "../../../core/group/moves.ts";
import type { Redo } from "../../../core/group/rounds.ts";
import type { InputsDeps } from "../inputs.ts";
import type { StepOf } from "../member-rows.ts";
import { mayReadIndex } from "./reads-index.ts";

const movedNamedMax = 3;

interface Comparison {
  /** What each member had. */
  readonly before: Items;
  /** The new items, before any `batch` is applied. */
  readonly singles: Items;
  /** The step's `batch`. */
  readonly sizes: { readonly was: number | undefined; readonly now: number | undefined };
  /** The indexes of the successful members. */
  readonly successes: readonly number[];
}

/** What becomes of each member. Successful batches stay, and the other items get new ones. */
export function compareMembers({
  before,
  singles,
  sizes,
  successes,
}: Comparison): Omit<Redo, "kept"> {
  const size = sizes.now;
  if (size === undefined) return compareItems(before, singles);
  const compare = (kept: readonly number[]) => {
    const layout = rebatched({ before, kept: new Set(kept), singles, size });
    return { ...compareItems(before, batched(singles, size, layout)), layout };
  };
  // If nothing has changed, a batch that failed stays too, and can resume from its checkpoint.
  const asBefore = compare(Array.from({ length: before.count }, (_, at) => before.indexAt(at)));
  return sizes.was === size && keepsAll(asBefore, before) ? asBefore : compare(successes);
}

/** Whether every member still has the same input and index, and there is no new one. */
export function keepsAll({ ranges, moves, total }: Omit<Redo, "kept">, before: Items): boolean {
  return ranges.length === 0 && !moves && total === before.count;
}

function compareItems(before: Items, after: Items): Omit<Redo, "kept"> {
  const change = matchItems(before, after);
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

/** The part of an array's change that holds for the steps that follow it too. */
export function passedOn({
  isRenumbering: _own,
  notes: _notes,
  layout: _layout,
  ...redo
}: Redo): Omit<Redo, "kept"> {
  return redo;
}

export function withLost(
  change: Omit<Redo, "kept"> | undefined,
  lost: readonly number[] | undefined,
  total: number,
): Omit<Redo, "kept"> | undefined {
  if (!lost?.length) return change;
  const ranges = [...(change?.ranges ?? []), ...lost.map((index) => [index, index] as const)];
  return { total, ...change, ranges, isLost: true };
}

/**
 * Applies a change of its own items, or of those that it follows, to a step. `successes` are the
 * indexes of its successful members.
 */
export async function redoFor(
  deps: InputsDeps,
  of: StepOf,
  change: Omit<Redo, "kept">,
  successes: readonly number[],
): Promise<Redo> {
  const hasMoves = change.moves?.some(([, , offset]) => offset !== 0);
  const usesIndex = hasMoves && (await mayReadIndex(deps, of));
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
