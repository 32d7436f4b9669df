import { wordArgument } from "../flags/word-argument.ts";

export const taskArgument = wordArgument({
  required: true,
  description: "Task id, or a unique prefix, name or key. `last` is your newest task.",
});
