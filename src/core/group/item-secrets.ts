import { BlanketError } from "../errors.ts";
import type { Environment } from "../task-type/environment.ts";
import { revealsSecret } from "../task-type/hidden-values.ts";
import type { Items } from "./items.ts";

/**
 * Items are stored and listed as plain text, and a view cannot mask a secret that is sealed.
 * @throws FIELD_INVALID
 */
export function assertItemsRevealNoSecret(items: Items | undefined, secrets: Environment): void {
  const tests = Object.entries(secrets).map(([name, value]) => ({
    name,
    reveals: revealsSecret(value),
  }));
  if (items === undefined || tests.length === 0) return;
  for (let position = 0; position < items.count; position += 1) {
    const { text, variables } = items.at(position);
    const texts = [text, ...Object.values(variables)];
    const name = tests.find(({ reveals }) => texts.some(reveals))?.name;
    if (name === undefined) continue;
    const message = `item ${position + 1} has the value of the secret ${name}, which every listing would show; remove it from the items, and read $${name} in the command.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "array" });
  }
}
