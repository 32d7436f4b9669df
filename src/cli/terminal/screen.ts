import type { Screen } from "../present/table.ts";

/**
 * Checks file descriptor 1 first, because accessing `process.stdout` creates a stream that the fast
 * path does not need.
 */
export function readScreen(environment: Readonly<Record<string, string | undefined>>): Screen {
  if (!process.getBuiltinModule("node:tty").isatty(1)) return { columns: undefined, colour: false };
  const isWanted = !environment["NO_COLOR"] && environment["TERM"] !== "dumb";
  return { columns: process.stdout.columns || undefined, colour: isWanted, isTerminal: true };
}
