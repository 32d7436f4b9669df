import { BlanketError } from "../../core/errors.ts";
import { namedId, valueIn } from "../../core/named/named.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { runId, runRecords } from "../../core/schedule/runs.ts";
import type { Outbox } from "../../core/schedule/schedule.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { Replica } from "../replica/replica.ts";
import type { Merger } from "../replication/merge-records.ts";
import { storeOutbox } from "../replication/store-on-quorum.ts";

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
      const isStored = await storeOutbox(deps, schedule, records, outbox.voters, ports.clock);
      if (isStored) delivered.add(outbox);
      return isStored;
    },
  };
}

/** Creates the runs of the schedule's latest revision, and returns that. @throws TASK_UNDECIDED */
export async function deliverOutbox(
  deps: Pick<DeliveryDeps, "ports" | "replica"> & { readonly delivery: OutboxDelivery },
  name: string,
): Promise<TaskRecord | undefined> {
  const task = deps.replica.live(namedId(deps.ports.hash, "schedule", name));
  if (task === undefined) return undefined;
  const { working, committed } = task;
  await committed;
  if (await deps.delivery.deliver(working)) return working;
  const message = `the latest run of the schedule ${name} is not yet stored on a quorum; look at \`blanket schedule show ${name}\` before you try again.`;
  throw new BlanketError("TASK_UNDECIDED", message, { name });
}
