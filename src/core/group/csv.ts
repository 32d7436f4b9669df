// The tables of members that other programs read, as RFC 4180 describes them.

/** A line with its CRLF. A reader that guesses the separator may also split at `;` or a tab. */
export function csvLine(cells: readonly string[]): string {
  const written = cells.map((cell) =>
    /[",;\t\r\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell,
  );
  return `${written.join(",")}\r\n`;
}

/**
 * Adds columns to a header. A name that is taken gets `prefix`, because readers keep only one of
 * two equal columns, and `--each` refuses them.
 */
export function withColumns(
  header: readonly string[],
  names: readonly string[],
  prefix: string,
): readonly string[] {
  const taken = new Set([...header, ...names]);
  const added = names.map((name) => {
    if (!header.includes(name) && !name.startsWith("BLANKET_")) return name;
    let free = prefix + name;
    while (taken.has(free)) free = prefix + free;
    taken.add(free);
    return free;
  });
  return [...header, ...added];
}

/** A column may be named `constructor`, so only own properties count. */
export function cellsIn(
  values: Readonly<Record<string, string>>,
  names: readonly string[],
): readonly string[] {
  return names.map((name) => (Object.hasOwn(values, name) ? values[name] : "") ?? "");
}

/** Spreadsheets in East Asian locales also take the full-width forms. */
const formulaStart = /^\s*[=+\-@＝＋－＠]/;
/** A sign alone, such as the strand of a gene, is no formula either. */
const signedNumber = /^\s*[+-](?:(?:\d[\d.,]*|\.\d+)(?:e[+-]?\d+)?%?)?\s*$/i;

/** Puts an apostrophe before text that a spreadsheet would evaluate. */
export function defused(cell: string): string {
  return formulaStart.test(cell) && !signedNumber.test(cell) ? `'${cell}` : cell;
}
