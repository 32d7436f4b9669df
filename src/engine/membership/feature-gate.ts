import { BlanketError } from "../../core/errors.ts";
import {
  type Requirements,
  supports,
  missingFeatures,
  describeFeatures,
  isTooOld,
} from "../../core/features.ts";
import type { NodeId } from "../../core/ids.ts";
import type { Member } from "../../core/membership/member.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Members } from "./members.ts";

interface FeatureGateDeps {
  readonly options: EngineOptions;
  readonly members: Members;
}

/**
 * A feature may be used only while every live node supports it. `subject` starts the error message.
 * @throws FEATURE_UNSUPPORTED
 */
export function assertClusterSupports(
  deps: FeatureGateDeps,
  required: Requirements,
  subject?: string,
): void {
  if (!supports(required, [])) assertAllSupport(liveNodes(deps), required, subject);
}

/** @throws FEATURE_UNSUPPORTED */
export function assertNodeSupports({ options }: FeatureGateDeps, required: Requirements): void {
  assertAllSupport([options], required);
}

/** By what the node last announced, even if it is away. @throws FEATURE_UNSUPPORTED */
export function assertMemberSupports(
  { members }: FeatureGateDeps,
  node: NodeId,
  required: Requirements,
): void {
  const member = members.find(node)?.member;
  if (member !== undefined) assertAllSupport([member], required);
}

/** By what the node last announced, even if it is away. */
export function memberHas(members: Members, node: NodeId, feature: string): boolean {
  return members.find(node)?.member.features?.includes(feature) === true;
}

export function featuresSomeNodeLacks(
  deps: FeatureGateDeps,
  required: Requirements,
): readonly string[] {
  if (supports(required, [])) return [];
  return [...new Set(liveNodes(deps).flatMap((node) => missingFeatures(required, node.features)))];
}

/** Also counts the members that are away, because they may return and take a task. */
export function someMemberLacks({ members }: FeatureGateDeps, feature: string): boolean {
  return members
    .all()
    .some(({ status, member }) => status !== "retired" && !member.features?.includes(feature));
}

/** The names of the members that last ran a release which this one refuses. */
export function outdatedMembers({ members }: FeatureGateDeps): readonly string[] {
  return members
    .all()
    .filter(({ status, member }) => status !== "retired" && !member.temporary)
    .filter(({ member }) => isTooOld(member.features))
    .map(({ member }) => member.name)
    .toSorted();
}

function liveNodes({
  options,
  members,
}: FeatureGateDeps): readonly Pick<Member, "name" | "features">[] {
  return [options, ...members.others().flatMap((id) => members.find(id)?.member ?? [])];
}

function assertAllSupport(
  all: readonly Pick<Member, "name" | "features">[],
  required: Requirements,
  subject = "the task",
): void {
  const lacking = all.filter((node) => !supports(required, node.features));
  if (lacking.length === 0) return;
  const nodes = lacking.map(({ name }) => name).toSorted();
  const features = [
    ...new Set(lacking.flatMap((node) => missingFeatures(required, node.features))),
  ];
  const advice =
    nodes.length === 1
      ? "does not support; upgrade that node"
      : "do not support; upgrade those nodes";
  throw new BlanketError(
    "FEATURE_UNSUPPORTED",
    `${subject} requires ${describeFeatures(features)}, which ${nodes.join(", ")} ${advice} first.`,
    { features, nodes },
  );
}
