import { splitCommas } from "../../contract/schema/text-checks.ts";
import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import { adviseOnState, statesNamed } from "../../core/task/state-words.ts";
import type { TaskState } from "../../core/task/state.ts";
import { invalidFlag, refuseFlags } from "../../present/invalid-flag.ts";

export { invalidFlag, refuseFlags };

/** Like every reader in this file, throws COMMAND_INVALID with the flag's name. */

export function readWholeNumber(flag: string, text: string, min: number, max: number): number {
  const number = Number(text);
  if (/^-?\d+$/.test(text) && number >= min && number <= max) return number;
  const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
  throw invalidFlag(flag, text, `use a whole number ${range}`);
}

/** Undefined means the latest attempt. */
export function readAttempt(text: string | undefined): number | undefined {
  return text === undefined ? undefined : readWholeNumber("--attempt", text, 1, 1_000_000);
}

/** The value of a list flag, or its values if it is repeatable. */
type ListText = string | readonly string[];

/** Reads a list, so that `-t a,b` and `-t a -t b` mean the same. */
export function readList(given: ListText): readonly string[] {
  return [given].flat().flatMap(splitCommas);
}

/**
 * Like {@link readList}, but rejects an empty value, which usually comes from an unset variable:
 * `blanket rm all -t "$TYPE"` must not remove tasks of every type.
 */
export function readNames(flag: string, given: ListText): readonly string[] {
  const empty = [given].flat().find((text) => splitCommas(text).length === 0);
  if (empty === undefined) return readList(given);
  throw invalidFlag(flag, empty, "pass at least one value, or omit the flag to match everything");
}

/** Also accepts everyday words, such as `failed`. */
export function readStates(flag: string, given: ListText): readonly TaskState[] {
  const states = readNames(flag, given).flatMap((word) => {
    const named = statesNamed(word);
    if (named === undefined) throw invalidFlag(flag, word, adviseOnState(word));
    return named;
  });
  return [...new Set(states)];
}

/** Case-insensitive. */
export function readStatesAmong<State extends string>(
  states: readonly State[],
  flag: string,
  given: ListText,
): readonly State[] {
  return readNames(flag, given).map((word) => {
    const state = states.find((known) => known.toUpperCase() === word.toUpperCase());
    if (state !== undefined) return state;
    const close = didYouMean(word, states);
    const advice = close === undefined ? `use one of ${states.join(", ")}` : undefined;
    throw invalidFlag(flag, word, advice ?? `did you mean ${close ?? ""}?`);
  });
}

/** The error for a command line that cannot be used. */
export function usage(message: string): BlanketError {
  return new BlanketError("COMMAND_INVALID", message);
}
