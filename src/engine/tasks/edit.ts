import { withChanger, withEditor } from "../../core/access/caller.ts";
import type { Changer } from "../../core/access/owner.ts";
import { BlanketError } from "../../core/errors.ts";
import { pipelinesFeature } from "../../core/features.ts";
import { answered } from "../../core/group/approval.ts";
import { arrayPlan } from "../../core/group/plan.ts";
import { hexOf, shortIdDigits, type TaskId } from "../../core/ids.ts";
import { assertNotPack, assertPackable } from "../../core/pack/refusals.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import type { Command } from "../../core/register/commands.ts";
import type { Revisions } from "../../core/register/revision.ts";
import type { ClaimedValue, Content, OpenValue } from "../../core/register/value.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { isAdmin } from "../../core/rights/privacy.ts";
import { changesWhatRuns } from "../../core/rights/restriction.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import type { Approval } from "../../core/spec/progress.ts";
import { requiring, specHash, type TaskSpec } from "../../core/spec/spec.ts";
import { assertKeepsMembers, changedFields, type TaskEdit } from "../../core/task/edit.ts";
import { ownState } from "../../core/task/state.ts";
import { underRights } from "../access/task-rights.ts";
import { createKeyedQueue, type KeyedQueue } from "../base/keyed-queue.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Decisions } from "../consensus/decisions.ts";
import { isOnlyVoter } from "../consensus/only-voter.ts";
import type { Picker } from "../dispatch/picker.ts";
import { replicateBlobs } from "../files/replicate-blobs.ts";
import { assertNodeSupports } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import type { CleanupIndex } from "../replica/cleanup-index.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import { assertSpecSize } from "../submission/submission-spec.ts";
import { editedUnderTimeoutMax } from "../submission/timeout-max.ts";
import { type AmendDeps, amendedSpec, askOwner, assertMayExtend, isAmendment } from "./amend.ts";
import { assertRevisionOf, decide, illegal, liveTask, type Action } from "./change-task.ts";
import { checkEdited, type CheckEditDeps, completedEdit } from "./check-edit.ts";
import { editedSpec } from "./edited-spec.ts";

interface EditorDeps extends CheckEditDeps, AmendDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly cleanupIndex: CleanupIndex;
  readonly decisions: Decisions;
  readonly picker: Picker;
}

/**
 * Edits tasks, mostly before their claim. The voters decide each edit, and a claim names the
 * revision that it applies to, so the task always runs with the last accepted edit.
 */
export interface Editor {
  /**
   * If `revisions` is given, the edit applies only if the task is at one of those revisions.
   * @throws TRANSITION_ILLEGAL if the task was claimed, unless `isAmendment`
   * @throws TASK_CHANGED if the task is at another revision
   */
  edit(
    id: TaskId,
    edit: TaskEdit,
    revisions?: Revisions,
    by?: string,
    changer?: Changer,
  ): Promise<TaskRecord>;
  /** @throws TRANSITION_ILLEGAL, TASK_CHANGED */
  setPaused(id: TaskId, paused: boolean, revisions?: Revisions): Promise<TaskRecord>;
  /** Decides that a group is cancelled. Its voters then cancel the members, and close it. */
  cancelGroup(id: TaskId, revisions: Revisions): Promise<TaskRecord>;
  /** Decides that a run stops all steps but its `always` steps. */
  teardown(id: TaskId, revisions: Revisions): Promise<TaskRecord>;
  /** Records the answer to a step's question. @throws TRANSITION_ILLEGAL if it is not open */
  answer(id: TaskId, step: number, answer: NonNullable<Approval["answer"]>): Promise<TaskRecord>;
  /** The spec of a task or array with a checked edit, for a retry. @throws as `edit` does */
  edited(spec: TaskSpec, edit: TaskEdit): Promise<TaskSpec>;
}

/** The proposed content and pause flag, and the register value that they are based on. */
interface Draft {
  readonly value: OpenValue | ClaimedValue;
  readonly content: Content;
  readonly paused: boolean;
}

/** A change to a task that can be reapplied to any revision. */
interface Change {
  readonly action: Action;
  /** The error for a task that can no longer be changed this way. */
  tooLate(record: TaskRecord): BlanketError;
  /** Throws if the change does not apply to the local copy of the record. */
  draft(record: TaskRecord): Draft;
  /** `prepare` copies files, which can take minutes. */
  readonly hasFiles?: boolean;
  /** Checks and preparations that must succeed before the vote. */
  prepare?(draft: Draft, record: TaskRecord): Promise<void>;
}

/** Limits retries under other nodes' edits. Each retry starts from the latest revision. */
const triesMax = 8;
/** A busy group edits itself all the time. */
const groupTriesMax = 64;

