import type { NodeId, TaskId } from "../ids.ts";
import type { TaskSpec } from "../spec/spec.ts";
import type { Ballot, Value } from "./value.ts";

/** An acceptor's state for one register and epoch. Synced before any reply that depends on it. */
export interface RegisterState {
  readonly id: TaskId;
  readonly epoch: number;
  readonly voters: readonly NodeId[];
  /** The fast proposer: the only node whose round-0 ballot is accepted. */
  readonly fast?: NodeId;
  /** The creating node, its boot and its task counter. The tombstones (`gone`) use this triple. */
  readonly origin: NodeId;
  readonly boot: number;
  readonly seq: number;
  /** Absent in a key-space register, which starts EMPTY without a Create. */
  readonly init?: Value;
  readonly promised: Ballot;
  readonly acceptedBallot: Ballot;
  /** Absent while EMPTY. */
  readonly accepted?: Value;
  /**
   * The spec that `accepted` refers to, if it was edited. The task record may hold a different spec
   * until the edit is decided, or forever if the proposer dies before it broadcasts the decision.
   */
  readonly edited?: TaskSpec;
  /**
   * The lease fence: the highest attempt n for which this voter promised a `retry(n, lost)`. It
   * never again grants a lease for that attempt or an earlier one.
   */
  readonly gave?: number;
}
