import { renderRows, type Screen } from "../present/table.ts";
import type { Finding } from "./finding.ts";

const colours = { ok: "green", note: "yellow", bad: "red" } as const;

/** One line per check, then the number of problems. */
export function renderFindings(
  findings: readonly Finding[],
  { colour }: Pick<Screen, "colour">,
): string {
  const rows = findings.map(({ about, state, text }) => [
    { text: state, colour: colours[state] },
    about,
    text,
  ]);
  const bad = findings.filter(({ state }) => state === "bad").length;
  const sums = ["No problems found.", "1 problem found."];
  return `${renderRows(rows, { colour, columns: undefined })}${sums[bad] ?? `${bad} problems found.`}\n`;
}