export function createEditor(deps: EditorDeps): Editor {
  const queue = createKeyedQueue<LiveTask>();
  const apply = (id: TaskId, change: Change) => applyChange(deps, queue, id, change);
  return {
    async edit(id, given, revisions, by, changer) {
      const before = deps.replica.live(id)?.working.decided;
      const edit =
        before?.value.phase === "OPEN" ? await completedEdit(deps, before.spec, given) : given;
      return apply(id, editChange(deps, edit, revisions, { ...changer, by }));
    },
    setPaused: async (id, paused, revisions) => apply(id, pauseChange(paused, revisions)),
    cancelGroup: async (id, revisions) =>
      apply(
        id,
        groupChange(deps, "cancelled", revisions, ({ decided: { spec, value } }) => ({
          ...spec,
          cancelledIn: value.n,
        })),
      ),
    teardown: async (id, revisions) =>
      apply(
        id,
        groupChange(deps, "cancelled", revisions, ({ decided }) => tornDown(decided.spec)),
      ),
    answer: async (id, step, answer) =>
      apply(
        id,
        groupChange(deps, "edited", undefined, (record) => answered(record, step, answer)),
      ),
    async edited(before, given) {
      const edit = await completedEdit(deps, before, given);
      const spec = editedSpec(deps, before, edit);
      if (spec.array?.pack) assertPackable(arrayPlan(spec, spec.array));
      await checkEdited(deps, spec, edit);
      return spec;
    },
  };
}

/** This node's changes to a task take turns, because only one can win each revision. */
async function applyChange(
  deps: EditorDeps,
  queue: KeyedQueue<LiveTask>,
  id: TaskId,
  change: Change,
): Promise<TaskRecord> {
  const task = await liveTask(deps, id, change.action, change.tooLate);
  assertNotInGang(task.working, change.action);
  if (change.action === "edited")
    assertNotPack(
      task.working,
      "edited",
      "cancel its group, and pass the changes to `blanket retry`",
    );
  // Other changes must not wait for the copy. In its turn, this one only confirms it.
  if (change.hasFiles)
    await change.prepare?.(await draftWithRefresh(deps, task, change), task.working);
  return queue.run(task, () => propose(deps, task, change));
}

async function propose(deps: EditorDeps, task: LiveTask, change: Change): Promise<TaskRecord> {
  const { picker } = deps;
  const { id } = task;
  const isBusy = task.working.decided.spec.progress !== undefined;
  for (let tries = 0; tries < (isBusy ? groupTriesMax : triesMax); tries += 1) {
    const draft = await draftWithRefresh(deps, task, change);
    await change.prepare?.(draft, task.working);
    const { content } = draft;
    const command = commandFor(draft, hexOf(deps.ports.random.bytes(8)), change.action);
    const decided = decide(deps, task, { command, content }, change.action);
    // The task is still queued under its old requirements.
    picker.withdraw(id);
    try {
      const { applied, record } = await decided;
      if (applied) return record;
    } finally {
      picker.withdraw(id);
      picker.reconsider(id);
    }
  }
  throw editConflict(task.working);
}

function commandFor({ value, content, paused }: Draft, op: string, action: Action): Command {
  const change = { op, rev: value.rev, specHash: content.hash };
  if (value.phase === "CLAIMED") return { kind: "amend", ...change, n: value.n };
  return {
    kind: "edit",
    ...change,
    paused,
    ...(value.cleanup && { cleaned: value.cleanup.attempt }),
    ...(value.restored && action === "paused" && { keepsPause: true as const }),
  };
}

/** The other members would hold their slots for one that is paused or needs other nodes. */
function assertNotInGang({ id, decided }: TaskRecord, action: Action): void {
  const { member } = decided.spec;
  if (member?.gang === undefined) return;
  const gang = `the gang ${member.group.slice(0, shortIdDigits)}`;
  const advice =
    action === "edited" ? `cancel ${gang} and submit it again` : `change ${gang} instead`;
  throw new BlanketError(
    "TRANSITION_ILLEGAL",
    `${id} is a member of a gang, so it cannot be ${action} alone; ${advice}.`,
    { id, parent: member.group },
  );
}

/** The local record may be stale, so a rejected draft is retried after a quorum read. */
async function draftWithRefresh(deps: EditorDeps, task: LiveTask, change: Change): Promise<Draft> {
  try {
    return change.draft(task.working);
  } catch (error) {
    const isRejection = error instanceof BlanketError;
    if (!isRejection || isOnlyVoter(deps.options.nodeId, task.working)) throw error;
    await deps.decisions.decide(task, { command: { kind: "read" } });
    return change.draft(task.working);
  }
}

function pauseChange(paused: boolean, revisions: Revisions): Change {
  const action = paused ? "paused" : "resumed";
  const tooLate = (record: TaskRecord): BlanketError => illegal(record, action);
  return {
    action,
    tooLate,
    draft(record) {
      const { value, spec } = record.decided;
      if (value.phase !== "OPEN") throw tooLate(record);
      assertRevisionOf(record, revisions);
      const replacesRestore = paused && value.restored === "active";
      if (value.paused === paused && !replacesRestore) throw tooLate(record);
      return { value, content: { hash: value.specHash, spec }, paused };
    },
  };
}

