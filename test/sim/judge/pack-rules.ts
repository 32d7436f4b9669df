import { placeOf, type Stored } from "./group-book.ts";
import type { TaskBook } from "./task-facts.ts";

/** Compares a packed array that has just ended with the items that really ran (I39). */
export function itemsFault(tasks: TaskBook, group: Stored): string | undefined {
  const { value, spec } = group.record.decided;
  const tally = spec.progress?.tallies[0];
  if (!spec.array?.pack || value.phase !== "CLOSED" || tally === undefined) return undefined;
  const successes = new Set<number>();
  const rounds = new Map<number, number>();
  for (const pack of group.members) {
    const [{ id }, { round }] = [pack.record, placeOf(pack)];
    const runs = tasks.of(id).runs.flatMap(({ machine }) => machine.itemRuns);
    for (const { index, isSuccess } of runs.filter((run) => run.pack === id)) {
      if (successes.has(index)) return `its item ${index} ran again after a success (I39)`;
      if (rounds.get(index) === round) return `its item ${index} ran twice in one round (I39)`;
      rounds.set(index, round);
      if (isSuccess) successes.add(index);
    }
  }
  if (tally.succeeded !== successes.size)
    return `it counts ${tally.succeeded} items as succeeded, not ${successes.size} (I39)`;
  const failures = [...rounds].filter(
    ([index, round]) => round === value.n && !successes.has(index),
  );
  // A pack that was lost or stopped also counts the items that it did not reach.
  const isExact = group.members.every(({ ends }) => !ends.has("LOST") && !ends.has("STOPPED"));
  return isExact && tally.failed !== failures.length
    ? `it counts ${tally.failed} items as failed, not ${failures.length} (I39)`
    : undefined;
}
