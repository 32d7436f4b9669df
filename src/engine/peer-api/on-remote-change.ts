import { isClaimedBy } from "../../core/register/value.ts";
import type { TaskRecord } from "../../core/task/record.ts";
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
 * Does here what another node's word about a task asks for: it may be claimed now, or no longer;
 * and what runs here may have been stopped, removed, or followed by another attempt elsewhere.
 */
export function onRemoteChange(deps: OnRemoteChangeDeps): (record: TaskRecord) => void {
  const { ports, picker, runs } = deps;

  function end(run: Run, record: TaskRecord): void {
    const stop = stopFor(deps, run, record);
    if (stop === "kill") ports.runner.stop(run.id, run.attempt, 0);
    else if (stop === "term") runs.stop(run.id, run.attempt);
  }

  return (record) => {
    for (const run of runs.ofTask(record.id)) end(run, record);
    // Also where it stays open: an edit may have changed what it needs.
    picker.withdraw(record.id);
    if (record.decided.value.phase === "OPEN" && !record.removed) picker.reconsider(record.id);
    if (record.removed) void removeFiles(deps, record.id);
  };
}

/**
 * Ends what was cancelled elsewhere, though that can't be stored here: what runs may be what fills
 * the disk.
 */
export function endCancelled({ replica, options, runs }: OnRemoteChangeDeps): void {
  for (const { id, attempt } of runs.all()) {
    const value = replica.live(id)?.working.decided.value;
    const isCancelled = isClaimedBy(value, options.nodeId) && value.n === attempt && value.stop;
    if (isCancelled) runs.stop(id, attempt);
  }
}

/**
 * An attempt that another one follows is killed at once: its lease is over. One that was given up
 * as lost or skipped goes on, and its true end is told late.
 */
function stopFor(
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
