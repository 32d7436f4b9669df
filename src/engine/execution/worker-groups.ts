import { supports } from "../../core/features.ts";
import { describeWake, wakeView } from "../../core/membership/wake.ts";
import { whyNotForPerson } from "../../core/placement/accounts.ts";
import { suits, wantedDriver } from "../../core/placement/eligible.ts";
import { type DriverNeeds, memberGroups } from "../../core/placement/node-groups.ts";
import { isUnrunnable, type TypeFault, type WorkerGroup } from "../../core/placement/why.ts";
import { countThatFit } from "../../core/resources/room.ts";
import { type Needs, hasOwnSecrets } from "../../core/spec/needs.ts";
import { offersType } from "../../core/spec/submitted-file.ts";
import { secretsOf } from "../../core/task-type/run-variables.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { couldRunIfAlive } from "../membership/could-run.ts";
import type { Members } from "../membership/members.ts";
import { mayWake, wakeableFor } from "../membership/wakeable.ts";
import { fileFault, ownTypeFault } from "./attempt-plan.ts";
import type { Workers } from "./workers.ts";

export interface WorkerGroupsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
  readonly workers: Workers;
}

/**
 * The workers of all live nodes, grouped by node and tags, for a task with these needs. Cordoned
 * nodes are included and marked. Nodes that are syncing or lack a required feature are left out.
 * So are workers that take no task for its driver.
 */
export function workerGroups(
  { workers, members, ports, options, session }: WorkerGroupsDeps,
  needs: Needs,
): readonly WorkerGroup[] {
  const { type } = needs;
  const entry = ports.types.lookup(type);
  const driver = driverNeeds(entry, needs);
  const { isCordoned } = session;
  const lacksOwn = ownTypeFault({ ports, options }, needs) !== undefined;
  const lacksAll = fileFault(ports, needs) !== undefined;
  const ownProblem = whyNotForPerson(members.find(options.nodeId)?.member, needs);
  const own =
    session.isSyncing || !supports(needs, options.features)
      ? []
      : workers.summaryFor(driver).map((group) => ({
          ...group,
          isCordoned,
          lacksType: lacksOwn,
          personProblem: ownProblem,
        }));
  const others = members.others().flatMap((id) => {
    const seen = members.find(id);
    if (seen === undefined || seen.member.syncing || !supports(needs, seen.member.features))
      return [];
    const lacksType = lacksAll || !offersType(seen.member, type);
    const isOtherCordoned = seen.member.cordoned;
    return memberGroups(seen, driver).map((group) => ({
      ...group,
      lacksType,
      personProblem: whyNotForPerson(seen.member, needs),
      isCordoned: isOtherCordoned,
    }));
  });
  return [...own, ...others];
}

/** `entry` is this node's version of the task's type. */
export function driverNeeds(entry: TypeEntry | undefined, needs: Needs): DriverNeeds {
  const hasSecrets = hasOwnSecrets(needs) || secretsOf(entry?.type, needs.step).length > 0;
  return { driver: wantedDriver(needs), hasSecrets };
}

/** How many tasks with these needs the cluster could run at once if it were idle. */
export function slotsFor(deps: WorkerGroupsDeps, needs: Needs): number {
  const groups = workerGroups(deps, needs).filter(({ personProblem }) => !personProblem);
  const byNode = new Map<string, number>();
  for (const group of groups) {
    const { node, total, room, lacksType, isCordoned } = group;
    const most = countThatFit(needs, room);
    if (!suits(group, needs) || lacksType || isCordoned || most === 0) continue;
    byNode.set(node, Math.min((byNode.get(node) ?? 0) + total, most));
  }
  return [...byNode.values()].reduce((sum, count) => sum + count, 0);
}

/** Why no live node can run the task's type; undefined if one can. */
export function clusterTypeFault(deps: WorkerGroupsDeps, needs: Needs): TypeFault {
  const { ports, members } = deps;
  const fault = ownTypeFault(deps, needs);
  if (fault === undefined || members.isAlone()) return fault;
  const isElsewhere = members
    .others()
    .some((id) => offersType(members.find(id)?.member, needs.type));
  return isElsewhere ? fileFault(ports, needs) : fault;
}

/** Whether some live worker could run the task if it were idle. */
export function isRunnable(deps: WorkerGroupsDeps, needs: Needs): boolean {
  return !isUnrunnable(needs, clusterTypeFault(deps, needs), workerGroups(deps, needs));
}

/** Adds to the reason why a task waits what a sleeping machine could do for it. */
export function withSleepers(deps: WorkerGroupsDeps, needs: Needs, why: string): string {
  const { members } = deps;
  const wakeable = wakeableFor(deps, needs);
  const waking = wakeable.filter(({ isWaking }) => isWaking).map(({ seen }) => seen.member.name);
  if (waking.length > 0) return `${why}; waking ${waking.slice(0, 3).join(" and ")}`;
  const able = members.asleep().filter((seen) => couldRunIfAlive(seen, needs));
  if (able.length === 0 || members.eligible(needs).length > 0) return why;
  if (wakeable[0]) return `${why}; ${wakeable[0].seen.member.name} will be woken for it`;
  for (const { member } of mayWake(needs) ? able : []) {
    const view = wakeView(members.all(), member.id, members.time());
    if (view) return `${why}; ${member.name} ${describeWake(view, members.time())}`;
  }
  const names = able.map(({ member }) => member.name).toSorted();
  return `${why}; it can run when ${names.slice(0, 3).join(" or ")} wakes up`;
}
