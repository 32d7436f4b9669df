import type { NodeId } from "../../core/ids.ts";
import { whyOutlasts } from "../../core/membership/temporary.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { typeVersionOf } from "../../core/spec/submitted-file.ts";
import { boundedTimeout } from "../../core/spec/timeout-max.ts";
import { typeToRun } from "../../core/task-type/run-variables.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Members } from "../membership/members.ts";

export interface WallTimeDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
}

/** 0 is none. Undefined if it depends on a type that this node lacks. */
export function timeoutOf(ports: Pick<EnginePorts, "types">, spec: TaskSpec): number | undefined {
  const timeoutMs = spec.timeoutMs ?? typeOfTask(ports, spec)?.timeoutMs;
  return timeoutMs === undefined ? undefined : boundedTimeout(spec, timeoutMs);
}

/** The type, step or cleanup that the task would run here. */
export function typeOfTask(
  { types }: Pick<EnginePorts, "types">,
  spec: TaskSpec,
): ReturnType<typeof typeToRun> {
  const type = (types.lookup(spec.type, typeVersionOf(spec)) ?? types.lookup(spec.type))?.type;
  return type && typeToRun(type, spec);
}

/**
 * Whether this node is temporary and must not claim the task. It hands over its vote first, because
 * the vote on a `rerun` task cannot move while its only voter runs it.
 */
export function declines({ ports, options, session }: WallTimeDeps, record: TaskRecord): boolean {
  if (session.temporary === undefined) return false;
  if (votersOf(record).includes(options.nodeId)) return true;
  const timeoutMs = timeoutOf(ports, record.decided.spec) ?? 0;
  return whyOutlasts(timeoutMs, session.temporary, ports.clock.now()) !== undefined;
}

/** Set if the node could run the task, except that too little of its wall time is left. */
export function whyOutlastsNode(
  { ports, members }: WallTimeDeps,
  { decided: { spec } }: TaskRecord,
  node: NodeId,
): string | undefined {
  const temporary = members.find(node)?.member.temporary;
  const timeoutMs = temporary && timeoutOf(ports, spec);
  const why =
    timeoutMs === undefined ? undefined : whyOutlasts(timeoutMs, temporary, ports.clock.now());
  return why !== undefined && members.eligible(needsOf(spec)).includes(node) ? why : undefined;
}
