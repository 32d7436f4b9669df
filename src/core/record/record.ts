import type { Job } from "../driver/job.ts";
import type { Hash, NodeId, TaskId } from "../ids.ts";
import { initialValue, type Outcome, type Value } from "../register/value.ts";
import { type Checkpoint, checkpointFiles } from "../spec/checkpoint.ts";
import type { FileReference } from "../spec/file-reference.ts";
import { specHash, type TaskSpec } from "../spec/spec.ts";
import type { Chain } from "./chain.ts";
import type { Imported } from "./imported.ts";

/** The start of an attempt, as reported by its owner. */
export interface Started {
  /** Unix milliseconds on the owner's clock. */
  readonly at: number;
  readonly node: NodeId;
  readonly pid: number;
  /** The worker (slot) that ran the attempt. */
  readonly worker: string;
  /** Digest of the type file that ran. */
  readonly typeDigest: string;
  /** The effective timeout in milliseconds; 0 means none. */
  readonly timeoutMs: number;
  /** Variables that the type added to the task's own environment. */
  readonly typeEnvironment: Readonly<Record<string, string>>;
  readonly image?: string;
  /** The numbers of the task's ports, by name. */
  readonly ports?: Readonly<Record<string, number>>;
  /** The ids of its cards. Absent if it has none. */
  readonly gpus?: readonly string[];
}

/** By path or glob: a text that changes with the size or the time of its files. */
export type Stamps = Readonly<Record<string, string>>;

/** The files in a step's `cwd` that its text names, as they were when an attempt started. */
export interface NamedFiles {
  readonly attempt: number;
  readonly stamps: Stamps;
  /** The paths that come from `uses`. They may be directories. */
  readonly used: readonly string[];
}

/** The files that the task's next attempt starts with. */
export function startingFiles({ decided, checkpoint }: TaskRecord): readonly FileReference[] {
  const { files } = decided.spec;
  return checkpoint === undefined ? files : [...files, ...checkpointFiles(checkpoint)];
}

/** The latest value that this node knows to be decided, and the epoch that decided it. */
export interface Decided {
  readonly epoch: number;
  readonly value: Value;
  /** The spec that `value.specHash` refers to. */
  readonly spec: TaskSpec;
}

/**
 * The replicated state of a task: a CRDT in which each part is a semilattice (docs/protocol.md).
 * Attempts are numbered from 1. Only an attempt's owner writes the facts about it, and only the
 * newest `limits.attemptsKeptMax` attempts are kept.
 * A new field must be optional; `extension-fields.ts` defines how it is joined.
 */
export interface TaskRecord {
  readonly id: TaskId;
  readonly origin: NodeId;
  readonly boot: number;
  readonly seq: number;
  /** Unix milliseconds on the origin's clock. */
  readonly createdAt: number;
  /** The node that may claim with the fast ballot, which skips the prepare phase. */
  readonly fast?: NodeId;
  readonly chain: Chain;
  readonly decided: Decided;
  readonly started: Readonly<Record<number, Started>>;
  /** Outcomes of attempts that were followed by another, or will be once their lease expires. */
  readonly ended: Readonly<Record<number, Outcome>>;
  /** Late outcomes: reported after the task was closed as lost or skipped. */
  readonly late: Readonly<Record<number, Outcome>>;
  readonly removed: boolean;
  readonly forced: boolean;
  /** The task of which this one is a manual retry. */
  readonly retryOf?: TaskId;
  /** Set if the task ran in another cluster, or was restored from an export of this one. */
  readonly imported?: Imported;
  readonly checkpoint?: Checkpoint;
  /** The last attempt that gave up its slot and resources to save its `checkpointPaths`. */
  readonly saving?: number;
  /** In a gang: the member of a later try has taken over the checkpoint. */
  readonly isReplaced?: true;
  readonly unprepared?: Unprepared;
  readonly namedFiles?: NamedFiles;
  readonly job?: Job;
  readonly preemption?: Preemption;
  /** In a gang: the latest attempt that has reached the barrier, and its owner's boot. */
  readonly ready?: { readonly attempt: number; readonly boot: number };
  /**
   * In a keyed task: the last epoch in which the key space had one voter, as after a takeover. A
   * key can then get a second task, which would otherwise have the same digest as the first.
   */
  readonly takeover?: number;
}

/** The voters of the current epoch. */
export function votersOf({ chain }: TaskRecord): readonly NodeId[] {
  return chain.at(-1)?.voters ?? [];
}

/** False for a group that has not started, or that was retried and has not started again. */
export function hasBegun({ spec, value }: Pick<Decided, "spec" | "value">): boolean {
  return spec.progress?.round === value.n;
}

interface NewTask extends Pick<TaskRecord, "id" | "origin" | "boot" | "seq" | "createdAt"> {
  readonly spec: TaskSpec;
  readonly voters: readonly NodeId[];
  readonly fast?: NodeId | undefined;
  readonly retryOf?: TaskId | undefined;
  readonly checkpoint?: Checkpoint | undefined;
  readonly isPaused?: boolean;
  /** For a group: its first round, if that is not 0. */
  readonly round?: number;
}

/** The record of a task about which nothing has been decided yet. */
export function firstRecord(hash: Hash, task: NewTask): TaskRecord {
  const { id, origin, boot, seq, createdAt, spec, voters, fast, retryOf } = task;
  const init = { ...initialValue(specHash(hash, spec), task.isPaused), n: task.round ?? 0 };
  return {
    id,
    origin,
    boot,
    seq,
    createdAt,
    ...(fast === undefined ? {} : { fast }),
    chain: [{ voters, init }],
    decided: { epoch: 0, value: init, spec },
    started: {},
    ended: {},
    late: {},
    removed: false,
    forced: false,
    ...(retryOf === undefined ? {} : { retryOf }),
    ...(task.checkpoint && { checkpoint: task.checkpoint }),
  };
}

/** The record as it would be with this spec, for planning. It must not be stored. */
export function withSpec(record: TaskRecord, spec: TaskSpec): TaskRecord {
  return { ...record, decided: { ...record.decided, spec } };
}

/** The last attempt that its owner chose to stop. */
export interface Preemption {
  readonly attempt: number;
  /** The waiting task. The field is required, so in a drain it is the victim's own. */
  readonly by: TaskId;
  /** The name of the node, if it is being drained. */
  readonly drain?: string;
}

/** The nodes that could not prepare the latest attempts. The later of two values wins. */
export interface Unprepared {
  /** The last such attempt. `compareData` compares this field first. */
  readonly attempt: number;
  readonly nodes: readonly UnpreparedOn[];
}

export interface UnpreparedOn {
  readonly node: NodeId;
  /** One of the task's causes. */
  readonly cause: string;
  readonly text: string;
  /** The number of its failures in a row. */
  readonly count: number;
  /** When it failed last, in cluster time. */
  readonly at: number;
}
