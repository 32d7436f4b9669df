import type { DataLink } from "../core/data/task-data.ts";
import type { TaskId } from "../core/ids.ts";
import type { FileReference } from "../core/spec/file-reference.ts";
import type { LocalAccount } from "./accounts.ts";

/** The contents of a task's directory before its command starts. */
export interface DirectoryPlan {
  readonly id: TaskId;
  readonly attempt: number;
  readonly files: readonly FileReference[];
  /** The hashes of the `files` that are checkpoints. Their contents count as results. */
  readonly restored?: readonly string[];
  /** The names of the task's dependencies. See `assertNoStrayInputs`. */
  readonly dependencies?: readonly string[];
  /** Files to take from another attempt's directory, in place of the checkpoint `instead`. */
  readonly unsaved?: {
    readonly id: TaskId;
    readonly attempt: number;
    readonly patterns: readonly string[];
    readonly instead: string | undefined;
  };
  readonly include: readonly (readonly [glob: string, destination: string])[];
  /** The directory of the type file, which `include` is relative to. */
  readonly includeFrom: string;
  /** They are made last. No method lists, packs or follows a link to a data set. */
  readonly links?: readonly DataLink[];
  /** For a pack's runner, which reads and deletes it. The inputs then go into `originalsName`. */
  readonly manifest?: { readonly name: string; readonly text: string };
  /** Another directory in which the command will run. It must exist. */
  readonly cwd?: string;
  /**
   * This node's keeper will run a command in it, so it goes to the task user if there is one. The
   * node must not write files into such a directory afterwards.
   */
  readonly isForKeeper?: boolean;
  /** Gets the directory instead of the task user. */
  readonly account?: LocalAccount | undefined;
  /** Earlier attempts that are not known to have started. */
  readonly unstarted?: readonly number[];
  /** Deletes the previous attempt's directory instead of keeping it. */
  readonly dropsPrevious?: true;
}
