// I68: without a partition, no owner exceeds the cap.

import { cappedOf, describeJob, wholeCard } from "./job.ts";
import { type Command, heldBy, type Ledger, runningAt } from "./ledger.ts";

/** Commands count until they exit, whatever has become of their daemon. */
export function capFault(ledger: Ledger, { job, run }: Command): string | undefined {
  if (cappedOf(job) === 0) return undefined;
  const held = heldBy(job.owner, runningAt(ledger, run.startedAt));
  if (held === ledger.cap)
    ledger.world.trace.count("", `a ${job.gang ? "gang" : "task"} fills its owner's cap`);
  if (held <= ledger.cap) return undefined;
  const amounts = `${held / wholeCard} GPUs, and the cap is ${ledger.cap / wholeCard}`;
  return `with ${describeJob(job)} on ${run.machine.name}, ${job.owner} has ${amounts} (I68)`;
}
