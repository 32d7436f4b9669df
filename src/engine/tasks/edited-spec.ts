import { missingFeatures } from "../../core/features.ts";
import { assertScriptIsFilled } from "../../core/group/command/edited-script.ts";
import { assertPoolKnown, cannotLeavePool, ownRule, withPool } from "../../core/pool/membership.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { editSpec, type TaskEdit } from "../../core/task/edit.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import { baseOf } from "./check-edit.ts";

interface EditedSpecDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly named: NamedIndex;
  readonly members: Members;
}

/** The spec of a waiting task after an edit. Its type's checks come later. */
export function editedSpec(deps: EditedSpecDeps, before: TaskSpec, edit: TaskEdit): TaskSpec {
  const base = baseOf(before, edit);
  assertScriptIsFilled(before, edit);
  const edited = editSpec(base, edit);
  const spec = edit.pool === undefined ? edited : withEditedPool(deps, base, edited);
  assertClusterSupports(deps, { requires: missingFeatures(spec, before.requires) });
  return spec;
}

/** @throws FIELD_INVALID, POOL_UNKNOWN */
function withEditedPool(
  { ports, named }: EditedSpecDeps,
  before: TaskSpec,
  edited: TaskSpec,
): TaskSpec {
  const own = ownRule(before);
  if (own !== undefined && edited.pool === undefined) throw cannotLeavePool(before.type, own.pool);
  const spec = withPool(edited, own, ports.types.all);
  assertPoolKnown(spec, (name) => named.get("pool", name));
  return spec;
}
