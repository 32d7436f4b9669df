import { describeAllocation } from "../../core/allocation/plan.ts";
import { untimedFeature } from "../../core/features.ts";
import type { Member } from "../../core/membership/member.ts";
import type { WorkerGroup } from "../../core/placement/why.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { timeoutOf, type WallTimeDeps, whyOutlastsNode } from "../execution/wall-time.ts";

/**
 * Calls `explain` without the temporary nodes that end too soon for the task, and adds why they
 * do, and what allocations do for the task. Empty if nothing blocks it.
 */
export function withBorrowedNodes(
  deps: WallTimeDeps,
  record: TaskRecord,
  groups: readonly WorkerGroup[],
  explain: (groups: readonly WorkerGroup[]) => string,
): string {
  const { members, options } = deps;
  const live = [options.nodeId, ...members.others()].flatMap(
    (id) => members.find(id)?.member ?? [],
  );
  const short = live.flatMap(({ id, name }) => {
    const why = whyOutlastsNode(deps, record, id);
    return why === undefined ? [] : [{ name, why }];
  });
  const usable = groups.filter(({ node }) => !short.some(({ name }) => name === node));
  const why = explain(usable);
  if (why === "") return why;
  const { spec } = record.decided;
  const plans = live.flatMap((member) => allocationPlans(deps, member, spec));
  const [first] = short;
  // Without those nodes, the reason would say that no node has the task's tags.
  const isOnlyShort = short.length > 0 && members.eligible(needsOf(spec)).length === short.length;
  return [isOnlyShort ? [] : why, first ? `${first.name} ${first.why}` : [], plans]
    .flat()
    .join("; ");
}

function allocationPlans({ ports }: WallTimeDeps, member: Member, spec: TaskSpec): string[] {
  const { name, features, allocations = [] } = member;
  const timeoutMs = allocations.length === 0 ? undefined : timeoutOf(ports, spec);
  if (timeoutMs === undefined) return [];
  const plans = allocations.flatMap(
    (status) => describeAllocation(status, spec, timeoutMs, ports.clock.now()) ?? [],
  );
  if (plans.length === 0 || timeoutMs > 0 || features?.includes(untimedFeature)) return plans;
  return [`${name} borrows nodes only for tasks with a timeout; set --timeout, or upgrade ${name}`];
}
