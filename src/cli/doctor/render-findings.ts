import { renderRows, type Screen } from "../present/table.ts";
import type { Finding } from "./finding.ts";

const colours = { ok: "green", note: "yellow", bad: "red" } as const;

/** One line for each thing that was looked at, and how many are wrong. */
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
  const sums = ["All is well.", "1 thing is wrong."];
  return `${renderRows(rows, { colour, columns: undefined })}${sums[bad] ?? `${bad} things are wrong.`}\n`;
}
