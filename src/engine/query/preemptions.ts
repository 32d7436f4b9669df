import type { Reason } from "../../core/causes.ts";
import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { currentPreemption, describePreempter } from "../../core/task/preemption.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";

interface PreemptionsDeps {
  readonly replica: Replica;
  readonly members: Members;
}

/** Adds a preemption to the reason of a running or waiting task, on either side of it. */
export type ExplainPreemption = (record: TaskRecord, reason: Reason | null) => Reason | null;

export function createExplainPreemption({ replica, members }: PreemptionsDeps): ExplainPreemption {
  const stopping = new Set<TaskId>();
  replica.onReplaced((record) => {
    if (stopOf(record)) stopping.add(record.id);
    else if (record.preemption) stopping.delete(record.id);
  });
  return (record, reason) => {
    const cause = "preempting";
    const own = stopOf(record);
    if (own) return { cause, text: `stopping for ${describePreempter(own)}, and will wait again` };
    if (record.decided.value.phase !== "OPEN") return reason;
    for (const id of stopping) {
      const stop = stopOf(replica.live(id)?.published);
      if (stop?.by !== record.id || stop.drain !== undefined) continue;
      const victim = `the preemptible task ${id.slice(0, 8)} on ${members.nameOf(stop.node)}`;
      return { cause, text: `waiting for ${victim} to stop` };
    }
    const last = record.ended[record.decided.value.n];
    if (reason === null || last?.cause !== "preempted") return reason;
    return { ...reason, text: `${last.reason ?? last.cause}; ${reason.text}` };
  };
}

function stopOf(record: TaskRecord | undefined) {
  const value = record?.decided.value;
  const preemption = record && currentPreemption(record);
  if (preemption === undefined || value?.phase !== "CLAIMED" || value.stop) return undefined;
  return { ...preemption, node: value.owner };
}