/** A cancellation also resumes the group, or it could not close. */
function groupChange(
  { ports }: EditorDeps,
  action: Action,
  revisions: Revisions,
  next: (record: TaskRecord) => TaskSpec,
): Change {
  return {
    action,
    tooLate: (record) => illegal(record, action),
    draft(record) {
      const { value } = record.decided;
      if (value.phase !== "OPEN") throw illegal(record, action);
      assertRevisionOf(record, revisions);
      const spec = next(record);
      const paused = value.paused && action !== "cancelled";
      return { value, content: { hash: specHash(ports.hash, spec), spec }, paused };
    },
  };
}

function tornDown(spec: TaskSpec): TaskSpec {
  const progress = spec.progress && ({ teardown: "cancelled", ...spec.progress } as const);
  return requiring({ ...spec, ...(progress && { progress }) }, pipelinesFeature);
}

function editChange(
  deps: EditorDeps,
  edit: TaskEdit,
  revisions: Revisions,
  { by, rights, editor, scope }: Changer & { readonly by: string | undefined },
): Change {
  const tooLate = (record: TaskRecord): BlanketError => alreadyClaimed(deps, record);
  function contentOf(edited: TaskSpec): Content {
    const isNewWork = changesWhatRuns(changedFields(edit));
    const limited = isNewWork ? underRights(edited, rights) : edited;
    const spec = withEditor(withChanger(limited, by), editor);
    return { hash: specHash(deps.ports.hash, spec), spec };
  }
  return {
    action: "edited",
    tooLate,
    draft(record) {
      const { value } = record.decided;
      const bounded = (spec: TaskSpec) => editedUnderTimeoutMax(deps, record, spec, edit, rights);
      if (value.phase === "CLAIMED" && isAmendment(record.decided.spec, edit)) {
        assertRevisionOf(record, revisions);
        const amended = bounded(amendedSpec(deps, record, edit));
        if (!isAdmin({ scope })) assertMayExtend(deps, record, value.owner, amended);
        return { value, content: contentOf(amended), paused: false };
      }
      if (value.phase !== "OPEN") throw tooLate(record);
      assertRevisionOf(record, revisions);
      assertCleanedUp(deps, record);
      const before = record.decided.spec;
      assertNodeSupports(deps, before);
      if (isGroup(before)) assertKeepsMembers(record.id, before, edit);
      const content = contentOf(bounded(editedSpec(deps, before, edit)));
      return { value, content, paused: value.paused };
    },
    hasFiles: (edit.files ?? []).length > 0,
    prepare: (draft, record) => prepare(deps, record, draft, edit),
  };
}

function assertCleanedUp({ cleanupIndex }: EditorDeps, record: TaskRecord): void {
  const cleanup = cleanupIndex.unended(record);
  if (cleanup === undefined) return;
  const { id } = record;
  throw new BlanketError(
    "TRANSITION_ILLEGAL",
    `${id} cannot be edited until the cleanup of its last attempt has ended; pause it, run \`blanket wait ${cleanup.slice(0, 8)}\`, and try again.`,
    { id, cleanup },
  );
}

/** Validates the edited spec and copies new uploads to a quorum of the voters. */
async function prepare(
  deps: EditorDeps,
  record: TaskRecord,
  { value, content: { spec } }: Draft,
  edit: TaskEdit,
): Promise<void> {
  await checkEdited(deps, spec, edit);
  if (spec.progress === undefined) assertSpecSize(spec);
  if (value.phase === "CLAIMED") {
    const { timeoutMs } = edit;
    if (typeof timeoutMs === "number") await askOwner(deps, value.owner, record.id, timeoutMs);
    return;
  }
  const { files = [] } = edit;
  if (await replicateBlobs(deps, votersOf(record), files)) return;
  const { id } = record;
  throw new BlanketError(
    "TASK_UNDECIDED",
    `the files of ${id} could not be copied to a quorum of its voters, so the edit was not applied; try again.`,
    { id },
  );
}

/** The error for an edit that comes after the claim. It names the owner and the start time. */
function alreadyClaimed({ members }: EditorDeps, record: TaskRecord): BlanketError {
  const { value } = record.decided;
  const owner = value.phase === "CLAIMED" || value.phase === "CLOSED" ? value.owner : undefined;
  const started = record.started[value.n];
  const isStartUnknown = started === undefined && value.phase === "CLOSED";
  if (owner === undefined || isStartUnknown) return illegal(record, "edited");
  const [node, state] = [members.nameOf(owner), ownState(record)];
  const startedAt = started === undefined ? null : rfc3339(started.at);
  const advice =
    value.phase === "CLAIMED"
      ? "change only the sharing of its ports, its checkpoint paths, name, labels or timeout, or "
      : "";
  const when = startedAt === null ? "just now" : `and started it at ${startedAt}`;
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `${record.id} is ${state} and can no longer be edited: ${node} claimed it ${when}; ${advice}submit a new task instead.`,
    { id: record.id, state, node, startedAt },
  );
}

function editConflict({ id, decided }: TaskRecord): BlanketError {
  const revision = decided.value.rev;
  return new BlanketError(
    "TASK_CHANGED",
    `${id} keeps being changed by other requests, so this edit was not applied; review revision ${revision} and edit it again.`,
    { id, revision },
  );
}
