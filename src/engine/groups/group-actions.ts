import { withChanger, withEditor } from "../../core/access/caller.ts";
import { isLimited } from "../../core/access/owner.ts";
import { sameData } from "../../core/compare.ts";
import { BlanketError } from "../../core/errors.ts";
import { pipelinesFeature } from "../../core/features.ts";
import { countEnds } from "../../core/group/advance.ts";
import { reopened } from "../../core/group/reopen.ts";
import { retryViews, type StepChange } from "../../core/group/rounds.ts";
import type { RetryOptions, StepRetryView } from "../../core/group/view.ts";
import { shortIdDigits, type TaskId } from "../../core/ids.ts";
import { assertSendable } from "../../core/peer/record-size.ts";
import { type TaskRecord, votersOf, hasBegun } from "../../core/record/record.ts";
import { isGang } from "../../core/spec/kinds.ts";
import { requiring, type TaskSpec } from "../../core/spec/spec.ts";
import { withoutTimes } from "../../core/spec/user-fields.ts";
import { ownState } from "../../core/task/state.ts";
import { withStayOfRetry } from "../../core/task/stay.ts";
import { underRights } from "../access/task-rights.ts";
import { isStranded } from "../consensus/take-over.ts";
import { fetchUploads, whyUploadsDeleted } from "../files/open-upload.ts";
import { replicateBlobs } from "../files/replicate-blobs.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import type { MemberStates } from "../query/member-states.ts";
import { continuedBy } from "../replica/continued-by.ts";
import { isUnattendedTask } from "../replica/root-task.ts";
import { type StoreOnQuorumDeps, storeOnQuorum } from "../replication/store-on-quorum.ts";
import { assertSpecSize } from "../submission/submission-spec.ts";
import { retriedUnderTimeoutMax } from "../submission/timeout-max.ts";
import type { InputsDeps } from "./inputs.ts";
import { propose, type ProposeDeps } from "./propose.ts";
import { type ReplanDeps, revisedSpec } from "./replan.ts";
import { repeatAdvice, withPathsChecked } from "./retry/from-paths.ts";
import { plannedRound, withProgress } from "./retry/renumbering.ts";
import { stepChanges } from "./step-changes.ts";
import type { TaskTakeover } from "./task-takeover.ts";

export interface RetryGroupDeps extends ReplanDeps, StoreOnQuorumDeps, ProposeDeps {
  readonly memberStates: MemberStates;
  readonly taskTakeover: TaskTakeover;
}

interface Retried {
  readonly record: TaskRecord;
  readonly steps: readonly StepRetryView[];
}

/** Tries to store a round's plan. A try fails only if it collides with another change. */
const planTriesMax = 4;

/** Other nodes may delete a group that is this close to the end of its retention. */
const retentionMarginMs = 600_000;

/**
 * Whether a retry continues the group. One that never started, or ran elsewhere, is copied instead.
 */
export function isResumable({ decided, forced, imported }: TaskRecord): boolean {
  return (
    decided.spec.progress !== undefined &&
    decided.value.phase === "CLOSED" &&
    !forced &&
    (imported === undefined || imported.isRestored === true)
  );
}

/**
 * Reopens an ended group, which then runs what did not succeed and what has changed.
 * `inTurn` gets the part that stores the planned retry, and may refuse it.
 * @throws TRANSITION_ILLEGAL, TASK_UNDECIDED, NODE_SYNCING, and the errors of `revisedSpec`
 */
