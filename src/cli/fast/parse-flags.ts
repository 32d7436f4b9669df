import type { FlagTable, GivenFlags } from "../flags/flag-table.ts";
import { knownFlags, readWords } from "../flags/read-words.ts";

/** Returns undefined for an argument, an odd value or a mistake, which the command then handles. */
export function parseFlags<T extends FlagTable>(
  table: T,
  argv: readonly string[],
): GivenFlags<T> | undefined {
  const given: Record<string, string | boolean | string[]> = {};
  for (const word of readWords(knownFlags(table), argv)) {
    if (word.kind !== "flag") return undefined;
    const { name } = word.flag;
    const { value } = word;
    const kind = table[name]?.kind;
    const before = given[name];
    if (kind === "switch" && value === undefined) given[name] = true;
    else if (!value || value.startsWith("-")) return undefined;
    else if (kind === "texts") given[name] = [...(Array.isArray(before) ? before : []), value];
    else if (kind === "text" && before === undefined) given[name] = value;
    else return undefined;
  }
  return given as GivenFlags<T>;
}
