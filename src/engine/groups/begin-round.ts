import { sameData } from "../../core/compare.ts";
import { undefinedIf } from "../../core/errors.ts";
import { initialProgress } from "../../core/group/advance.ts";
import { hasOtherColumns } from "../../core/group/member-records.ts";
import type { Plan } from "../../core/group/plan.ts";
import { begun } from "../../core/group/rounds.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Progress } from "../../core/spec/progress.ts";
import { isTemporary, lagging } from "./availability.ts";
import { type ContinuationDeps, continuing } from "./retry/continuation.ts";
import { unplannedChanges } from "./step-changes.ts";

/**
 * The progress with which a group starts, or starts again. `before` has no active members.
 * @throws NODE_SYNCING, NODE_AWAY
 */
export async function beginRound(
  deps: ContinuationDeps,
  group: TaskRecord,
  plan: Plan,
  before: Progress | undefined,
): Promise<Progress> {
  const { spec, value } = group.decided;
  const start =
    before ??
    (await resumed(deps, group)) ??
    initialProgress(plan, value.n, deps.ports.clock.now());
  const timeoutMs = spec.array ? undefined : spec.workflow?.timeoutMs;
  const deadline = timeoutMs && { deadline: Math.round(deps.members.time()) + timeoutMs };
  const progress = begun(start, value.n, () => unplannedChanges(deps, group, start, plan));
  return { ...progress, ...deadline };
}

/** What a nested run keeps of the run that it replaces. Undefined if it starts from nothing. */
async function resumed(deps: ContinuationDeps, group: TaskRecord): Promise<Progress | undefined> {
  const { spec, value } = group.decided;
  const from: string[] = [];
  const last = await lastStarted(deps, group, from);
  const progress = last?.decided.spec.progress;
  if (last === undefined || progress === undefined) return undefined;
  if (progress.active.length > 0 && !last.forced) return undefined;
  if (!sameData(last.decided.spec.member?.item, spec.member?.item)) return undefined;
  if (hasOtherColumns(last.decided.spec, spec)) return undefined;
  try {
    return (await continuing(deps, last, progress, { spec, from, round: value.n })).progress;
  } catch (error) {
    if (isTemporary(error)) throw error;
    // The step that has the problem reports it when it is due.
    return undefined;
  }
}

/** Adds to `from` what the runs since then were to repeat. */
async function lastStarted(
  deps: ContinuationDeps,
  { decided, retryOf }: TaskRecord,
  from: string[],
): Promise<TaskRecord | undefined> {
  const { replica } = deps;
  from.push(...(decided.spec.repeats ?? []));
  if (!decided.spec.resumes || retryOf === undefined || replica.damaged.has(retryOf))
    return undefined;
  const last = await replica.fetch(retryOf).catch(undefinedIf("RECORD_DAMAGED"));
  if (last?.removed) return undefined;
  if (last === undefined || (last.decided.value.phase !== "CLOSED" && !last.forced))
    throw lagging(`the end of the run ${retryOf}`);
  return last.decided.spec.progress === undefined ? lastStarted(deps, last, from) : last;
}
