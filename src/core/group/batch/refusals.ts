// Settings and commands that would process only one item of a batch, or none.

import { BlanketError } from "../../errors.ts";
import { limits } from "../../limits.ts";
import { itemsArray, readsItemsArray } from "../../spec/batch.ts";
import type { TaskSpec } from "../../spec/spec.ts";
import { type Environment, mergedEnvironment } from "../../task-type/environment.ts";
import { posixShellOf } from "../../task-type/executor.ts";
import { hiddenValues } from "../../task-type/hidden-values.ts";
import { addressPasswords } from "../../task-type/mask.ts";
import { hasShebang, scriptOf } from "../../task-type/shebang.ts";
import { placeholdersIn } from "../../task-type/step-controls.ts";
import type { TaskType } from "../../task-type/task-type.ts";
import type { Item, Items } from "../items.ts";
import type { PlanStep } from "../plan.ts";
import { assignedIn } from "../step-text.ts";
import { columnsOf, itemsOfMember } from "./layout.ts";

const allItems = `"\${${itemsArray}[@]}"`;
const readFile = "read the file $BLANKET_ITEMS_FILE, in which a NUL ends each item";

interface Settings {
  readonly pack?: unknown;
  readonly itemName?: string | undefined;
  readonly items?: { readonly kind: string } | undefined;
}

/** A message about the first setting that needs a member for each item. */
export function batchConflict(
  { pack, itemName, items }: Settings,
  { workflow, array }: Pick<TaskSpec, "workflow" | "array"> = {},
): string | undefined {
  if (pack !== undefined)
    return "batch cannot be combined with pack: batch starts one command for several items, and pack one for each; remove one of them.";
  if (itemName !== undefined)
    return `batch cannot be combined with as, which names one item; write ${allItems} in the command, or ${readFile}.`;
  if (items?.kind === "nodes")
    return "batch cannot be combined with one member on every node; remove one of them.";
  if ((workflow ?? array) !== undefined)
    return "a workflow run or a gang cannot take a batch of items; set batch in a step that has a command.";
  return undefined;
}

/** @throws FIELD_INVALID if there is a `problem` */
export function refuseBatch(problem: string | undefined): void {
  if (problem !== undefined) throw new BlanketError("FIELD_INVALID", problem, { field: "batch" });
}

function withoutComments(script: string): string {
  return script.replaceAll(/(?:^|[ \t])# .*|^#.*/gm, "");
}

/** A message about a script that reads its items as if it had one. */
export function singleItemUse(script: string): string | undefined {
  const text = withoutComments(script);
  if (/\bBLANKET_ITEM\b/.test(text.replaceAll(/\b(?:for|read(?: -\w+)*) BLANKET_ITEM\b.*/gs, "")))
    return `BLANKET_ITEM is not set in a batch, which has several items; write ${allItems} in bash, or ${readFile}.`;
  if (new RegExp(String.raw`\$\{?${itemsArray}\b(?!\[)`).test(text))
    return `$${itemsArray} is only the first item of a batch; write ${allItems}.`;
  return undefined;
}

/** Like `singleItemUse`, for a type. `texts` are the other keys in which it can name its item. */
export function batchMistake(
  type: TaskType,
  environment: Environment,
  texts: readonly string[] = [],
): string | undefined {
  const script = scriptOf(type.command.source, mergedEnvironment(type, environment));
  const hasArray = posixShellOf(type.executor) === "bash" && !hasShebang(script);
  if (readsItemsArray(script) && !hasArray)
    return `only a command for bash without a #! line has ${itemsArray}; ${readFile}.`;
  const others = [type.cleanup?.command.source ?? "", ...texts];
  return singleItemUse([script, ...others].join("\n"));
}

/** The variables that a type's command expands or declares. No column can be among them. */
export function variablesRead(
  type: TaskType,
  environment: Environment,
  texts: readonly string[] = [],
): readonly string[] {
  const script = scriptOf(type.command.source, mergedEnvironment(type, environment));
  const text = withoutComments([script, ...texts].join("\n"));
  const assigned = assignedIn(text);
  const names = [
    ...(text.match(/(?<=\$\{?)\w+/g) ?? []).filter((name) => !assigned.includes(name)),
    ...placeholdersIn(text),
    ...type.variables.map(({ name }) => name),
  ];
  return [...new Set(names)];
}

/** @throws FIELD_INVALID if the command of a batch expects a column as a variable */
export function assertReadsNoColumn(
  { variablesRead: read }: Pick<PlanStep, "variablesRead">,
  items: Items | undefined,
): void {
  if (read === undefined || items === undefined) return;
  const column = columnsOf(items).find((name) => read.includes(name));
  refuseBatch(column && `the column ${column} ${severalValues}`);
}

/**
 * A single item is a variable, which views and logs mask. Nothing masks a list in a file.
 * @throws FIELD_INVALID
 */
export function assertNothingHidden({ text, variables }: Item): void {
  const [name] =
    Object.entries({ ...variables, BLANKET_ITEM: text }).find(
      ([each, value]) =>
        addressPasswords(value).length + hiddenValues({ [each]: value }).length > 0,
    ) ?? [];
  if (name === undefined) return;
  const place = name === "BLANKET_ITEM" ? "an item" : `the column ${name}`;
  const message = `${place} has a password or a key, which readers could see in a batch's files and logs; pass it with --secret, or rename a column that holds none.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "array" });
}

/**
 * Refuses in advance what the launch of a batch would. `items` are single ones or batches.
 * @throws FIELD_INVALID
 */
export function assertBatchesHideNothing(items: Items | undefined): void {
  if (items === undefined) return;
  let checked = 0;
  for (let position = 0; position < items.count; position += 1) {
    for (const item of itemsOfMember(items.at(position))) {
      if (checked === limits.itemsCheckedMax) return;
      assertNothingHidden(item);
      checked += 1;
    }
  }
}

export const severalValues =
  "has several values in a batch, so it is no variable; read the file $BLANKET_ROWS_FILE, which has each row as a line of JSON.";
