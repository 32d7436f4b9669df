// Which machines can be woken, and for which tasks.

import type { Hash, NodeId } from "../../core/ids.ts";
import { isAlive } from "../../core/membership/precedence.ts";
import type { SeenMember } from "../../core/membership/view.ts";
import {
  isPausedFor,
  isWaking,
  wakeAfterMs,
  wakeMsMax,
  wakeStatus,
  type WakeStatus,
} from "../../core/membership/wake.ts";
import { isService, isGroup } from "../../core/spec/kinds.ts";
import { type Needs, needsKey, needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { couldRunIfAlive, withoutOutsideUse } from "./could-run.ts";
import type { Members } from "./members.ts";

export interface WakeableDeps {
  readonly ports: { readonly hash: Hash };
  readonly members: Members;
}

/** A machine that is off and can be woken, or whose waking is not over. */
export interface Wakeable extends WakeStatus {
  readonly seen: SeenMember;
  readonly isWaking: boolean;
}

/** Those that are being woken come first, and then the others by name. */
export function wakeableMachines(members: Members): readonly Wakeable[] {
  const all = members.all();
  return all
    .flatMap((seen) => {
      const { id, wakeOnLan } = seen.member;
      const status = wakeOnLan && !members.isRetired(id) && wakeStatus(all, id);
      if (!status) return [];
      const machine = { ...status, seen, isWaking: isWaking(status.wake, members.time()) };
      return machine.isWaking || !isAlive(seen) ? machine : [];
    })
    .toSorted((a, b) => Number(b.isWaking) - Number(a.isWaking) || compareNames(a, b));
}

function compareNames({ seen: a }: Wakeable, { seen: b }: Wakeable): number {
  return a.member.name < b.member.name ? -1 : 1;
}

export function findWakeable(members: Members, id: NodeId): Wakeable | undefined {
  return wakeableMachines(members).find(({ seen }) => seen.member.id === id);
}

export function needsDigest(hash: Hash, needs: Needs): string {
  return hash(needsKey(needs)).slice(0, 8);
}

/** A service would undo every suspend. */
export function mayWake(needs: Needs): boolean {
  return !needs.preemptible && !isService(needs);
}

/** The machines that a task with these needs may wake, or wait for. */
export function wakeableFor(
  { ports, members }: WakeableDeps,
  needs: Needs,
  machines = wakeableMachines(members),
): readonly Wakeable[] {
  if (!mayWake(needs)) return [];
  return machines.filter(
    ({ seen, wake }) =>
      couldRunOnceAwake(seen, needs) &&
      !isPausedFor(wake, needsDigest(ports.hash, needs), members.time()),
  );
}

/** The game that kept its GPU busy before the machine went off has probably ended. */
export function couldRunOnceAwake(seen: SeenMember, needs: Needs): boolean {
  return couldRunIfAlive(withoutOutsideUse(seen), needs, "syncing");
}

/** The extra time that a scheduled run gets to start, because a machine may be woken for it. */
export function wakeGraceMs(deps: WakeableDeps, spec: TaskSpec): number {
  const all = wakeableMachines(deps.members).filter(({ seen }) => !seen.member.cordoned);
  // The steps of a workflow have their own needs.
  const machines = isGroup(spec) ? all : wakeableFor(deps, needsOf(spec), all);
  return machines.length > 0 ? wakeAfterMs + wakeMsMax : 0;
}
