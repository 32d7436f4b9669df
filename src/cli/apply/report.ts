import type { AppliedType, RemovedType } from "../../core/named/applied-type.ts";
import { harmless } from "../../present/harmless.ts";

/** One line for the type and one for each of its schedules. A dry run adds the diff. */
export function changeLines(change: AppliedType | RemovedType, isDryRun = false): string {
  const line = (kind: string, { name, result }: { name: string; result: string }) =>
    `${kind} ${name} ${isDryRun && result !== "unchanged" ? "would be " : ""}${result}`;
  const diff = isDryRun && change.result !== "removed" ? diffOf(change) : [];
  return [
    line("type", change),
    ...diff.map((each) => `  ${each}`),
    ...change.schedules.flatMap(({ diff: own = [], ...schedule }) => [
      line("schedule", schedule.adopted ? { ...schedule, result: "adopted" } : schedule),
      ...(isDryRun ? own : []).map((each) => `  ${each}`),
    ]),
  ]
    .map(harmless)
    .join("\n");
}

function diffOf({ result, diff }: AppliedType): readonly string[] {
  return result === "changed" && diff.length === 0 ? ["~ only comments or formatting"] : diff;
}
