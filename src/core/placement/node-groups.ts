import { type DriverOffer, jobsInUse, offerFor } from "../driver/offer.ts";
import { type Member, type MemberGroup, roomOfMember, type Vitals } from "../membership/member.ts";
import { roomOf } from "../resources/room.ts";
import { takesNoSecrets } from "./why-no-driver.ts";
import type { WorkerGroup } from "./why.ts";

/** What a task asks of its driver. */
export interface DriverNeeds {
  readonly driver?: string | undefined;
  /** Only a node that has the task's type can know this. */
  readonly hasSecrets?: boolean;
}

/**
 * The groups of one node that take tasks for a driver. While the driver cannot run the task, they
 * have no workers. A node that has the driver has at least one group, even without slots.
 */
export function groupsWithDriver(
  node: string,
  groups: readonly WorkerGroup[],
  offers: readonly DriverOffer[],
  { driver, hasSecrets }: DriverNeeds,
): readonly WorkerGroup[] {
  const found = groups.filter((group) => offerFor(group, offers, driver) !== undefined);
  const offer = offers.find(({ name }) => name === driver);
  if (offer === undefined) return found;
  const none = { total: 0, free: 0 };
  const own = found.length > 0 ? found : [{ node, tags: new Set<string>(), ...none }];
  const driverProblem = hasSecrets && !offer.takesSecrets ? takesNoSecrets : offer.problem;
  if (driverProblem === undefined) return own;
  return own.map((group) => ({ ...group, ...none, driverProblem }));
}

/**
 * The same for the groups that a member has announced. It reports only its total of free slots, so
 * each group is assumed to have as many of those as it can hold.
 */
export function memberGroups(
  { member, vitals }: { readonly member: Member; readonly vitals?: Vitals | undefined },
  needs: DriverNeeds = {},
): readonly WorkerGroup[] {
  const { name: node, drivers = [], gpuSlots } = member;
  const room = roomOfMember(member, vitals);
  const toGroup = (group: MemberGroup, free = 0): WorkerGroup => ({
    node,
    tags: new Set(group.tags),
    total: group.slots,
    free: Math.min(group.slots, free),
    room: roomOf(group, room),
    ...(group.isExternal && { isExternal: true }),
    ...(member.keeperProblem ? { lacksKeeper: true } : {}),
  });
  const slots = member.groups.map((group) => markedIfPaused(toGroup(group, vitals?.free)));
  if (gpuSlots) slots.unshift({ ...toGroup(gpuSlots, vitals?.freeGpuSlots), isForGpus: true });
  const limited = (groups: readonly WorkerGroup[]) =>
    member.isShortOfSpace ? groups.map(withoutSpace) : groups;
  if (needs.driver === undefined) return limited(slots);
  const own = drivers.flatMap(({ name: driver, jobs }) => {
    if (jobs === undefined || driver !== needs.driver) return [];
    const { max: total, tags } = jobs;
    const free = vitals === undefined ? 0 : Math.max(total - jobsInUse(vitals.jobs, driver), 0);
    return { node, driver, tags: new Set(tags), total, free, room: roomOf({ driver }, room) };
  });
  return groupsWithDriver(node, limited([...slots, ...own]), drivers, needs);
}

/** A node drops a group with its last worker, unless it is that of the GPU slots. */
export function markedIfPaused(group: WorkerGroup): WorkerGroup {
  const isPaused = group.total === 0 && !group.lacksKeeper && !group.isForGpus;
  return isPaused ? { ...group, isPaused } : group;
}

/** Every task writes at least its log to the node's disk, whichever worker runs it. */
export function withoutSpace(group: WorkerGroup): WorkerGroup {
  return { ...group, total: 0, free: 0, lacksSpace: true, isPaused: false };
}
