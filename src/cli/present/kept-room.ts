import type { KeptForOther, KeptRoomView, Why } from "../../core/placement/explanation.ts";
import { harmless } from "../../present/harmless.ts";
import {
  describeDeadline,
  describeLatestStart,
  describeWaysIn,
  distanceTo,
} from "../../present/kept-room.ts";
import { shortId } from "./short-id.ts";
import { renderRows, type Screen } from "./table.ts";

type TimedScreen = Screen & { readonly now: number };

/** Only the last blockers on each node are shown, because they decide when the task starts. */
const blockersShownMax = 10;

/** The lines of `why` about the room that is kept for the task, or from it. */
export function renderKeptRoom(
  { task, keptRoom, keptForOthers = [] }: Why,
  screen: TimedScreen,
): string {
  const own = keptRoom ? ownRoom(keptRoom, screen) : "";
  const hasWayIn = keptForOthers.some((room) => describeWaysIn(room) !== "");
  return own + keptForOthers.map(otherRoom).join("") + (hasWayIn ? howToChange(task) : "");
}

function howToChange({ id, group }: Why["task"]): string {
  return group
    ? `Cancel it, and pass that to \`blanket retry ${shortId(id)}\`.\n`
    : `Pass that to \`blanket edit ${shortId(id)}\`.\n`;
}

function ownRoom(room: KeptRoomView, screen: TimedScreen): string {
  const timeText = (at: string) => `${upToSecond(at)} (${distanceTo(at, screen.now)})`;
  const nodes = room.nodes.map(({ node, blockers }) => {
    const keeps = `${harmless(node)} keeps room for it.`;
    if (blockers.length === 0) return `${keeps}\n`;
    const rows = blockers
      .slice(-blockersShownMax)
      .map((blocker) => [
        `  ${shortId(blocker.id)}`,
        harmless(blocker.name ?? blocker.type),
        harmless(blocker.owner),
        describeDeadline(blocker, timeText),
      ]);
    const more = blockers.length - rows.length;
    const rest = more > 0 ? `  and ${more} more\n` : "";
    return `${keeps} In its way:\n${renderRows(rows, screen)}${rest}`;
  });
  return `${nodes.join("")}${describeLatestStart(room, timeText).join("\n")}\n`;
}

function upToSecond(at: string): string {
  return new Date(Math.ceil(Date.parse(at) / 1_000) * 1_000).toISOString().replace(".000", "");
}

function otherRoom(room: KeptForOther): string {
  const task = room.task === null ? "another task" : `task ${shortId(room.task)}`;
  const ways = describeWaysIn(room);
  return `${harmless(room.node)} keeps room for ${task}.\n${ways && `${ways}\n`}`;
}
