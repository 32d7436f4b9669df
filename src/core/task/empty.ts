// Which ended tasks have nothing but logs. Only those are deleted to keep the history short.

import type { TaskRecord } from "../record/record.ts";
import type { Outcome } from "../register/value.ts";
import { isGang } from "../spec/kinds.ts";
import { isStaying } from "./stay.ts";

/**
 * Whether an attempt's directory decides that. A job of a batch system may write to it from
 * another machine, and a lost command may still be running.
 */
export function mayBeEmpty(record: TaskRecord, attempt: number, outcome: Outcome): boolean {
  const { spec } = record.decided;
  if (!isStaying(spec) || attempt !== 1 || outcome.kind === "lost") return false;
  return (record.job ?? spec.member?.pack ?? outcome.outputs ?? outcome.result) === undefined;
}

/**
 * Set if the record proves that the task itself wrote no files. A node must have `members` members
 * of it before it can say the same of them.
 */
export function emptinessOf(record: TaskRecord): { readonly members: number } | undefined {
  const { spec, value } = record.decided;
  if (value.phase !== "CLOSED" || !isStaying(spec) || record.forced) return undefined;
  if (record.checkpoint !== undefined) return undefined;
  const { progress } = spec;
  if (progress === undefined)
    return value.n === 0 || value.outcome?.wroteNoFiles ? { members: 0 } : undefined;
  // The counts leave out the members of earlier rounds and tries.
  if (value.n > 0 || isGang(spec)) return undefined;
  let members = 0;
  for (let step = 0; step < progress.steps.length; step += 1)
    members += progress.tallies[step]?.next ?? 1;
  return { members };
}
