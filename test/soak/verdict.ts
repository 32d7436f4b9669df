import { isFinal } from "../../src/core/task/state.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import type { Starts } from "./start-log.ts";

export type Verdict =
  | { readonly kind: "open" | "succeeded" }
  | { readonly kind: "failed"; readonly problem: string };

export interface Expected {
  /** The number of members or steps, if the task is a group. */
  readonly total: number | undefined;
  /** The lines that its commands write to the start log. */
  readonly lines: readonly string[];
}

/** Work that has not ended at every node after this time counts as lost. */
export const openMsMax = 900_000;

/** Judges a group or a schedule's run. `views` has an entry for each node. */
export function judgeRun(
  views: readonly (TaskView | undefined)[],
  { total, lines }: Expected,
  starts: Starts,
): Verdict {
  const ended = views.filter((view) => view !== undefined).filter(({ state }) => isFinal(state));
  if (ended.length < views.length) return { kind: "open" };
  for (const { state, reason, group } of ended) {
    if (state !== "SUCCESS") return { kind: "failed", problem: `ended as ${state}: ${reason}` };
    if (group?.total !== total || group?.succeeded !== total) {
      const problem = `counts ${group?.succeeded} of ${group?.total} members, but has ${total}`;
      return { kind: "failed", problem };
    }
  }
  const missing = lines.find((line) => !starts.has(line));
  if (missing === undefined) return { kind: "succeeded" };
  return { kind: "failed", problem: `succeeded, but the start log lacks "${missing}"` };
}

export function describeLost(views: readonly (TaskView | undefined)[]): string {
  return `is lost; the nodes report ${views.map((view) => view?.state ?? "nothing").join(", ")}`;
}