export async function retryGroup(
  deps: RetryGroupDeps,
  group: TaskRecord,
  options: RetryOptions,
  inTurn: (start: () => Promise<Retried>) => Promise<Retried>,
): Promise<Retried> {
  const { members } = deps;
  const { decided } = group;
  assertRetryable(deps, group);
  if (isStranded(members, group) && !options.isDryRun)
    return retryGroup(deps, await takenOver(deps, group), options, inTurn);
  const { spec, steps, isPlain } = await planRetry(deps, group, options);
  if (ownState(group) === "SUCCESS" && !steps.some(({ action }) => action === "run")) {
    const advice = repeatAdvice(await deps.plans.of(decided.spec), group);
    throw refused(group, `succeeded, so it has nothing to retry; ${advice}`);
  }
  // Its members would wait for files that no node has.
  if ((await whyUploadsDeleted(deps, group)) !== undefined)
    await fetchUploads(deps, group, spec.files);
  if (options.isDryRun) return { record: group, steps };
  return inTurn(async () => ({ record: await reopen(deps, group, spec, isPlain), steps }));
}

async function reopen(
  deps: RetryGroupDeps,
  group: TaskRecord,
  spec: TaskSpec,
  isPlain: boolean,
): Promise<TaskRecord> {
  const { id, decided } = group;
  const next = reopened(group);
  const added = spec.files.filter((file) => !decided.spec.files.some((old) => sameData(old, file)));
  const isStored =
    (await replicateBlobs(deps, votersOf(next), added)) &&
    (await storeOnQuorum(deps, [next], votersOf(next)));
  if (isStored && ((await storePlan(deps, next, spec)) || isPlain))
    return (await deps.replica.fetch(id)) ?? next;
  assertSendable(next, { isProposed: true });
  throw new BlanketError(
    "TASK_UNDECIDED",
    `too few nodes confirmed the retry of ${id}, but it may still run${isPlain ? "" : ", perhaps without your changes"}; check the group before you try again.`,
    { id },
  );
}

function assertRetryable(deps: RetryGroupDeps, group: TaskRecord): void {
  const { replica, members } = deps;
  if (replica.isOver(group.id, members.time() + retentionMarginMs))
    throw refused(group, "is at or past the end of its retention; submit it again");
  const noQuorum = isStranded(members, group) ? undefined : members.whyUndecided(votersOf(group));
  if (noQuorum !== undefined)
    throw refused(group, `cannot be retried now: ${noQuorum}; try again later, or submit it again`);
  assertClusterSupports(deps, group.decided.spec);
}

/** Gives new voters to a group whose own were removed after it had ended. */
async function takenOver(deps: RetryGroupDeps, group: TaskRecord): Promise<TaskRecord> {
  await deps.taskTakeover.request(group.id);
  const record = await deps.replica.fetch(group.id);
  if (record && isResumable(record) && !isStranded(deps.members, record)) return record;
  throw refused(group, "has changed meanwhile; check it, and try again");
}

function refused(group: TaskRecord, problem: string): BlanketError {
  const { id } = group;
  return new BlanketError("TRANSITION_ILLEGAL", `${id} ${problem}.`, {
    id,
    state: ownState(group),
  });
}

/** `isPlain` says that the group's voters would do the same without this plan. */
async function planRetry(deps: RetryGroupDeps, group: TaskRecord, options: RetryOptions) {
  const { edit = {}, from = [], inherits } = options;
  if (edit.expires) throw refused(group, "has started, so it cannot expire; leave out expires");
  const timeless = withoutTimes(group.decided.spec);
  const fresh = options.isFresh && { freshIn: group.decided.value.n + 1 };
  const asked = { ...timeless, ...(inherits && { inherits }), ...fresh };
  // Members do not inherit types alone, and storing them would make this a retry with changes.
  const rights = isLimited(options.rights) ? options.rights : undefined;
  const revised = underRights(await revisedSpec(deps, group, asked, edit, options.items), rights);
  const limited = retriedUnderTimeoutMax(deps, revised, edit, options.rights);
  const spec = await withPathsChecked(deps, group, limited, from);
  const { progress: last, ...definition } = spec;
  if (last === undefined) throw refused(group, "has not started");
  const progress = countEnds(last, deps.memberStates.snapshot(last));
  const isEdited = from.length > 0 || !sameData(spec, timeless);
  if (isEdited) assertSpecSize(definition);
  const changes: readonly StepChange[] = isGang(spec)
    ? [{ was: 0 }]
    : await stepChanges(deps, group, progress, { spec, from });
  // Files in a step's directory change without any change of the spec.
  const isPlain = !isEdited && changes.every(({ reasons }) => !reasons?.changes?.length);
  if (!isPlain && progress.active.length > 0)
    throw refused(group, "has members that have not ended; try again when they have");
  const plans = [await deps.plans.of(timeless), await deps.plans.of(spec)] as const;
  // A gang keeps none of its members.
  const steps = retryViews(isGang(spec) ? { ...last, tallies: {} } : progress, ...plans, changes);
  const kept = withStayOfRetry(spec, await isUnattendedTask(deps.replica, options.task));
  const next = withChanger(withProgress(kept, progress), options.by);
  const planned = await plannedSpec(deps, group, next, changes);
  return { spec: withEditor(planned, options.editor), steps, isPlain };
}

