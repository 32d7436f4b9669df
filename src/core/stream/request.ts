import type { TaskId } from "../ids.ts";
import type { CallerLimits } from "../rights/rights.ts";
import type { TerminalSize } from "./frames.ts";

/**
 * `forward-shared` is for a caller who may reach only the shared ports. It is a verb and not a
 * flag, because a node of an earlier release refuses an unknown verb, but would ignore a flag.
 */
export const streamVerbs = ["attach", "exec", "forward", "forward-shared", "signal"] as const;
export type StreamVerb = (typeof streamVerbs)[number];

/** What a node asks of a task's node, once it has admitted the caller. */
export interface StreamRequest {
  readonly verb: StreamVerb;
  readonly id: TaskId;
  readonly isAdmin: boolean;
  /** Set if the caller has any. */
  readonly limits?: CallerLimits | undefined;
  /** The person who calls, as the owner of their tasks. */
  readonly owner?: string;
}

/** The standard streams of a run that clients can reach. */
export interface RunIo {
  /** Without it, the run has pipes. */
  readonly terminal?: TerminalSize;
  /** Its output waits for the first client. With pipes, it stops when that client leaves. */
  readonly isInteractive?: true;
  /** No client is on its way, so the output does not wait for one. */
  readonly isUnattended?: true;
}

/** A run of `exec` belongs to no task in the keeper. It has no logs and takes no slot. */
export const execPrefix = "exec-";

export const defaultSize: TerminalSize = { columns: 80, rows: 24 };

/**
 * The label of a shell whose user has detached while it waited. It starts in its turn without a
 * client. Any other would hold its resources for a client that may be gone for good.
 */
export const detachedLabel = "detached";
