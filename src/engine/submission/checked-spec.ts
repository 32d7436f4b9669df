import type { NodeId } from "../../core/ids.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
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
 * The spec of a submission, held against its type here, or on a node that has the type.
 * @throws as `specOf`, and NODE_AWAY
 */
export async function checkedSpec(
  deps: CheckedSpecDeps,
  submission: Submission,
  submittedBy: string,
): Promise<TaskSpec> {
  const checker = checkerFor(deps, submission.type);
  if (checker === undefined) return specOf(deps, submission, submittedBy);
  const question = { kind: "check", submission, submittedBy } as const;
  const { spec } = await callNode(deps, checker, question, "spec");
  // An older node leaves out the options that it does not know.
  return { ...spec, ...pickUserFields(submission) };
}

/** A node that could check a submission whose type is not here. */
function checkerFor({ ports, members }: CheckedSpecDeps, type: string): NodeId | undefined {
  if (members.isAlone() || ports.types.lookup(type) !== undefined) return undefined;
  return members.others().find((id) => members.find(id)?.member.types[type] !== undefined);
}
