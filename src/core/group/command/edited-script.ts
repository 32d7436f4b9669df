import { BlanketError } from "../../errors.ts";
import { isGang } from "../../spec/kinds.ts";
import type { TaskSpec } from "../../spec/spec.ts";
import { scriptVariable } from "../../task-type/command-variables.ts";
import type { TaskEdit } from "../../task/edit.ts";
import { unfilledPlaceholder } from "./braces.ts";

/**
 * An edit sets the script itself, so a placeholder in it would stay text.
 * @throws FIELD_INVALID
 */
export function assertScriptIsFilled(spec: TaskSpec, { environment }: TaskEdit): void {
  const script = environment?.[scriptVariable];
  if (!script || script === spec.environment[scriptVariable] || !hasItem(spec)) return;
  const items = spec.array?.items;
  const axes = items?.kind === "matrix" ? items.axes.map(({ name }) => name) : [];
  const variables = Object.keys(spec.environment);
  const unfilled = unfilledPlaceholder(script, [...axes, ...variables]);
  if (unfilled === undefined) return;
  const details = { field: "environment", name: scriptVariable };
  throw new BlanketError("FIELD_INVALID", `the command ${unfilled}.`, details);
}

function hasItem(spec: TaskSpec): boolean {
  const { array, member, environment } = spec;
  if (array !== undefined) return !isGang(spec);
  if (member?.gang !== undefined) return false;
  return (member?.item ?? environment["BLANKET_ITEM"]) !== undefined;
}
