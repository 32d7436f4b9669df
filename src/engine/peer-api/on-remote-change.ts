import type { TaskRecord } from "../../core/record/record.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Run, Runs } from "../execution/runs.ts";
import { removeFiles } from "../files/remove-files.ts";
import type { Replica } from "../replica/replica.ts";

interface OnRemoteChangeDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly runs: Runs;
  readonly picker: Picker;
}

/**
 * Reacts to a task update from another node. The task may have become claimable or stopped being
 * so, and a local attempt may have been cancelled, removed or superseded by an attempt elsewhere.
 */
export function onRemoteChange(deps: OnRemoteChangeDeps): (record: TaskRecord) => void {
  const { picker, runs } = deps;

  function stopIfNeeded(run: Run, record: TaskRecord): void {
    const stop = stopActionFor(deps, run, record);
    if (stop === "kill") runs.stop(run.id, run.attempt, 0);
    else if (stop === "term") runs.stop(run.id, run.attempt);
  }

  return (record) => {
    for (const run of runs.ofTask(record.id)) stopIfNeeded(run, record);
    // Requeue even a task that stays open, because an edit may have changed its requirements.
    picker.withdraw(record.id);
    if (record.decided.value.phase === "OPEN" && !record.removed) picker.reconsider(record.id);
    if (record.removed) void removeFiles(deps, record.id);
  };
}

/**
 * Stops local attempts that were cancelled on another node, even though the cancellation cannot be
 * stored here. The running task may be the one that is filling the disk.
 */
export function endCancelled({ replica, options, runs }: OnRemoteChangeDeps): void {
  for (const { id, attempt } of runs.all()) {
    const value = replica.live(id)?.working.decided.value;
    const isCancelled = isClaimedBy(value, options.nodeId) && value.n === attempt && value.stop;
    if (isCancelled) runs.stop(id, attempt);
  }
}

/**
 * A superseded attempt is killed at once, because its lease has expired. An attempt that was given
 * up as lost or skipped keeps running, and reports a late outcome.
 */
function stopActionFor(
  { options }: OnRemoteChangeDeps,
  { attempt }: Run,
  { decided, removed }: TaskRecord,
): "kill" | "term" | "none" {
  const { value } = decided;
  if (value.n > attempt || value.phase === "OPEN") return "kill";
  if (removed) return "term";
  if (value.phase === "CLAIMED") {
    if (value.owner !== options.nodeId) return "kill";
    return value.stop ? "term" : "none";
  }
  const isGivenUp = value.phase === "CLOSED" && (value.why === "lost" || value.why === "skipped");
  return isGivenUp ? "none" : "term";
}
