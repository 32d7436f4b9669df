// Passes a checkpoint on to the member that replaces its own. @see
// docs/protocol.md#checkpoint-files

import { undefinedIf } from "../../../core/errors.ts";
import { stillCounts } from "../../../core/group/rounds.ts";
import type { TaskId } from "../../../core/ids.ts";
import { keptCheckpoint } from "../../../core/older-data/unkept-checkpoint.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import { passedOn } from "../../../core/spec/checkpoint.ts";
import { finalOutcome } from "../../../core/task/late-outcome.ts";
import { ownState } from "../../../core/task/state.ts";
import { newestCheckpoint } from "../../execution/newest-checkpoint.ts";
import type { InputsDeps } from "../inputs.ts";

type Deps = Pick<InputsDeps, "replica" | "plans" | "options" | "members">;

/** The first record of a member of `group`, with the checkpoint that it resumes from. */
export async function withCheckpoint(
  deps: Deps,
  group: TaskRecord,
  member: TaskRecord,
): Promise<TaskRecord> {
  const last = await predecessorOf(deps, member, group);
  // This node may have missed the last save of an attempt that was lost, and older files are gone.
  const mayBeOld = last?.checkpoint?.tree !== undefined && finalOutcome(last)?.kind === "lost";
  const checkpoint = keptCheckpoint(
    (mayBeOld ? await newestCheckpoint(deps, last) : last)?.checkpoint,
  );
  if (checkpoint === undefined) return member;
  return { ...member, checkpoint: passedOn(checkpoint) };
}

/** The task whose work `record` continues. `group` is undefined unless it is a member. */
async function predecessorOf(
  deps: Deps,
  record: TaskRecord,
  group: TaskRecord | undefined,
): Promise<TaskRecord | undefined> {
  const { member, freshIn } = record.decided.spec;
  if (group && member?.gang && record.retryOf === undefined)
    return read(deps, (await replacedRanks(deps, group))?.[member.index ?? 0]);
  const last = await read(deps, record.retryOf);
  if (last === undefined) return undefined;
  const isContinued = group
    ? await isContinuedIn(deps, group, last)
    : freshIn === undefined && ownState(last) !== "SUCCESS";
  return isContinued ? last : undefined;
}

/** False if the step has had other inputs, or a fresh retry, since the member was created. */
async function isContinuedIn(
  { plans }: Deps,
  group: TaskRecord,
  last: TaskRecord,
): Promise<boolean> {
  const { spec } = group.decided;
  const { member } = last.decided.spec;
  const plan = await plans.of(spec);
  const number = plan.findIndex(({ name }) => name === (member?.step ?? ""));
  const step = plan[number];
  if (step === undefined || (member?.round ?? 0) < (spec.freshIn ?? 0)) return false;
  return stillCounts(spec.progress, { number, step }, member ?? {});
}

/** The last members of the gang that this one replaces, as a step or in a forced retry. */
async function replacedRanks(deps: Deps, gang: TaskRecord): Promise<readonly TaskId[] | undefined> {
  if (gang.retryOf === undefined) return undefined;
  const last = await predecessorOf(deps, gang, await read(deps, gang.decided.spec.member?.group));
  return last && (last.decided.spec.progress?.gang?.members ?? replacedRanks(deps, last));
}

async function read({ replica }: Deps, id: TaskId | undefined): Promise<TaskRecord | undefined> {
  const record = id && (await replica.fetch(id).catch(undefinedIf("RECORD_DAMAGED")));
  return record?.removed ? undefined : record;
}
