import { hexOf } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Outcome } from "../../core/register/value.ts";
import { specHash, type TaskSpec } from "../../core/spec/spec.ts";
import { claimableAt } from "../../core/task/claimable-at.ts";
import { ownState } from "../../core/task/state.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";

export interface ProposeDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly members: Members;
  readonly decisions: Decisions;
  readonly picker: Picker;
}

/** The next spec of an open task, and its end if it has no attempt to run. */
export interface Proposal {
  readonly spec: TaskSpec;
  readonly end?: { readonly why: "done" | "skipped"; readonly outcome: Outcome };
}

/**
 * Proposes a change that applies only if `base` is still the latest revision. Returns the result if
 * it did.
 */
export async function propose(
  { ports, replica, members, decisions, picker }: ProposeDeps,
  base: TaskRecord,
  { spec, end }: Proposal,
): Promise<TaskRecord | undefined> {
  const task = replica.live(base.id);
  const { value } = base.decided;
  if (task === undefined || value.phase !== "OPEN") return undefined;
  const hash = specHash(ports.hash, spec);
  const change = { rev: value.rev, specHash: hash };
  const isStart = base.decided.spec.progress === undefined && spec.progress !== undefined;
  // A run's timeout ends its pause, which would otherwise hold the teardown unnoticed.
  const timesOut = spec.progress?.teardown === "timeout" && !base.decided.spec.progress?.teardown;
  const paused = value.paused && (!timesOut || Boolean(value.restored));
  const result = await decisions.decide(task, {
    command: end
      ? { kind: "settle", ...change, ...end }
      : { kind: "edit", ...change, op: hexOf(ports.random.bytes(8)), paused },
    content: { hash, spec },
    ...(isStart && { notBefore: claimableAt(base, members.time) }),
  });
  picker.withdraw(base.id);
  picker.reconsider(base.id);
  if (result.kind !== "decided" || !result.applied) return undefined;
  if (end) ports.metrics.count("tasks_ended_total", [ownState(result.record)]);
  return result.record;
}
