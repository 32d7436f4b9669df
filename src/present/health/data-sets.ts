import { type DataProblem, dataProblems, type DataSetView } from "../../core/data/view.ts";
import type { Finding } from "../../core/health/finding.ts";
import { counted } from "../count.ts";
import { findingOn } from "./finding.ts";

export function dataSetFindings(sets: readonly DataSetView[] = []): readonly Finding[] {
  return sets.flatMap(findingsOf);
}

/** One finding for each cause, because an outage can affect thousands of versions. */
function findingsOf({ name, problems }: DataSetView): readonly Finding[] {
  return dataProblems.flatMap((cause) => {
    const [newest, ...older] = problems.filter((problem) => problem.cause === cause);
    if (newest === undefined) return [];
    const others = older.length === 0 ? "" : `, like ${counted(older.length, "older version")},`;
    const text = `the data set ${name}@${newest.version}${others} ${newest.text}`;
    const severity = cause === "lost" ? "bad" : "warning";
    return findingOn("cluster")(severity, "data", text, commandFor(name, cause));
  });
}

/** The list of nodes shows which of them are away, and their free space. */
function commandFor(name: string, cause: DataProblem["cause"]): string {
  return cause === "lost" ? `blanket data ls ${name}` : "blanket ls nodes";
}