/** The group's own spec if its voters must plan the round. */
async function plannedSpec(
  deps: RetryGroupDeps,
  group: TaskRecord,
  spec: TaskSpec,
  changes: readonly StepChange[],
): Promise<TaskSpec> {
  const { decided } = group;
  const [{ progress }, round] = [spec, decided.value.n + 1];
  if (progress === undefined) return decided.spec;
  if (isGang(spec)) return withProgress(spec, { ...progress, plannedRound: round });
  if (progress.active.length > 0) return decided.spec;
  const planned = await plannedRound(deps, group, progress, changes, round);
  return requiring(withProgress(spec, planned), pipelinesFeature);
}

/** The voters wait for this change before they begin the round. Returns whether it was decided. */
async function storePlan(deps: RetryGroupDeps, next: TaskRecord, spec: TaskSpec): Promise<boolean> {
  for (let tries = 0; tries < planTriesMax && spec !== next.decided.spec; tries += 1) {
    const base = deps.replica.live(next.id)?.working ?? (await deps.replica.fetch(next.id));
    if (base === undefined) return false;
    const { spec: current, value } = base.decided;
    if (value.specHash !== next.decided.value.specHash || hasBegun(base.decided)) {
      // A concurrent retry has the same effect if it had the same plan.
      const ignored = { progress: 0, changedBy: 0, editors: 0 };
      return sameData({ ...current, ...ignored }, { ...spec, ...ignored });
    }
    if ((await propose(deps, base, { spec })) !== undefined) return true;
  }
  return false;
}

/** A group counts on the records of its members, so they are retried and removed only with it. */
export function assertNotMember(
  { replica }: Pick<InputsDeps, "replica">,
  id: TaskId,
  command: "retry" | "rm",
): void {
  const { group, gang, pack } = replica.rows.get(id)?.details?.member ?? {};
  // Only its group has the items of a pack.
  const needsGroup = pack !== undefined && command === "retry";
  if (group === undefined || (replica.rows.get(group) === undefined && !needsGroup)) return;
  const rerun = gang === undefined ? "the members that failed" : "the whole gang";
  const effect =
    command === "rm"
      ? "removes it with the others"
      : `reruns ${rerun} once the group has ended, and \`cancel --force\` ends one that is HELD`;
  throw new BlanketError(
    "TRANSITION_ILLEGAL",
    `${id} is a member of a group; \`blanket ${command} ${group.slice(0, shortIdDigits)}\` ${effect}.`,
    { id, parent: group },
  );
}

/** The copy of a group that was given up counts on the members of the original. */
export function assertNotContinued({ replica }: Pick<InputsDeps, "replica">, id: TaskId): void {
  const copy = continuedBy(replica.rows, id);
  if (copy === undefined) return;
  throw new BlanketError(
    "TRANSITION_ILLEGAL",
    `${id} has members that its retry counts as its own; remove that first, with \`blanket rm ${copy.slice(0, shortIdDigits)}\`.`,
    { id },
  );
}
