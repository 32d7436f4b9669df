import { BlanketError } from "../core/errors.ts";

export function invalidFlag(flag: string, text: string, advice: string): BlanketError {
  const shown = JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}…` : text);
  const end = advice.endsWith("?") ? "" : ".";
  return new BlanketError("COMMAND_INVALID", `${flag} is ${shown}; ${advice}${end}`, { flag });
}

/** Rejects flags that would be ignored. `why` follows the flag's name. @throws COMMAND_INVALID */
export function refuseFlags(
  given: Readonly<Record<string, unknown>>,
  names: readonly string[],
  why: string,
): void {
  const name = names.find((one) => given[one] !== undefined && given[one] !== false);
  if (name !== undefined) throw new BlanketError("COMMAND_INVALID", `--${name} ${why}.`);
}
