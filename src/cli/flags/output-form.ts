import type { Screen } from "../present/table.ts";
import type { GivenFlags, outputFlag } from "./flag-table.ts";
import { invalidFlag } from "./read-flag.ts";

const forms = ["wide", "plain", "json", "name"] as const;

/** Alternatives to the default table, which is fitted to the terminal. */
export type OutputForm = (typeof forms)[number];

/** @throws COMMAND_INVALID */
export function readOutputForm({ output }: GivenFlags<typeof outputFlag>): OutputForm | undefined {
  const form = forms.find((known) => known === output);
  if (output === undefined || form !== undefined) return form;
  throw invalidFlag("--output", output, `use one of ${forms.join(", ")}`);
}

/** Adjusts the screen for an output format. `isWide` adds columns. */
export function screenFor<S extends Screen>(
  screen: S,
  form: OutputForm | undefined,
): S & { readonly isWide: boolean } {
  const isWide = form === "wide";
  if (form === "plain") return { ...screen, columns: undefined, colour: false, isWide };
  return { ...screen, ...(isWide ? { columns: undefined } : {}), isWide };
}
