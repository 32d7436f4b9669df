import { supports } from "../../core/features.ts";
import { fenceInForce } from "../../core/membership/health.ts";
import { isAlive } from "../../core/membership/precedence.ts";
import type { SeenMember } from "../../core/membership/view.ts";
import { whyNotForPerson } from "../../core/placement/accounts.ts";
import { suits, wantedDriver } from "../../core/placement/eligible.ts";
import { memberGroups } from "../../core/placement/node-groups.ts";
import type { WorkerGroup } from "../../core/placement/why.ts";
import { fitOf } from "../../core/resources/room.ts";
import type { Needs } from "../../core/spec/needs.ts";
import { offersType } from "../../core/spec/submitted-file.ts";

export function couldRun(seen: SeenMember, needs: Needs, also?: "syncing"): boolean {
  return isAlive(seen) && couldRunIfAlive(seen, needs, also);
}

export function couldRunIfAlive(seen: SeenMember, needs: Needs, also?: "syncing"): boolean {
  const { member } = seen;
  const { type } = needs;
  if (member.cordoned || (member.syncing && !also)) return false;
  if (!offersType(member, type) || !supports(needs, member.features)) return false;
  if (whyNotForPerson(member, needs) !== undefined) return false;
  return groupsFor(seen, needs).some(({ room }) => fitOf(needs, room) !== "never");
}

/** A fence is about the node's own machine, so it does not apply to a driver that is not local. */
export function isFenced(seen: SeenMember | undefined, { type, driver }: Needs): boolean {
  const { fences, drivers = [] } = seen?.member ?? {};
  const isRemote = drivers.some(({ name, jobs }) => name === driver && jobs !== undefined);
  return !isRemote && fenceInForce(fences, type) !== undefined;
}

export function groupsFor(seen: SeenMember, needs: Needs): readonly WorkerGroup[] {
  return memberGroups(seen, { driver: wantedDriver(needs) }).filter(
    (group) => group.total > 0 && suits(group, needs),
  );
}

/** Whether only busy cards or a lack of disk space keep a live node from running such a task. */
export function lacksOnlyRoom(seen: SeenMember, needs: Needs): boolean {
  if (couldRun(seen, needs)) return false;
  const unused = withoutOutsideUse(seen);
  const { isShortOfSpace, groups, gpuSlots, ...rest } = unused.member;
  if (!isShortOfSpace) return couldRun(unused, needs);
  const member = {
    ...rest,
    groups: groups.map((group) => ({ ...group, slots: 1 })),
    ...(gpuSlots && { gpuSlots: { ...gpuSlots, slots: 1 } }),
  };
  return couldRun({ ...seen, member }, needs);
}

/** The same node, if no program outside the queue used its cards. */
export function withoutOutsideUse(seen: SeenMember): SeenMember {
  const { member } = seen;
  const cards = member.gpus?.cards.map(({ state, ...card }) =>
    state === "broken" ? { ...card, state } : card,
  );
  return cards ? { ...seen, member: { ...member, gpus: { cards } } } : seen;
}
