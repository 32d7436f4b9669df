import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import {
  historyName,
  parseHistory,
  thinHistory,
  type UsagePoint,
} from "../../core/resources/history.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { AttemptUsageView, UsageHistoryView } from "../../core/task/usage-view.ts";
import type { ResultFiles } from "../files/remote-files.ts";
import { createResultFiles, type ResultFilesDeps } from "../files/result-files.ts";
import { decodeText } from "../logs/lines.ts";

/** Reads each attempt's history from a node that has its logs. */
export async function gatherHistory(
  deps: ResultFilesDeps,
  { id, started, imported, decided: { value } }: TaskRecord,
): Promise<UsageHistoryView> {
  const files = createResultFiles(deps);
  const starts = Object.entries(started);
  const pointsMax = limits.historyPointsServedMax / starts.length;

  async function seriesOf(attempt: number): Promise<Pick<AttemptUsageView, "points" | "missing">> {
    try {
      const points = await readPoints(files, id, attempt);
      const isRunning = value.phase === "CLAIMED" && value.n === attempt;
      const missing = points.length > 0 || isRunning ? null : notRecorded;
      return { points: thinHistory(points, pointsMax).map(viewOf), missing };
    } catch (error) {
      if (!(error instanceof BlanketError)) throw error;
      return { points: [], missing: { code: error.code, message: error.message } };
    }
  }

  const attempts = await mapConcurrent(starts, limits.historyReadsMax, async ([n, { node }]) => ({
    attempt: Number(n),
    node: imported?.names[node] ?? deps.members.nameOf(node),
    ...(await seriesOf(Number(n))),
  }));
  return { attempts };
}

const notRecorded = {
  code: "FILE_UNKNOWN",
  message:
    "there is no history: the attempt ended too soon, its node or driver records none, or its logs were deleted.",
} as const;

function viewOf(point: UsagePoint) {
  return { ...point, at: rfc3339(point.at) };
}

/** It is read as an ordinary result file, so a copy on a node of any version can serve it. */
async function readPoints(
  files: ResultFiles,
  id: TaskId,
  attempt: number,
): Promise<readonly UsagePoint[]> {
  const file = await files.open(id, historyName, attempt);
  if (file?.kind !== "file") return [];
  let text = "";
  for await (const chunk of file.read()) {
    text += decodeText(chunk);
    if (text.length >= limits.historyBytesMax) break;
  }
  return parseHistory(text.slice(0, limits.historyBytesMax));
}
