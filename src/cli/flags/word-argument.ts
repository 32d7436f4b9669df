import { custom } from "@oclif/core/args";

import { BlanketError } from "../../core/errors.ts";

/**
 * An argument as it is typed. None is ever read from stdin unasked, and an empty one is most likely
 * a variable that is not set: `blanket cancel "$ID"` must not mean all tasks, or any.
 */
export const wordArgument = custom({
  ignoreStdin: true,
  parse: async (input, _context, { name }) => {
    if (input !== "") return input;
    throw new BlanketError(
      "COMMAND_INVALID",
      `${name.toUpperCase()} is empty; write one, or see whether the variable that it is from is set.`,
    );
  },
});
