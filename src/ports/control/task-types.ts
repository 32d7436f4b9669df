import type {
  AppliedType,
  Definitions,
  RemovedType,
  TypeCondition,
} from "../../core/named/applied-type.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import type { ResultFile } from "../files.ts";

/** A task type as users see it. */
export interface ClusterType extends TypeEntry {
  /** The digest of the type file on each node that has it. */
  readonly nodes: Readonly<Record<string, string>>;
  /** By node name: the path of an own file that differs from this cluster type. */
  readonly clashes?: Readonly<Record<string, string>>;
}

/** Reads the task types of all nodes. */
export interface TypeControl {
  types(): Promise<readonly ClusterType[]>;
  /** @throws TYPE_NOT_FOUND */
  type(name: string): Promise<ClusterType>;
}

export interface TypeUpdate extends TypeCondition {
  readonly name: string;
  readonly toml: string;
  /** The included files, which this node must have. Absent if the caller did not list any. */
  readonly includes?: readonly FileReference[] | undefined;
  readonly isDryRun?: boolean | undefined;
  /** If false, no schedule is created, changed or removed. */
  readonly withSchedules?: boolean | undefined;
  /** Schedules that pass from one type to another: this type may take them, and removes none. */
  readonly moving?: readonly string[] | undefined;
  /**
   * Takes over the schedules of the same names that belong to no type and no person, and
   * replaces a type of another source.
   */
  readonly adopts?: boolean | undefined;
  /** Names the set of files that it comes from. If absent, the type keeps its source. */
  readonly source?: string | undefined;
}

/** The file of a type that has left a watched directory, or has returned. */
export interface WatchedFile {
  readonly type: string;
  readonly directory: string;
  /** A new file in the directory may have schedules, so it may be this one under another name. */
  readonly mayBeRenamed: boolean;
  /** Schedules that another file is about to take, and that therefore go on. */
  readonly moving: readonly string[];
}

/** Manages cluster types. A change may throw FEATURE_UNSUPPORTED or TASK_UNDECIDED. */
export interface ApplyControl {
  /**
   * Stores a type and its schedules, after checking all of them. Repeating an interrupted call
   * finishes it. @throws TYPE_INVALID, SCHEDULE_EXISTS, SPEC_TOO_LARGE, TASK_CHANGED
   */
  applyType(update: TypeUpdate, by: string, owner?: string): Promise<AppliedType>;
  /**
   * Also removes the schedules of its `[[schedule]]` tables.
   * @throws TYPE_NOT_FOUND, TASK_CHANGED if `source` is given and is not the type's
   */
  removeType(name: string, isDryRun?: boolean, source?: string): Promise<RemovedType>;
  /**
   * Pauses the active schedules of a type whose file is gone, unless another source has taken the
   * type, or resumes those that it has paused. Returns their names.
   */
  setFileGone(file: WatchedFile, isGone: boolean, by: string): Promise<readonly string[]>;
  /**
   * Cancels the runs of the paused `@always` schedules of a type whose file is gone, and waits for
   * their end. Returns the names of the schedules that had one.
   */
  stopServersOf(file: WatchedFile, by: string): Promise<readonly string[]>;
  /** The names of the cluster types, sorted. */
  appliedTypes(): readonly string[];
  definitions(): Definitions;
  /** Opens a file of a cluster type or a schedule. @throws FILE_UNKNOWN, NODE_AWAY */
  definitionUpload(sha256: string): Promise<ResultFile>;
}
