import type { NodeId } from "../../core/ids.ts";
import { type TaskSpec, withOptionsApplied } from "../../core/task/spec.ts";
import type { Submission } from "../../core/task/submission.ts";
import { pickUserFields } from "../../core/task/user-fields.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { callNode } from "../membership/call-node.ts";
import type { Members } from "../membership/members.ts";
import { specOf } from "./submission-spec.ts";

interface CheckedSpecDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

/**
 * Builds a submission's spec and validates it against its task type. If the type is not installed
 * here, a node that has it does the work.
 * @throws NODE_AWAY, and the errors of `specOf`
 */
export async function checkedSpec(
  deps: CheckedSpecDeps,
  submission: Submission,
  submittedBy: string,
): Promise<TaskSpec> {
  const validator = validatorFor(deps, submission.type);
  if (validator === undefined) return specOf(deps, submission, submittedBy);
  const request = { kind: "check", submission, submittedBy } as const;
  const { spec } = await callNode(deps, validator, request, "spec");
  // An older node drops the fields that it does not know, so restore them.
  return withOptionsApplied({ ...spec, ...pickUserFields(submission) });
}

/** A live node that has the task type, if this node does not. */
function validatorFor({ ports, members }: CheckedSpecDeps, type: string): NodeId | undefined {
  if (members.isAlone() || ports.types.lookup(type) !== undefined) return undefined;
  return members.others().find((id) => members.find(id)?.member.types[type] !== undefined);
}
