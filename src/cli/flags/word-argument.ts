import { custom } from "@oclif/core/args";

import { BlanketError } from "../../core/errors.ts";

/**
 * A positional argument that never reads stdin implicitly and rejects an empty string, which
 * usually comes from an unset variable: `blanket cancel "$ID"` must not match any task.
 */
export const wordArgument = custom({
  ignoreStdin: true,
  parse: async (input, _context, { name }) => {
    if (input !== "") return input;
    throw new BlanketError(
      "COMMAND_INVALID",
      `${name.toUpperCase()} is empty; if it comes from a shell variable, check that the variable is set.`,
    );
  },
});
