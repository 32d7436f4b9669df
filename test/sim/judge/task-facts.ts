import type { NodeId, TaskId } from "../../../src/core/ids.ts";
import type { RunEnd } from "../../../src/core/store/journal.ts";
import type { TaskState } from "../../../src/core/task/state.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import type { Machine } from "../host/machine.ts";
import type { SimDisk } from "../host/sim-disk.ts";

/** A command that was really started. */
export interface SeenRun {
  readonly machine: Machine;
  /** The identity that the machine had then. */
  readonly node: NodeId;
  readonly attempt: number;
  readonly request: RunRequest;
  /** Virtual times. */
  readonly startedAt: number;
  endedAt?: number;
  /** Whether the task had lost its quorum before. */
  readonly isAfterQuorum: boolean;
  /** Of the last edit that its content has; absent where it was not edited. */
  readonly mark: string | undefined;
  /** Set once its machine has stored that it stops the attempt for this task. */
  preemptedBy?: TaskId;
  /** Absent while it runs; `cut` where the power went. */
  end: RunEnd | "cut" | undefined;
}

/** An edit that a node accepted. */
interface AcceptedEdit {
  readonly mark: string;
  readonly revision: number;
  /** How many attempts there had been. */
  readonly attempt: number;
}

/** A final state as a node said it. */
export interface ReportedOutcome {
  readonly state: TaskState;
  /** Virtual time. */
  readonly at: number;
}

/** All that was seen of a task from outside: starts, ends, questions and answers. */
export interface TaskFacts {
  readonly id: TaskId;
  /** In the order of their starts. */
  readonly runs: SeenRun[];
  readonly edits: AcceptedEdit[];
  /** Marks of edits that were answered as not made. */
  readonly refusedEdits: Set<string>;
  /** Nodes that have shown it. */
  readonly knownBy: Set<NodeId>;
  /** Ends that were told, by the id of the node that told them. */
  readonly ends: Map<string, ReportedOutcome>;
  /** Who voted on it when it was accepted. */
  voters: readonly NodeId[] | undefined;
  isStopAsked: boolean;
  /** With `--force`: it may be shown as LOST on the word of one node. */
  isForceAsked: boolean;
  isRemovalAsked: boolean;
  isRemoved: boolean;
  /** The disks that have stored its removal. */
  readonly removedOn: Set<SimDisk>;
  /** It was answered that it never started, and never will. */
  isNever: boolean;
  /** It was answered that it is paused, and nobody has asked since that it goes on. */
  isPaused: boolean;
  /** How often it was asked that it goes on. */
  resumes: number;
  /** Of those the ones that were not answered yet: any moment may be theirs. */
  openResumes: number;
}

/** What is known of all tasks. */
export interface TaskBook {
  of(id: string): TaskFacts;
  all(): Iterable<TaskFacts>;
}

export function createTaskBook(): TaskBook {
  const tasks = new Map<string, TaskFacts>();
  return {
    all: () => tasks.values(),
    of(id) {
      const there = tasks.get(id);
      if (there !== undefined) return there;
      const facts: TaskFacts = {
        id: id as TaskId,
        runs: [],
        edits: [],
        refusedEdits: new Set(),
        knownBy: new Set(),
        ends: new Map(),
        voters: undefined,
        isStopAsked: false,
        isForceAsked: false,
        isRemovalAsked: false,
        isRemoved: false,
        removedOn: new Set(),
        isNever: false,
        isPaused: false,
        resumes: 0,
        openResumes: 0,
      };
      tasks.set(id, facts);
      return facts;
    },
  };
}
