import type { TaskView } from "../core/task/task-view.ts";

/** For a list of tasks. Empty if nothing was damaged. */
export function damagedDataMark({ damagedData }: TaskView): string {
  return damagedData ? `may have read damaged ${damagedData.join(", ")}` : "";
}

export function damagedDataText({ damagedData, group }: TaskView): string | undefined {
  if (damagedData === undefined) return undefined;
  const who = group ? "some members" : "this task";
  return `A node's copy of ${damagedData.join(", ")} was damaged, and ${who} may have read it. Run ${group ? "them" : "it"} again if the results matter.`;
}
