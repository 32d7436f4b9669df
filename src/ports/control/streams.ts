import type { BlanketError } from "../../core/errors.ts";
import type { CallerLimits } from "../../core/rights/rights.ts";
import type { OpenCommandsView } from "../../core/stream/commands.ts";
import type { Frame } from "../../core/stream/frames.ts";
import type { StreamVerb } from "../../core/stream/request.ts";

export interface StreamCall {
  readonly verb: StreamVerb;
  readonly idOrPrefix: string;
  /** The caller's name, by which its streams are counted. */
  readonly by: string;
  /** The person who calls, as the owner of their tasks. */
  readonly owner: string;
  readonly isAdmin: boolean;
  readonly limits?: CallerLimits | undefined;
  /** Why the caller may not enter the task. They can still forward to a port that it shares. */
  readonly refusal?: BlanketError | undefined;
  readonly signal: AbortSignal;
}

/** The commands of `exec` that are open now, according to the nodes that run them. */
export interface CommandControl {
  /** @throws TASK_UNKNOWN */
  commandsInTask(idOrPrefix: string): Promise<OpenCommandsView>;
  /** @throws NODE_UNKNOWN */
  commandsOnNode(nameOrId: string): Promise<OpenCommandsView>;
}

export interface StreamControl {
  /**
   * Returns a function that takes the client's frames, and returns those for the client. Later
   * errors arrive as frames. The stream is counted until `signal` aborts.
   * @throws TASK_UNKNOWN, TRANSITION_ILLEGAL, STREAM_REFUSED, STREAMS_TOO_MANY, NODE_AWAY,
   * FEATURE_UNSUPPORTED
   */
  openStream(call: StreamCall): Promise<(input: AsyncIterable<Frame>) => AsyncIterable<Frame>>;
  /** Returns the task's id and the signal's name. @throws the same, and FIELD_INVALID */
  signalTask(
    call: Omit<StreamCall, "verb">,
    signal: string,
  ): Promise<{ readonly id: string; readonly signal: string }>;
}
