import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import { taskStates, type TaskState } from "../../core/task/state.ts";

/** Readers of values of flags. All throw COMMAND_INVALID with the flag's name. */

export function readWholeNumber(flag: string, text: string, min: number, max: number): number {
  const number = Number(text);
  if (/^-?\d+$/.test(text) && number >= min && number <= max) return number;
  const range = max === Number.MAX_SAFE_INTEGER ? `from ${min} on` : `from ${min} to ${max}`;
  throw invalidFlag(flag, text, `write a whole number ${range}`);
}

/** Undefined for the newest one. */
export function readAttempt(text: string | undefined): number | undefined {
  return text === undefined ? undefined : readWholeNumber("--attempt", text, 1, 1_000_000);
}

/** Texts with commas between them. */
export function readList(text: string): readonly string[] {
  return text
    .split(",")
    .map((part) => part.trim())
    .filter((part) => part !== "");
}

/**
 * The same where none is a mistake, most likely a variable that is not set: `blanket rm all -t
 * "$TYPE"` must not remove tasks of all types.
 */
export function readNames(flag: string, text: string): readonly string[] {
  const names = readList(text);
  if (names.length > 0) return names;
  throw invalidFlag(flag, text, "name at least one, or leave it out for all");
}

export function readStates(flag: string, text: string): readonly TaskState[] {
  return readStatesAmong(taskStates, flag, text);
}

/** In capitals or not. */
export function readStatesAmong<State extends string>(
  states: readonly State[],
  flag: string,
  text: string,
): readonly State[] {
  return readNames(flag, text).map((word) => {
    const state = states.find((known) => known.toUpperCase() === word.toUpperCase());
    if (state !== undefined) return state;
    const close = didYouMean(word, states);
    const advice = close === undefined ? `states are ${states.join(", ")}` : undefined;
    throw invalidFlag(flag, word, advice ?? `did you mean ${close ?? ""}?`);
  });
}

export function invalidFlag(flag: string, text: string, advice: string): BlanketError {
  const shown = JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}…` : text);
  const end = advice.endsWith("?") ? "" : ".";
  return new BlanketError("COMMAND_INVALID", `${flag} is ${shown}; ${advice}${end}`, { flag });
}

/** Refuses flags that would be ignored; `why` goes on behind the name. @throws COMMAND_INVALID */
export function refuseFlags(
  given: Readonly<Record<string, unknown>>,
  names: readonly string[],
  why: string,
): void {
  const name = names.find((one) => given[one] !== undefined && given[one] !== false);
  if (name !== undefined) throw new BlanketError("COMMAND_INVALID", `--${name} ${why}.`);
}
