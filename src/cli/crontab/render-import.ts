import { renderTable } from "../present/table.ts";
import { readScreen } from "../terminal/screen.ts";
import type { Imported, ImportedEntry } from "./import-entries.ts";

/** `results` has the imports by their file's name. */
export function renderImport(results: ReadonlyMap<string, Imported>, isDryRun: boolean): string {
  const all = [...results].flatMap(([file, { entries }]) =>
    entries.map((entry) => ({ file, entry })),
  );
  if (all.length === 0) return isDryRun ? "no entries\n" : "nothing was imported\n";
  // A dry run has no RESULT, so it also uses this column to tell new jobs from unchanged ones.
  const showsChanges = all.some(({ entry }) => (isDryRun ? entry.changes : entry.changes?.length));
  const rows = all.map(({ file, entry }) => {
    const { name = "", result = "", line, schedule, zone, user, command } = entry;
    const place = results.size > 1 ? `${file}:${line}` : String(line);
    const when = zone === null ? schedule : `${schedule} (${zone})`;
    const first = isDryRun ? [place, when, user ?? "-"] : [name, result, schedule];
    return [...first, ...(showsChanges ? [describeChanges(entry)] : []), command];
  });
  const headings = isDryRun ? ["LINE", "WHEN", "USER"] : ["NAME", "RESULT", "WHEN"];
  const last = showsChanges ? ["CHANGES", "COMMAND"] : ["COMMAND"];
  return renderTable([...headings, ...last], rows, readScreen(process.env));
}

function describeChanges({ changes }: ImportedEntry): string {
  if (changes === undefined) return "new job";
  const texts = changes.map(({ part, from, to }) => {
    if (from === undefined) return part;
    // The new time has its own column.
    return part === "time" ? `time (was ${from})` : `${part} (${from} to ${to})`;
  });
  return texts.join(", ") || "-";
}
