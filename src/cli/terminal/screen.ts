import type { Screen } from "../present/table.ts";

export function readScreen(environment: Readonly<Record<string, string | undefined>>): Screen {
  if (!process.stdout.isTTY) return { columns: undefined, colour: false };
  const isWanted = !environment["NO_COLOR"] && environment["TERM"] !== "dumb";
  return { columns: process.stdout.columns || undefined, colour: isWanted, isTerminal: true };
}
