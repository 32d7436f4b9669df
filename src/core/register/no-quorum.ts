import { quorum } from "./value.ts";

/** The names of a record's absent voters. */
interface AbsentVoters {
  readonly removed: readonly string[];
  readonly unreachable: readonly string[];
}

/** Keeps a machine from costing the quorum again. */
export const sleepsAdvice =
  "If a machine is often off, run `blanket add --sleeps HOST` while it is on, or set `sleeps = true` in its config.";

/** A phrase that says why a record with `total` voters has no quorum. */
export function describeNoQuorum(total: number, { removed, unreachable }: AbsentVoters): string {
  const some = (names: readonly string[], verb: string): string => {
    const subject = total === 1 ? "its only voter" : `${names.length} of its ${total} voters`;
    return `${subject} ${verb} (${names.join(", ")})`;
  };
  if (total - removed.length < quorum(total))
    return some(removed, removed.length === 1 ? "was removed" : "were removed");
  if (removed.length === 0)
    return some(unreachable, total === 1 ? "is unreachable" : "are unreachable");
  const each = [
    ...removed.map((name) => `${name} was removed`),
    ...unreachable.map((name) => `${name} is unreachable`),
  ];
  return some(each, "are missing");
}
