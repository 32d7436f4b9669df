import { constants } from "node:os";

interface Ending {
  readonly exitCode?: number | null | undefined;
  readonly signal?: string | null | undefined;
}

/** The code that a shell reports for a command: its own, or 128 plus the signal's number. */
export function shellCode({ exitCode, signal }: Ending): number | undefined {
  if (!signal) return exitCode ?? undefined;
  const named = Object.entries(constants.signals).find(([name]) => name === signal)?.[1];
  const number = named ?? /^SIG(\d+)$/.exec(signal)?.[1];
  return number === undefined ? undefined : 128 + Number(number);
}
