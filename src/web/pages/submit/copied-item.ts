// The item of a matrix or a table is made of the member's variables. In a copy they are separate
// fields, so a change to one would leave `runs/{}` pointing at the original's results.

import { itemFormsIn } from "../../../core/group/command/item-placeholder.ts";
import { scriptVariable } from "../../../core/task-type/command-variables.ts";

type Variables = Readonly<Record<string, string>>;

export interface CopiedItem {
  readonly text: string;
  /** The variables whose values it has. */
  readonly columns: Variables;
}

export function copiedItemOf({ BLANKET_ITEM: text, ...others }: Variables): CopiedItem | undefined {
  if (text === undefined) return undefined;
  const columns = Object.entries(others).filter(
    ([name, value]) =>
      !name.startsWith("BLANKET_") && (text === value || text.includes(`${name}=${value}`)),
  );
  return { text, columns: Object.fromEntries(columns) };
}

/** Set if the command uses the item, and that still has a value that the user has changed. */
export function staleItemProblem(
  item: CopiedItem | undefined,
  variables: Variables,
): string | undefined {
  if (item === undefined) return undefined;
  const { text, columns } = item;
  const command = variables[scriptVariable] ?? "";
  const usesItem =
    command.includes("BLANKET_ITEM") || itemFormsIn(command).some((form) => form !== "{#}");
  if (!usesItem || variables["BLANKET_ITEM"] !== text) return undefined;
  const changed = Object.keys(columns).find((name) => variables[name] !== columns[name]);
  return (
    changed && `The command uses this item, which has the old value of ${changed}. Change it too.`
  );
}
