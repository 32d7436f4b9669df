import type { TaskRecord } from "../../../src/core/record/record.ts";
import type { GangTry } from "../../../src/core/spec/gang-try.ts";
import { isGroup } from "../../../src/core/spec/kinds.ts";
import type { Progress } from "../../../src/core/spec/progress.ts";
import { isFinal, ownState, type TaskState } from "../../../src/core/task/state.ts";

/** All that has reached any disk about one task. */
export interface Stored {
  /** The newest version. */
  record: TaskRecord;
  /** Every final state that it has had. A late outcome or a retry of a group adds another. */
  readonly ends: Set<TaskState>;
  /** Of all rounds and of the runs that it continues, in the order in which they reached a disk. */
  readonly members: Stored[];
  readonly group: Stored | undefined;
  /** Of a gang: the newest state of each try, by its number. */
  readonly tries: Map<number, GangTry>;
  /** Of a gang's member: the attempts that have reached the barrier. */
  readonly readyAttempts: Set<number>;
  /** Of a gang's member: the variables with which its command last started. */
  environment?: Readonly<Record<string, string>>;
  /** The texts of its checkpoints. */
  readonly checkpoints: Set<string>;
  /** Of a group: some state of each round. It says which earlier members count in that round. */
  readonly rounds: Map<number, Progress>;
  /** The marks that answers and retries with changes have left in it. */
  readonly marks: Set<string>;
  /** Whether every copy that shows its end has a checkpoint. Unset until it has ended. */
  alwaysEndedSaved?: boolean;
  /** Of a group: it continues a run that was given up with `--force`. */
  isForcedCopy?: boolean;
}

/** Follows tasks to the disks, and links members to their groups. */
export interface GroupBook {
  get(id: string): Stored | undefined;
  all(): readonly Stored[];
  /** Returns the task's entry, and what this record is the first to show. */
  store(record: TaskRecord): { task: Stored; isNew: boolean; isNewer: boolean };
}

export function createGroupBook(): GroupBook {
  const tasks = new Map<string, Stored>();
  return {
    get: (id) => tasks.get(id),
    all: () => [...tasks.values()],
    store(record) {
      const known = tasks.get(record.id);
      const group = tasks.get(record.decided.spec.member?.group ?? "");
      const task: Stored = known ?? {
        record,
        ends: new Set(),
        members: [],
        group,
        tries: new Map(),
        readyAttempts: new Set(),
        checkpoints: new Set(),
        rounds: new Map(),
        marks: new Set(),
      };
      if (known === undefined) group?.members.push(task);
      tasks.set(record.id, task);
      const isNewer = record.decided.value.seq > task.record.decided.value.seq;
      if (isNewer) task.record = record;
      adoptEarlier(task, tasks);
      noteRound(task, record);
      const gang = task.record.decided.spec.progress?.gang;
      if (gang !== undefined) task.tries.set(gang.number, gang);
      if (record.ready !== undefined) task.readyAttempts.add(record.ready.attempt);
      if (record.checkpoint !== undefined) task.checkpoints.add(record.checkpoint.text);
      const state = ownState(record);
      if (isFinal(state)) {
        task.ends.add(state);
        task.alwaysEndedSaved = (task.alwaysEndedSaved ?? true) && record.checkpoint !== undefined;
      }
      return { task, isNew: known === undefined, isNewer };
    },
  };
}

function noteRound({ rounds, marks }: Stored, { decided: { spec } }: TaskRecord): void {
  if (!isGroup(spec)) return;
  if ("CHANGE" in spec.environment) marks.add(spec.environment["CHANGE"]);
  if (spec.progress === undefined) return;
  rounds.set(roundOf(spec.progress), spec.progress);
  for (const { answer } of Object.values(spec.progress.approvals ?? {}))
    if (answer !== undefined) marks.add(answer.by);
}

/** The round that this state belongs to, even if it has yet to begin. */
export function roundOf({ round, plannedRound }: Progress): number {
  return plannedRound ?? round;
}

/** The submission that the task comes from. Members and copies share it. */
export function orderOf(task: Stored): string | undefined {
  return specOf(task).environment["ORDER"];
}

function adoptEarlier({ record, members }: Stored, tasks: ReadonlyMap<string, Stored>): void {
  const resumed = tasks.get(record.decided.spec.progress?.earlier?.at(-1) ?? "");
  members.unshift(...(resumed?.members.filter((each) => !members.includes(each)) ?? []));
}

/** The task, its group, that group's group, and so on. */
export function lineOf(task: Stored | undefined): readonly Stored[] {
  return task === undefined ? [] : [task, ...lineOf(task.group)];
}

export function specOf({ record }: Stored) {
  return record.decided.spec;
}

/** A member's place in its group. A plain array has the step "", and a single task the index 0. */
export function placeOf(member: Stored): { step: string; index: number; round: number } {
  const { step = "", index = 0, round = 0 } = specOf(member).member ?? {};
  return { step, index, round };
}

/** The members of a step, up to and including `round`. */
export function membersOf(group: Stored, step: string, round = Infinity): readonly Stored[] {
  return group.members.filter(
    (each) => placeOf(each).step === step && placeOf(each).round <= round,
  );
}

/**
 * Whether the group has to take the member into account. A run that was given up may go on beyond a
 * partition, so its copy may know any part of the members that it inherits.
 */
export function mustKnow(group: Stored, member: Stored): boolean {
  return group.isForcedCopy !== true || member.group === group;
}

/** Whether a retry has opened the group again, so that it may have several ends. */
export function wasReopened(task: Stored | undefined): boolean {
  return task !== undefined && isGroup(specOf(task)) && task.record.decided.value.n > 0;
}
