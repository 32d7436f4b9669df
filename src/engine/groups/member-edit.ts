import { BlanketError } from "../../core/errors.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { TaskEdit } from "../../core/task/edit.ts";
import type { InputsDeps } from "./inputs.ts";
import { sourceIn } from "./packs/source.ts";

/**
 * Tables and retries know a member by its group's item, so they would credit that item with the
 * result of other values. @throws FIELD_INVALID, NODE_SYNCING, NODE_AWAY
 */
export async function assertKeepsItem(
  deps: InputsDeps,
  { member, environment }: TaskSpec,
  edit: TaskEdit,
): Promise<void> {
  const changed = Object.entries(edit.environment ?? {}).flatMap(([name, value]) =>
    Object.hasOwn(environment, name) && environment[name] !== value ? name : [],
  );
  if (member?.item === undefined || changed.length === 0) return;
  const group = await deps.replica.fetch(member.group);
  if (group === undefined) return;
  const { items } = await sourceIn(deps, group, member);
  const columns = items.count === 0 ? {} : items.at(0).variables;
  const name = changed.find((each) => Object.hasOwn(columns, each));
  if (name === undefined) return;
  const message = `${name} belongs to this member's item, so its group would list the result under the old value; cancel the member, and submit the new value separately.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "environment", name });
}
