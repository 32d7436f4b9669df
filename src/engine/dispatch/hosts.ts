import type { NodeId } from "../../core/ids.ts";
import { roomOfMember } from "../../core/membership/member.ts";
import { needsOf } from "../../core/placement/eligible.ts";
import { type Host, type Occupant, withTask } from "../../core/placement/preemption.ts";
import { isClaimedBy, isStopping } from "../../core/register/value.ts";
import { idleRoom } from "../../core/resources/room.ts";
import { preemptedBy } from "../../core/task/preemption.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { EngineOptions } from "../base/ports.ts";
import { needsKeeper, type Workers } from "../execution/workers.ts";
import { isRemoteDriver } from "../membership/known-drivers.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";

export interface HostsDeps {
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
  readonly workers: Workers;
}

export interface LiveHost extends Host {
  /** An attempt there is in its grace period. */
  readonly isStopping: boolean;
}

/** What runs where: exactly for this node, and by the records for the others. */
export function liveHosts(deps: HostsDeps): readonly LiveHost[] {
  const claimed = Map.groupBy(deps.replica.rows.bucket("claimed"), ({ node }) => node);
  const others = deps.members.others().flatMap((id) => {
    const records = (claimed.get(id) ?? []).flatMap(({ record }) => record ?? []);
    return otherHost(deps, id, records) ?? [];
  });
  return [ownHost(deps), ...others];
}

function ownHost({ options, replica, workers }: HostsDeps): LiveHost {
  const occupants: Occupant[] = [];
  let busyCount = 0;
  const all = [...workers.groups()].filter(needsKeeper).map(({ tags, members, free }) => {
    const busy = [...members].flatMap((worker) => (worker.task ? { worker, id: worker.task } : []));
    const count = free.size + busy.filter(({ worker }) => workers.acceptsTasks(worker)).length;
    const slots = { tags, count };
    busyCount += busy.length;
    for (const { worker, id } of busy) {
      const record = replica.live(id)?.working;
      if (record && isLeaving(record)) continue;
      occupants.push({
        id,
        priority: record?.decided.spec.priority ?? 0,
        slots: workers.acceptsTasks(worker) ? slots : undefined,
        reserved: worker.reserved ?? { amounts: {} },
        preemptibleSince: record && preemptibleSince(record, options.nodeId),
      });
    }
    return slots;
  });
  const idle = idleRoom(workers.ledger.room());
  return {
    id: options.nodeId,
    idle,
    slots: all,
    occupants,
    isStopping: occupants.length < busyCount,
  };
}

function otherHost(
  deps: HostsDeps,
  id: NodeId,
  records: readonly TaskRecord[],
): LiveHost | undefined {
  const member = deps.members.find(id)?.member;
  if (member === undefined) return undefined;
  const slots = member.groups
    .filter(({ isExternal }) => !isExternal)
    .map(({ tags, slots: count }) => ({ tags: new Set(tags), count }));
  const local = records.filter(({ decided }) => !isRemoteDriver(deps, decided.spec.driver));
  // The cards of an attempt that has not started are a guess, so it goes last.
  const staying = local
    .filter((record) => !isLeaving(record))
    .toSorted((a, b) => Number(!gpusOf(a)) - Number(!gpusOf(b)));
  let host: Host = { id, idle: roomOfMember(member, undefined), slots, occupants: [] };
  for (const record of staying) {
    const [{ spec }, gpus] = [record.decided, gpusOf(record)];
    const task = { id: record.id, priority: spec.priority, needs: needsOf(spec) };
    host = withTask(host, task, {
      preemptibleSince: preemptibleSince(record, id),
      ...(gpus && { reserved: { amounts: spec.resources ?? {}, gpus } }),
    });
  }
  return { ...host, isStopping: staying.length < local.length };
}

function gpusOf({ started, decided }: TaskRecord): readonly string[] | undefined {
  return started[decided.value.n]?.gpus;
}

function isLeaving(record: TaskRecord): boolean {
  const { value } = record.decided;
  return isStopping(value) || (value.phase === "CLAIMED" && preemptedBy(record) !== undefined);
}

/** An attempt that was given up could not return to the queue. */
function preemptibleSince({ decided, started, forced }: TaskRecord, node: NodeId) {
  const { spec, value } = decided;
  if (spec.preemptible !== true) return undefined;
  return isClaimedBy(value, node) && !forced ? started[value.n]?.at : undefined;
}
