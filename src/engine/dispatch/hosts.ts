import type { NodeId } from "../../core/ids.ts";
import { withheldSlots } from "../../core/membership/health.ts";
import { type Member, roomOfMember, type Vitals } from "../../core/membership/member.ts";
import type { SeenMember } from "../../core/membership/view.ts";
import { isSaving } from "../../core/output/checkpoint-paths.ts";
import {
  type Host,
  hostWith,
  noTimeLimit,
  type Occupant,
  type Slots,
  withArrivals,
  withStopping,
} from "../../core/placement/host.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isStopping } from "../../core/register/value.ts";
import { idleRoom, type Keeping } from "../../core/resources/room.ts";
import { needsOf } from "../../core/spec/needs.ts";
import { currentPreemption } from "../../core/task/preemption.ts";
import type { EngineOptions } from "../base/ports.ts";
import { needsKeeper, type Workers } from "../execution/workers.ts";
import { isRemoteDriver } from "../membership/known-drivers.ts";
import type { Members } from "../membership/members.ts";
import { allowanceOf } from "./overdue.ts";
import { type TimeLimitDeps, timeLimitOf } from "./time-limit.ts";

export interface HostsDeps extends TimeLimitDeps {
  readonly options: EngineOptions;
  readonly members: Members;
  readonly workers: Workers;
}

/** What runs where: exactly for this node, which comes first, and by the records for the others. */
export function liveHosts(deps: HostsDeps): readonly [Host, ...Host[]] {
  const { members, replica } = deps;
  const claimed = Map.groupBy(replica.rows.bucket("claimed"), ({ node }) => node);
  const others = members.others().flatMap((id) => {
    const member = members.find(id)?.member;
    const records = (claimed.get(id) ?? []).flatMap(({ record }) => record ?? []);
    return member ? otherHost(deps, member, records) : [];
  });
  return [markStops(deps, ownHost(deps)), ...others.map((host) => markStops(deps, host))];
}

/** One of `liveHosts`. An unknown node has no room. */
export function liveHost(deps: HostsDeps, id: NodeId): Host {
  if (id === deps.options.nodeId) return markStops(deps, ownHost(deps));
  const member = deps.members.find(id)?.member;
  if (member === undefined)
    return hostWith({ id, idle: { capacity: {}, used: {} }, slots: [] }, []);
  const rows = [...deps.replica.rows.bucket("claimed")].filter(({ node }) => node === id);
  const records = rows.flatMap(({ record }) => record ?? []);
  return markStops(deps, otherHost(deps, member, records));
}

/** The task for which each live node has last said that it keeps room. */
export function announcedKeeps({ options, members, workers }: HostsDeps): Map<NodeId, Keeping> {
  const kept = new Map<NodeId, Keeping>();
  for (const node of [options.nodeId, ...members.others()]) {
    const room = node === options.nodeId ? workers.ledger.room() : occupancyOf(members.find(node));
    if (room?.heldFor) kept.set(node, room.heldFor);
  }
  return kept;
}

/** Gossip may report a node's return before its own first message arrives. */
function occupancyOf(seen: SeenMember | undefined): Vitals["occupancy"] {
  const isCurrent = seen?.lastHeardAt !== undefined && seen.lastHeardAt >= seen.statusSince;
  return isCurrent ? seen.vitals?.occupancy : undefined;
}

function ownHost(deps: HostsDeps): Host {
  const { options, replica, workers } = deps;
  const occupants: Occupant[] = [];
  const all = [...workers.groups()]
    .filter(needsKeeper)
    .map(({ tags, isForGpus, members, free }) => {
      const busy = [...members].flatMap((worker) =>
        worker.task ? { worker, id: worker.task } : [],
      );
      const count = free.size + busy.filter(({ worker }) => workers.acceptsTasks(worker)).length;
      const slots = { tags, isForGpus, count };
      for (const { worker, id } of busy) {
        const record = replica.live(id)?.working;
        occupants.push({
          ...(record ? attemptOf(deps, record) : { id, priority: 0, limit: noTimeLimit }),
          slots: workers.acceptsTasks(worker) ? slots : undefined,
          reserved: worker.reserved ?? { amounts: {} },
        });
      }
      return slots;
    });
  const idle = idleRoom(workers.ledger.room());
  return hostWith({ id: options.nodeId, idle, slots: all }, occupants);
}

function otherHost(deps: HostsDeps, member: Member, records: readonly TaskRecord[]): Host {
  const empty = { id: member.id, idle: roomOfMember(member, undefined), slots: slotsOf(member) };
  const arrivals = records
    .filter((record) => !isRemoteDriver(deps, record.decided.spec.driver) && !isSaving(record))
    .map((record) => {
      const { spec, value } = record.decided;
      const gpus = record.started[value.n]?.gpus;
      return Object.assign(attemptOf(deps, record), { needs: needsOf(spec), gpus });
    })
    // The cards of an attempt that has not started are a guess, so it goes last.
    .toSorted((a, b) => Number(!a.gpus) - Number(!b.gpus));
  return withArrivals(hostWith(empty, []), arrivals);
}

/** A node whose slots follow its load announces their maximum, in its first group. */
function slotsOf({ groups, gpuSlots, autoSlots }: Member): readonly Slots[] {
  const general = groups
    .filter(({ isExternal }) => !isExternal)
    .map(({ tags, slots }, index) => {
      const count = index === 0 ? Math.max(0, slots - withheldSlots(autoSlots)) : slots;
      return { tags: new Set(tags), count };
    });
  if (gpuSlots === undefined) return general;
  return [{ tags: new Set(gpuSlots.tags), isForGpus: true, count: gpuSlots.slots }, ...general];
}

function attemptOf(deps: HostsDeps, record: TaskRecord): Omit<Occupant, "slots" | "reserved"> {
  const { spec, value } = record.decided;
  const started = value.phase === "OPEN" ? undefined : record.started[value.n];
  // An attempt that was given up could not return to the queue.
  const isGivenUp = record.forced || value.phase === "CLOSED";
  return {
    id: record.id,
    priority: spec.priority,
    limit: timeLimitOf(deps, spec, started),
    startedAt: started?.at,
    isPreemptible: spec.preemptible === true && !isGivenUp,
    allowance: allowanceOf(deps, record),
  };
}

function markStops({ replica }: HostsDeps, host: Host): Host {
  const stopping = host.occupants.filter(({ id }) => {
    const record = replica.live(id)?.working;
    if (record?.decided.value.phase !== "CLAIMED") return false;
    return isStopping(record.decided.value) || currentPreemption(record) !== undefined;
  });
  return withStopping(host, stopping);
}
