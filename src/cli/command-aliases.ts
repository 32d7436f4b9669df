/** Command names of the original Blanket. */
export const aliases: Readonly<Record<string, string>> = { "task-validate": "validate" };
