import { canonicalText } from "../canonical.ts";
import { type Hash, type TaskId, taskIdOf } from "../ids.ts";
import { firstRecord, type TaskRecord } from "../record/record.ts";
import type { Value } from "../register/value.ts";
import { rfc3339 } from "../rfc3339.ts";
import { undated } from "../spec/file-reference.ts";
import type { TaskTemplate } from "../spec/schedule-definition.ts";
import { noRetry, type TaskSpec, withRequirements } from "../spec/spec.ts";
import type { Outbox, PlannedRun } from "./schedule.ts";

/** Every node has this tag, followed by its name. */
const nodeTagPrefix = "node:";

export function nodeTag(name: string): string {
  return nodeTagPrefix + name;
}

/** The name of the node that a task with these tags is pinned to, if any. */
export function pinnedNode(tags: readonly string[]): string | undefined {
  return tags.find((tag) => tag.startsWith(nodeTagPrefix))?.slice(nodeTagPrefix.length);
}

/** The spec of one run. It is named after its schedule unless the template names it. */
export function runSpec(
  base: TaskSpec,
  schedule: string,
  { scheduledAt, notBefore, node }: Omit<PlannedRun, "seq">,
): TaskSpec {
  const tags = node === undefined ? base.tags : [...new Set([...base.tags, nodeTag(node)])];
  const spec = {
    name: schedule,
    ...base,
    tags,
    schedule: { name: schedule, at: scheduledAt },
    ...(notBefore === undefined ? {} : { notBefore }),
  };
  return withRequirements(spec, [...(base.requires ?? []), "schedule"]);
}

/** Identifies what a schedule runs. Its timing, its alerts and the dates of files do not count. */
export function templateHash(hash: Hash, { notify: _notify, ...task }: TaskTemplate): string {
  return hash(canonicalText({ ...task, files: undated(task.files) })).slice(0, 16);
}

/** The variables that a run's command, and each of its members, gets from its schedule. */
export function scheduleVariables({ schedule }: TaskSpec): Readonly<Record<string, string>> {
  if (schedule === undefined) return {};
  return {
    BLANKET_SCHEDULE: schedule.name,
    BLANKET_SCHEDULED_AT: rfc3339(schedule.at).replace(".000Z", "Z"),
  };
}

/** The spec of a run whose task type could not be consulted. */
export function uncheckedSpec(template: TaskTemplate, submittedBy: string): TaskSpec {
  return { priority: 0, onLost: "hold", retry: noRetry, ...template, submittedBy };
}

export function runId(hash: Hash, { origin, boot }: Outbox, { seq }: PlannedRun): TaskId {
  return taskIdOf(hash, { kind: "origin", origin, boot, seq });
}

/** The first records of an outbox's runs. Every node computes the same ones. */
export function runRecords(hash: Hash, schedule: string, outbox: Outbox): readonly TaskRecord[] {
  const { origin, boot, voters, failure } = outbox;
  return outbox.runs.map((run, index) => {
    const spec = runSpec(outbox.spec, schedule, run);
    const id = runId(hash, outbox, run);
    const { seq, fast } = run;
    // Lists and queues are ordered by creation time.
    const createdAt = outbox.createdAt + index;
    const record = firstRecord(hash, { id, origin, boot, seq, createdAt, spec, voters, fast });
    if (failure === undefined) return record;
    const value = failed(record.decided.value, createdAt, failure);
    return { ...record, decided: { ...record.decided, value } };
  });
}

/** No voter creates a register for a record that is closed, so nothing else can be decided. */
function failed({ n, rev, specHash: hash, ops }: Value, at: number, reason: string): Value {
  const outcome = { kind: "error", at, reason } as const;
  return { phase: "CLOSED", seq: 1, n, rev, specHash: hash, ops, why: "done", outcome };
}
