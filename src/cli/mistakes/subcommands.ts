import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";

export function unknownSubcommand(
  id: string,
  names: readonly string[],
  word: string | undefined,
): BlanketError {
  const close = didYouMean(word ?? "", names);
  const advice = close === undefined ? `use one of ${names.join(", ")}.` : `did you mean ${close}?`;
  const problem =
    word === undefined || word.startsWith("-")
      ? "needs a subcommand before any flags"
      : `has no subcommand ${JSON.stringify(word.slice(0, 80))}`;
  return new BlanketError("COMMAND_INVALID", `\`blanket ${id}\` ${problem}; ${advice}`);
}
