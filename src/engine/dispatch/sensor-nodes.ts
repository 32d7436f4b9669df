import type { NodeId } from "../../core/ids.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { Members } from "../membership/members.ts";

/** The nodes that take turns at a sensor: those that can also run its work, if there are any. */
export function sensorNodes(members: Members, spec: TaskSpec): readonly NodeId[] {
  const nodes = members.eligible(needsOf(spec)).toSorted();
  const able = spec.checksFor ? members.eligible(spec.checksFor) : nodes;
  const both = nodes.filter((node) => able.includes(node));
  return both.length > 0 ? both : nodes;
}
