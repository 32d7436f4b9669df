import type { NodeId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { SeenMember } from "./view.ts";

/**
 * - `name-taken`: another member that is there has this name
 * - `cluster-full`: the cluster has as many members as it takes
 */
export type AdmissionFault = "name-taken" | "cluster-full";

/**
 * Why a node that is new, or has a new name, can't stay. Of nodes that join together those with the
 * lower ids come first. A dead process may have had the same name: one that is there is connected.
 */
export function admissionFault(
  self: NodeId,
  all: readonly SeenMember[],
): AdmissionFault | undefined {
  const own = all.find(({ member }) => member.id === self)?.member;
  const earlier = all.filter(({ member, status }) => {
    const isMember = status !== "left" && status !== "retired";
    const isBefore = !member.syncing || (own?.syncing === true && member.id < self);
    return isMember && member.id !== self && isBefore;
  });
  if (earlier.length >= limits.membersMax) return "cluster-full";
  const isTaken = earlier.some(({ member, status, isConnected }) => {
    return member.name === own?.name && isConnected && status !== "dead";
  });
  return isTaken ? "name-taken" : undefined;
}
