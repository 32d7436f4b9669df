import { BlanketError } from "../../core/errors.ts";
import { missingFeatures } from "../../core/features.ts";
import { hexOf, type TaskId } from "../../core/ids.ts";
import type { Content, OpenValue } from "../../core/register/value.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { editSpec, type TaskEdit } from "../../core/task/edit.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import { specHash, type TaskSpec } from "../../core/task/spec.ts";
import { ownState } from "../../core/task/state.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Decisions } from "../consensus/decisions.ts";
import { isOnlyVoter } from "../consensus/only-voter.ts";
import type { Picker } from "../dispatch/picker.ts";
import { replicateBlobs } from "../files/replicate-blobs.ts";
import { assertNodeSupports, assertClusterSupports } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import { checkedSpec } from "../submission/checked-spec.ts";
import { refuseTooLarge } from "../submission/submission-spec.ts";
import { decide, illegal, liveTask, type Action } from "./change-task.ts";

interface EditorDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly decisions: Decisions;
  readonly picker: Picker;
}

/**
 * What users change of a task until it is claimed. Its voters decide about each edit, and a claim
 * names the revision that it is for: what runs is what the last accepted edit said.
 */
export interface Editor {
  /**
   * With `revisions` only where the task's is one of these.
   * @throws TRANSITION_ILLEGAL once it is claimed, saying by whom and when
   * @throws TASK_CHANGED where it has another revision
   */
  edit(id: TaskId, edit: TaskEdit, revisions?: readonly number[]): Promise<TaskRecord>;
  /** @throws TRANSITION_ILLEGAL */
  setPaused(id: TaskId, paused: boolean): Promise<TaskRecord>;
}

/** What a task is to become, and the value that this was made from. */
interface Draft {
  readonly value: OpenValue;
  readonly content: Content;
  readonly paused: boolean;
}

/** A change of an open task, to be made on whatever revision stands. */
interface Change {
  /** What is done to it: "edited". */
  readonly action: Action;
  /** Why it can't be done any more. */
  tooLate(record: TaskRecord): BlanketError;
  /** Throws why it can't be done to the task as it is known here. */
  draft(record: TaskRecord): Draft;
  /** What must hold before voters are asked. */
  prepare?(draft: Draft, record: TaskRecord): Promise<void>;
}

/** Others may edit at the same time: each try starts from what they have made of the task. */
const triesMax = 8;

export function createEditor(deps: EditorDeps): Editor {
  return {
    edit: async (id, edit, revisions) => make(deps, id, editing(deps, edit, revisions)),
    setPaused: async (id, paused) => make(deps, id, pausing(paused)),
  };
}

async function make(deps: EditorDeps, id: TaskId, change: Change): Promise<TaskRecord> {
  const { picker } = deps;
  const task = await liveTask(deps, id, change.action, change.tooLate);
  for (let tries = 0; tries < triesMax; tries += 1) {
    const draft = await draftSurely(deps, task, change);
    await change.prepare?.(draft, task.working);
    const { value, content, paused } = draft;
    const op = hexOf(deps.ports.random.bytes(8));
    const command = { kind: "edit", op, rev: value.rev, specHash: content.hash, paused } as const;
    const decided = decide(deps, task, { command, content }, change.action);
    // It stands in line by what it needed before.
    picker.withdraw(id);
    try {
      const { applied, record } = await decided;
      if (applied) return record;
    } finally {
      picker.withdraw(id);
      picker.reconsider(id);
    }
  }
  throw changedMeanwhile(task.working, "is being changed by others all the time");
}

/** What this node knows may be behind what was decided elsewhere a moment ago. */
async function draftSurely(deps: EditorDeps, task: LiveTask, change: Change): Promise<Draft> {
  try {
    return change.draft(task.working);
  } catch (error) {
    const isRefusal = error instanceof BlanketError;
    if (!isRefusal || isOnlyVoter(deps.options.nodeId, task.working)) throw error;
    await deps.decisions.decide(task, { command: { kind: "read" } });
    return change.draft(task.working);
  }
}

function pausing(paused: boolean): Change {
  const action = paused ? "paused" : "resumed";
  const tooLate = (record: TaskRecord): BlanketError => illegal(record, action);
  return {
    action,
    tooLate,
    draft(record) {
      const { value, spec } = record.decided;
      if (value.phase !== "OPEN" || value.paused === paused) throw tooLate(record);
      return { value, content: { hash: value.specHash, spec }, paused };
    },
  };
}

function editing(
  deps: EditorDeps,
  edit: TaskEdit,
  revisions: readonly number[] | undefined,
): Change {
  const tooLate = (record: TaskRecord): BlanketError => locked(deps, record);
  return {
    action: "edited",
    tooLate,
    draft(record) {
      const { value } = record.decided;
      if (value.phase !== "OPEN") throw tooLate(record);
      if (revisions?.includes(value.rev) === false) {
        throw changedMeanwhile(record, "was changed since you looked");
      }
      const before = record.decided.spec;
      assertNodeSupports(deps, before);
      const spec = editSpec(before, edit);
      assertClusterSupports(deps, { requires: missingFeatures(spec, before.requires) });
      const content = { hash: specHash(deps.ports.hash, spec), spec };
      return { value, content, paused: value.paused };
    },
    prepare: ({ content }, record) => prepare(deps, record, content.spec, edit),
  };
}

/** It could run as it is to be, and a majority of its voters has its uploads. */
async function prepare(
  deps: EditorDeps,
  record: TaskRecord,
  spec: TaskSpec,
  edit: TaskEdit,
): Promise<void> {
  if (edit.environment !== undefined) {
    const { type, environment, tags, files, submittedBy } = spec;
    await checkedSpec(deps, { type, environment, tags, files }, submittedBy);
  }
  refuseTooLarge(spec);
  const { files = [] } = edit;
  if (await replicateBlobs(deps, votersOf(record), files)) return;
  const { id } = record;
  throw new BlanketError(
    "TASK_UNDECIDED",
    `too few of the nodes that decide about ${id} could take its files, and it stays as it was; try again.`,
    { id },
  );
}

/** A task is locked when it is executed, not when it is added. */
function locked({ members }: EditorDeps, record: TaskRecord): BlanketError {
  const { value } = record.decided;
  const owner = value.phase === "CLAIMED" || value.phase === "CLOSED" ? value.owner : undefined;
  const started = record.started[value.n];
  const isUntold = started === undefined && value.phase === "CLOSED";
  if (owner === undefined || isUntold) return illegal(record, "edited");
  const [node, state] = [members.nameOf(owner), ownState(record)];
  const startedAt = started === undefined ? null : rfc3339(started.at);
  const when = startedAt === null ? "just now" : `and started it at ${startedAt}`;
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `${record.id} is ${state} and can't be edited any more: ${node} claimed it ${when}; submit another one instead.`,
    { id: record.id, state, node, startedAt },
  );
}

function changedMeanwhile({ id, decided }: TaskRecord, how: string): BlanketError {
  const revision = decided.value.rev;
  return new BlanketError(
    "TASK_CHANGED",
    `${id} ${how}, and this edit was not made; look at it (revision ${revision}) and edit it again.`,
    { id, revision },
  );
}
