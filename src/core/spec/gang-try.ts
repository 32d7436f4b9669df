import type { TaskCause } from "../causes.ts";
import type { NodeId, TaskId } from "../ids.ts";

/** The attempt that runs a rank, and the address at which the other members reach it. */
export type Placement = { readonly node: NodeId; readonly attempt: number; readonly host: string };

/** One try of a gang, which has members of its own. It is part of the group's progress. */
export type GangTry = {
  /** Counts from 1, across manual retries too. */
  readonly number: number;
  /** The tries of this round that have failed. The retry policy counts these. */
  readonly failures: number;
  /** The end of the retry delay, in Unix milliseconds. */
  readonly notBefore?: number;
  /** By rank. */
  readonly members: readonly TaskId[];
  /** For each rank, the highest attempt that must never start. */
  readonly refused: readonly number[];
  /** The decision to start, by rank. */
  readonly go?: readonly Placement[];
  /** The decision to stop all members. If `againAt` is set, another try follows at that time. */
  readonly stop?: {
    readonly reason: string;
    readonly cause?: TaskCause;
    readonly againAt?: number;
  };
};
