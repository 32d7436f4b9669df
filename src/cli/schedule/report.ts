import type { SavedSchedule } from "../../client/schedules.ts";
import { asJson } from "../actions/submit.ts";
import type { FlagTable, GivenFlags, jsonFlag } from "../flags/flag-table.ts";
import { describeAlerts } from "../present/notifications.ts";
import { print, say } from "../terminal/terminal.ts";
import { describeOutdated, nextTicks, timingText } from "./describe.ts";

export const quietFlag = {
  quiet: { kind: "switch", char: "q", summary: "Print only names." },
} as const satisfies FlagTable;

export type OutputFlags = GivenFlags<typeof quietFlag & typeof jsonFlag>;

/** Prints the schedule in words, with its next times. */
export async function reportSaved(saved: SavedSchedule, flags: OutputFlags): Promise<void> {
  const { name, result, state, reason, warnings } = saved;
  for (const warning of warnings) say(`blanket: warning: ${warning}`);
  const outdated = describeOutdated(saved);
  if (outdated !== undefined) say(outdated);
  if (flags.json === true) return print(asJson(saved));
  if (flags.quiet === true) return print(`${name}\n`);
  const lines = [
    `${name} ${result === "unchanged" ? "is" : "was"} ${result}: ${timingText(saved)}`,
    ...nextTicks(saved, Date.now()).map((tick) => `  ${tick}`),
    ...(saved.alerts ? [`It alerts ${describeAlerts(saved)}.`] : []),
    ...(state === "PAUSED" ? [`It is paused; to start it: blanket schedule resume ${name}`] : []),
    ...(state !== "PAUSED" && reason !== null ? [`No run will start: ${reason}.`] : []),
  ];
  return print(`${lines.join("\n")}\n`);
}
