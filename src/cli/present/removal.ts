import type { EvacuationProgress, RemovalPreview } from "../../core/membership/removal.ts";
import { counted, countText } from "../../present/count.ts";
import { dataLossText } from "../../present/recovery.ts";
import { scheduleLossTexts } from "../../present/schedule.ts";

/** One phrase for each kind of loss that removing nodes would cause. */
export function removalLosses(preview: RemovalPreview): readonly string[] {
  const { stranded, blocked, blockedBy, filesLost, dataLost } = preview;
  return [
    stranded > 0 && `${counted(stranded, "unfinished task")} would be stranded (HELD permanently)`,

    blocked > 0 &&
      `${counted(blocked, "unfinished task")} would be HELD until the return of ${blockedBy.join(" or ")}`,
    filesLost > 0 && `the logs and results of ${counted(filesLost, "ended task")} would be lost`,
    dataLost !== undefined && `${dataLossText(dataLost)} would be lost`,
    preview.pinned > 0 && `${pinnedText(preview.pinned)} could not run anywhere else`,
    ...scheduleLossTexts(preview),
  ].filter((phrase) => phrase !== false);
}

export function pinnedText(count: number): string {
  const what = count === 1 ? "waiting task or schedule" : "waiting tasks or schedules";
  return `${countText(count)} ${what} with a node: tag`;
}

/** The note that follows a plain drain; undefined if the node holds nothing. */
export function holdingsNote(
  name: string,
  preview: RemovalPreview | "uncounted",
): string | undefined {
  const advice = `if it will not return, run \`blanket drain ${name} --evacuate\` before you stop it`;
  if (preview === "uncounted") return `${name} may still hold votes, logs and results; ${advice}`;
  const { votes, stranded, blocked, filesLost, dataLost } = preview;
  const needed = stranded + blocked;
  const quorum = needed > 0 ? ` (${countText(needed)} cannot be decided without it)` : "";
  const held = [
    votes > 0 && `votes on ${counted(votes, "unfinished task")}${quorum}`,
    filesLost > 0 && `has the only logs and results of ${counted(filesLost, "ended task")}`,
    dataLost !== undefined && `has the only copy of ${dataLossText(dataLost)}`,
  ].filter((phrase) => phrase !== false);
  if (held.length === 0) return undefined;
  return `${name} still ${held.join(" and ")}; ${advice}`;
}

export function progressText(name: string, progress: EvacuationProgress): string {
  const { isSafe, running, votes, files, data = 0, problem } = progress;
  if (isSafe) return `${name}: done`;
  const left = [
    running > 0 && `${counted(running, "task")} running`,
    votes > 0 && `${counted(votes, "vote")} to move`,
    files > 0 && `the files of ${counted(files, "task")} to copy`,
    data > 0 && `${counted(data, "data set version")} to copy`,
    problem !== undefined && `waiting: ${problem}`,
  ].filter((phrase) => phrase !== false);
  return `${name}: ${left.join(", ") || "syncing with the other nodes"}`;
}
