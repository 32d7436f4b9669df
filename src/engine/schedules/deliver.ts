import type { NodeId } from "../../core/ids.ts";
import { valueIn } from "../../core/named/named.ts";
import { runId, runRecords } from "../../core/schedule/runs.ts";
import type { Outbox } from "../../core/schedule/schedule.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { otherVoters } from "../consensus/other-voters.ts";
import type { Members } from "../membership/members.ts";
import { storeRecords } from "../membership/record-rpc.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { Replica } from "../replica/replica.ts";
import type { Merger } from "../replication/merge-records.ts";

interface DeliveryDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly gone: GoneNumbers;
  readonly members: Members;
  readonly merger: Merger;
}

/** Creates the runs in a schedule's outbox. Any node may do so, any number of times. */
export interface OutboxDelivery {
  /** Whether this node has, or has had, every run. */
  hasArrived(outbox: Outbox): boolean;
  /** Returns true once a quorum has every run. `schedule` must be on this node's disk. */
  deliver(schedule: TaskRecord): Promise<boolean>;
}

export function createOutboxDelivery(deps: DeliveryDeps): OutboxDelivery {
  const { ports, replica, gone } = deps;
  const delivered = new WeakSet<Outbox>();
  return {
    hasArrived: (outbox) =>
      delivered.has(outbox) ||
      outbox.runs.every((run) => {
        const id = runId(ports.hash, outbox, run);
        const isKnown = replica.rows.get(id) !== undefined || replica.removed.has(id);
        return isKnown || gone.has({ origin: outbox.origin, boot: outbox.boot, seq: run.seq });
      }),
    async deliver(schedule) {
      const outbox = valueIn(schedule, "schedule")?.outbox;
      if (outbox === undefined || delivered.has(outbox)) return true;
      const records = runRecords(ports.hash, schedule.decided.spec.named?.name ?? "", outbox);
      // If the runs have lost their quorum since, they are HELD like any task in that position.
      // They only have to be safe from loss, so that the schedule can go on.
      const isHeld = deps.members.whyUndecided(outbox.voters) !== undefined;
      const isStored = await store(deps, records, isHeld ? votersOf(schedule) : outbox.voters);
      if (isStored) delivered.add(outbox);
      return isStored;
    },
  };
}

async function store(
  { options, members, merger }: DeliveryDeps,
  records: readonly TaskRecord[],
  voters: readonly NodeId[],
): Promise<boolean> {
  const { others, needed } = otherVoters(options.nodeId, voters);
  const [holders] = await Promise.all([
    awaitQuorum(others.filter(members.isAlive), needed, async (voter) => {
      const { ids, gone } = await storeRecords(members.rpc, voter, records);
      return ids.length + gone.length === records.length;
    }),
    merger.merge(records, "quorum-read"),
  ]);
  return holders.length >= needed;
}
