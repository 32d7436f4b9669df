import {
  countCodes,
  decodeCodes,
  failureCodes,
  itemCodes,
  type PackEnd,
} from "../../../src/core/spec/pack.ts";
import type { ItemRun } from "../host/sim-packs.ts";
import { mustKnow, placeOf, specOf, type Stored } from "./group-book.ts";
import { isGivenUp } from "./start-rules.ts";
import type { TaskBook } from "./task-facts.ts";

/** An item that started in a pack of the array. */
interface SeenItem extends ItemRun {
  readonly round: number;
  /** Its attempt gave the pack its end, so the group must know how it ended. */
  readonly isReported: boolean;
  /** The group must know of its pack. */
  readonly isKnown: boolean;
}

/** Compares a packed array that has just ended with the items that really ran (I39). */
export function itemsFault(tasks: TaskBook, group: Stored): string | undefined {
  const { value, spec } = group.record.decided;
  const { progress } = spec;
  const tally = progress?.tallies[0];
  if (!spec.array?.pack || value.phase !== "CLOSED" || tally === undefined) return undefined;
  // A retry with other variables starts afresh.
  const packs = group.members.filter((pack) => placeOf(pack).round >= (progress.since?.[0] ?? 0));
  const items = packs.flatMap((pack) => itemsOf(tasks, group, pack));
  const known = items.filter(({ isKnown }) => isKnown);
  const repeated = repeatFault(known);
  if (repeated !== undefined) return `${repeated} (I39)`;

  // A group that was given up has not counted all of its packs.
  if (progress.active.length > 0) return undefined;
  const min = countIndexes(known.filter(({ isSuccess, isReported }) => isSuccess && isReported));
  const max = countIndexes(items.filter(({ isSuccess }) => isSuccess));
  if (tally.succeeded < min || tally.succeeded > max)
    return `it counts ${tally.succeeded} items as succeeded, not ${min} (I39)`;

  // A pack that was lost or stopped also counts the items that it did not reach.
  const latest = packs.filter((pack) => placeOf(pack).round === value.n);
  if (!latest.every((pack) => mustKnow(group, pack) && hasRunToItsEnd(pack))) return undefined;
  const failed = countIndexes(
    items.filter(
      ({ round, isReported, isSuccess }) => round === value.n && isReported && !isSuccess,
    ),
  );
  if (progress.round !== value.n) return undefined;
  if (tally.failed !== failed)
    return `it counts ${tally.failed} items as failed, not ${failed} (I39)`;
  // The runner of a pack that was killed or lost leaves items out, whatever the limit is.
  const isUndisturbed = packs.every((pack) => mustKnow(group, pack) && hasEndedItself(pack, items));
  return isUndisturbed ? turnsFault(group, items) : undefined;
}

function hasEndedItself(pack: Stored, items: readonly SeenItem[]): boolean {
  const own = items.filter((item) => item.pack === pack.record.id);
  return (
    own.every((item) => item.isReported && item.hasEnded) &&
    (own.length > 0 || failuresOf(pack) === 0)
  );
}

/** Only new failures keep an item from its first run, and they still stop a serial array (I43). */
function turnsFault(group: Stored, items: readonly SeenItem[]): string | undefined {
  const { value, spec } = group.record.decided;
  const { total = 0, maxFailures, maxParallel } = spec.array ?? {};
  const isHalted = value.outcome?.kind !== "error" || spec.progress?.problems !== undefined;
  if (maxFailures === undefined || isHalted) return undefined;
  const failures = items.filter(({ isSuccess }) => !isSuccess);
  const added =
    countIndexes(failures) - countIndexes(failures.filter(({ round }) => round < value.n));
  if (maxParallel === 1 && added > maxFailures) return `it went on to ${added} new failures (I43)`;
  const untried = total - countIndexes(items);
  return untried > 0 && added < maxFailures
    ? `${untried} of its items never ran, after only ${added} new failures (I43)`
    : undefined;
}

function itemsOf(tasks: TaskBook, group: Stored, pack: Stored): readonly SeenItem[] {
  const { id, decided } = pack.record;
  const { round } = placeOf(pack);
  const hasReport = reportOf(pack) !== undefined;
  const ofPack = { round, isKnown: mustKnow(group, pack) };
  const machines = new Set(tasks.of(id).runs.map(({ machine }) => machine));
  return [...machines]
    .flatMap(({ itemRuns }) => itemRuns.filter((run) => run.pack === id))
    .map((run) => ({
      ...run,
      ...ofPack,
      isReported: hasReport && run.attempt === decided.value.n,
    }));
}

/** A further attempt of one pack repeats its items. The rules of starts say whether it may. */
function repeatFault(items: readonly SeenItem[]): string | undefined {
  for (const [index, runs] of Map.groupBy(items, (item) => item.index)) {
    for (const run of runs) {
      const others = runs.filter(({ pack }) => pack !== run.pack);
      if (others.some(({ round }) => round === run.round))
        return `its item ${index} ran twice in one round`;
      if (run.isSuccess && run.isReported && others.some(({ round }) => round > run.round))
        return `its item ${index} ran again after a success`;
    }
  }
  return undefined;
}

/** The codes that the group has counted. Undefined if the pack has none, or was given up. */
function reportOf({ record, ends }: Stored): PackEnd | undefined {
  return [...ends].some(isGivenUp) ? undefined : record.decided.value.outcome?.pack;
}

function hasRunToItsEnd(pack: Stored): boolean {
  return reportOf(pack) !== undefined && !pack.ends.has("STOPPED");
}

function countIndexes(items: readonly SeenItem[]): number {
  return new Set(items.map(({ index }) => index)).size;
}

/** How many failures the member may have added to its array. A pack adds one for each item. */
export function failuresOf(member: Stored): number {
  const ends = [...member.ends];
  const hasFailed = ends.some((end) => end !== "SUCCESS" && end !== "STOPPED");
  const pack = specOf(member).member?.pack;
  if (pack === undefined) return Number(hasFailed);
  const reported = reportOf(member);
  if (reported !== undefined) return countCodes(decodeCodes(reported.items), ...failureCodes);
  return hasFailed ? countCodes(decodeCodes(pack.items), itemCodes.due) : 0;
}
