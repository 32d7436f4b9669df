import { keeperDriverName } from "../driver/names.ts";
import { BlanketError } from "../errors.ts";
import type { Plan, PlanStep } from "../group/plan.ts";
import type { TaskRecord } from "../record/record.ts";
import { isPack } from "../spec/kinds.ts";
import { isSensor, type TaskSpec } from "../spec/spec.ts";

/** @throws FIELD_INVALID if a packed array of the plan uses something that works only by task */
export function assertPackable(plan: Plan): void {
  for (const step of plan) {
    const conflict = conflictOf(step, plan);
    if (conflict === undefined) continue;
    const place = step.name === "" ? "" : `step ${step.name}: `;
    throw new BlanketError("FIELD_INVALID", place + conflict, { field: "pack" });
  }
}

/** @throws TRANSITION_ILLEGAL */
export function assertNotPack({ id, decided }: TaskRecord, action: string, advice: string): void {
  if (!isPack(decided.spec)) return;
  const message = `${id} is a pack of items, so it cannot be ${action}; ${advice}.`;
  throw new BlanketError("TRANSITION_ILLEGAL", message, { id });
}

function conflictOf({ pack, items, spec, uses }: PlanStep, plan: Plan): string | undefined {
  if (items?.kind === "follow" && (pack ?? plan[items.step]?.pack) !== undefined)
    return refusal("each.follow, in either of the two steps");
  return pack === undefined ? undefined : packConflict(spec, items?.kind, uses);
}

/** The fields of a spec, or of a step in a type file, that may rule out packs. */
type Settings = Partial<
  Pick<TaskSpec, "driver" | "retry" | "ports" | "oomPolicy" | "preemptible" | "checkpointPaths">
> & {
  readonly [
    key in "workflow" | "array" | "pool" | "concurrency" | "cleanup" | "tty" | "creates"
  ]?: unknown;
};

/** A message about the first setting that works only by task. `kind` is that of the items. */
export function packConflict(
  spec: Settings,
  kind: string | undefined,
  uses?: PlanStep["uses"],
): string | undefined {
  const { driver = keeperDriverName, retry } = spec;
  const conflicts = {
    "members that are workflow runs or gangs": spec.workflow ?? spec.array,
    [`the driver ${driver}`]: driver !== keeperDriverName,
    "a pool": spec.pool ?? spec.concurrency,
    "a cleanup command": spec.cleanup,
    "a terminal": spec.tty,
    ports: spec.ports?.length,
    creates: spec.creates,
    wait_for: retry && isSensor(retry),
    "retry.memory_growth": retry?.memoryPercent,
    "the OOM policy continue": spec.oomPolicy === "continue",
    preemptible: spec.preemptible,
    "checkpoint paths": spec.checkpointPaths?.length,
    "one member on every node": kind === "nodes",
    "a placeholder in uses": uses?.files.some((path) => path.includes("{{")),
    "items that are files": kind === "uploads" || kind === "parts" || kind === "glob",
  };
  const found = Object.entries(conflicts).find(([, isUsed]) => Boolean(isUsed));
  return found && refusal(found[0]);
}

function refusal(setting: string): string {
  return `pack cannot be combined with ${setting}; remove one of them.`;
}
