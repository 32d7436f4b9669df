import type { StepRetryView } from "../core/group/view.ts";
import { counted } from "./count.ts";
import { harmless } from "./harmless.ts";

/** What a retry has found in the items of its steps, in sentences. */
export function itemLines(steps: readonly StepRetryView[]): readonly string[] {
  const lines = steps.flatMap(({ name: step, members }) => {
    // The only step of an array has no name.
    const name = step || "The array";
    const { moved, usesIndex, columns } = members ?? {};
    if (columns)
      return `${name} repeats every row, because a script may read the columns that were added or removed: ${columns.join(", ")}.`;
    if (usesIndex)
      return `${name} may read BLANKET_INDEX, so it repeats the members that have moved.`;
    if (moved === undefined) return [];
    const places = moved.first.map(({ from, to }) => `${from} is now ${to}`);
    const more = moved.count > places.length ? ", …" : "";
    return `${name} keeps ${counted(moved.count, "moved member")} (${places.join(", ")}${more}).`;
  });
  const advice = steps.some(({ name }) => name === "")
    ? "If a program that was not uploaded reads BLANKET_INDEX, repeat them with --copy."
    : "If a step saves a path below inputs/, or a program that was not uploaded reads BLANKET_INDEX, repeat it with --from STEP.";
  return [...lines.map(harmless), ...(steps.some(({ members }) => members?.moved) ? [advice] : [])];
}
