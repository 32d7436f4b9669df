import { boolean, string } from "@oclif/core/flags";
import type { BooleanFlag, OptionFlag } from "@oclif/core/interfaces";

import { flagSentence, type FlagRow, type FlagTable } from "./flag-table.ts";

type OclifFlag<Kind extends FlagRow["kind"]> = Kind extends "switch"
  ? BooleanFlag<boolean>
  : Kind extends "text"
    ? OptionFlag<string | undefined>
    : OptionFlag<string[] | undefined>;

export function oclifFlags<const T extends FlagTable>(
  table: T,
): { [Name in keyof T]: OclifFlag<T[Name]["kind"]> } {
  return Object.fromEntries(Object.entries(table).map(([name, row]) => [name, oclifFlag(row)])) as {
    [Name in keyof T]: OclifFlag<T[Name]["kind"]>;
  };
}

/** oclif refuses a value that looks like a flag, even in `--grep=-f`. No argument has a NUL. */
export function markValue(value: string): string {
  return value.startsWith("-") ? `\0${value}` : value;
}

export async function unmarkValue(value: string): Promise<string> {
  return value.replace("\0", "");
}

function oclifFlag(row: FlagRow) {
  const { kind, char, value } = row;
  const shown = {
    summary: flagSentence(row),
    // oclif parses a digit too, but its types allow only letters.
    ...(char === undefined ? {} : { char: char as Exclude<typeof char, "0"> }),
    ...(value === undefined ? {} : { helpValue: value }),
  };
  switch (kind) {
    case "switch":
      return boolean(shown);
    case "text":
      return string({ ...shown, parse: unmarkValue });
    case "texts":
      return string({ ...shown, parse: unmarkValue, multiple: true, multipleNonGreedy: true });
  }
}
