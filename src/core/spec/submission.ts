import type { Rights, Person } from "../access/owner.ts";
import type { Requirements } from "../features.ts";
import type { TaskId } from "../ids.ts";
import type { ArrayRequest } from "./array.ts";
import type { DataUse } from "./data-use.ts";
import type { DependencyRequest } from "./dependency.ts";
import { type FileReference, type LocalDirectory } from "./file-reference.ts";
import type { GitState } from "./git-state.ts";
import type { RetryPolicy } from "./spec.ts";
import type { UserFields } from "./user-fields.ts";

/** A submission that has passed schema validation only. Times are in unix milliseconds. */
export interface Submission extends Partial<UserFields>, Requirements {
  readonly type: string;
  readonly environment: Readonly<Record<string, string>>;
  /** An array's command, until its items are read and its placeholders can be filled in. */
  readonly command?: readonly string[];
  /** The caller's own variables, in plain text. They must never be stored like this. */
  readonly sealedEnvironment?: Readonly<Record<string, string>>;
  /** The caller's secrets, in plain text. Sealed uploads take their place before any check. */
  readonly secrets?: Readonly<Record<string, string>>;
  readonly tags: readonly string[];
  readonly key?: string;
  /** Uploads, whose content is already stored. */
  readonly files: readonly FileReference[];
  readonly after?: readonly DependencyRequest[];
  readonly array?: ArrayRequest;
  /** Runs the task as a gang on this many nodes. */
  readonly gang?: number;
  /** See `TaskSpec.inherits`. */
  readonly inherits?: readonly string[];
}

/** A submission with the fields that the node adds. Its key does not compare those. */
export type QueuedSubmission = Submission & {
  readonly publishTo?: string;
  readonly owner?: string;
  readonly submittedFrom?: TaskId | undefined;
  readonly rights?: Rights | undefined;
  readonly person?: Person;
  /** With `here`: the id of the caller's directory. */
  readonly cwdId?: string;
  /** The state of the checkout that `cwd` is in. */
  readonly cwdGit?: GitState;
  /** If the cluster cannot decide the key now, the task is created without it. */
  readonly isKeyOptional?: boolean;
  /** Takes the place of `cwdId`. */
  readonly directory?: LocalDirectory;
  /** Takes the place of `sealedEnvironment`. */
  readonly sealed?: FileReference;
  /** From reading its job script. The response has them. */
  readonly warnings?: readonly string[];
};

/** The part of a submission that is checked against its task type. */
export type PlainSubmission = Omit<
  Submission,
  "after" | "array" | "command" | "inherits" | "sealedEnvironment" | "secrets"
>;

/** How a submission that is part of a group, or waits for other tasks, is checked. */
export interface CheckContext {
  /**
   * Variables with one of these prefixes need no value yet, because an item or result sets them.
   */
  readonly deferred?: readonly string[];
  /** Checks it against this inline step of its type. */
  readonly step?: string;
  /** It is the task of a schedule. */
  readonly isScheduled?: boolean;
  /** It stays until someone removes it. */
  readonly stays?: boolean;
  /** It will get a sealed environment. */
  readonly isSealed?: boolean;
  /** The names of the secrets that it will get from its run. */
  readonly secrets?: readonly string[];
  /** The workflows that it is a step of, outermost first. */
  readonly within?: readonly string[];
  /** The policy of the step that runs this workflow, for the steps that have none. */
  readonly retry?: RetryPolicy;
  /** The account that will run its commands. Absent for the task user. */
  readonly runsAs?: string;
  /** The versions of data sets that its run has already chosen. */
  readonly pins?: readonly DataUse[];
}
