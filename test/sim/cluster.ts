import type { NodeId } from "../../src/core/ids.ts";
import type { TaskRecord } from "../../src/core/record/record.ts";
import { quorum } from "../../src/core/register/value.ts";
import { keySpaceId } from "../../src/engine/consensus/key-space.ts";
import { sha256 } from "../../src/node/sha256.ts";
import type { Timeline } from "../support/timeline.ts";
import type { Disturbances } from "./faults/disturbances.ts";
import type { Machine } from "./host/machine.ts";

/** What the record of those who decide about keys is known by: no task, and on every disk. */
export const keySpace = keySpaceId(sha256);

/** All machines of a simulation, as only its users and its judge can see them: at one moment. */
export interface Cluster {
  readonly timeline: Timeline;
  readonly machines: readonly Machine[];
  /** Where a machine listens now. */
  readonly addressOf: (machine: string) => string;
  readonly history: History;
}

/** What was done to the cluster, as far as it excuses what comes of it. */
export interface History {
  /** Power went, or a keeper was killed: ends of runs may have been lost. */
  hasLostRuns: boolean;
  /** The operator has drained or evacuated a node, which cancels its `@always` runs. */
  hasDrained: boolean;
  /** Disks that were lost, with all that only they knew. */
  disksLost: number;
  /** Two machines have one identity: nothing is promised until that is noticed. */
  hasTwins: boolean;
  /** The operator runs `recover`, so a lost quorum excuses nothing. */
  isRecovering: boolean;
  readonly disturbances: Disturbances;
}

/** Whether a machine has ever heard of another one as it is now. */
export function hasMet(machine: Machine, other: Machine): boolean {
  return machine !== other && machine.disk().get("member", other.nodeId()) !== undefined;
}

/** Whether they have met, and not both got another address since that the other never heard of. */
export function canFind(cluster: Cluster, one: Machine, other: Machine): boolean {
  return hasMet(one, other) && (knowsWay(cluster, one, other) || knowsWay(cluster, other, one));
}

export function knowsWay({ addressOf }: Cluster, from: Machine, to: Machine): boolean {
  const known = from.disk().get("member", to.nodeId());
  return known?.member.addresses.includes(addressOf(to.name)) === true;
}

/** The machine that has this identity, with all that it ever stored under it. */
export function holderOf({ machines }: Cluster, node: NodeId): Machine | undefined {
  return machines.find((machine) => machine.nodeId() === node);
}

/** The machines of those who decide about a task; absent ones have lost their disk. */
export function votersOf(
  cluster: Cluster,
  { chain }: TaskRecord,
): readonly (Machine | undefined)[] {
  return (chain.at(-1)?.voters ?? []).map((voter) => holderOf(cluster, voter));
}

/** A voter may be so far behind without delaying what is due (docs/protocol.md). */
const toleranceMs = 2_000;

/** Whether the clocks of a majority of the voters have ever shown this time. */
export function hasCome(cluster: Cluster, record: TaskRecord, time: number): boolean {
  const voters = votersOf(cluster, record);
  const come = voters.filter(
    (voter) => voter === undefined || voter.clock.latest() >= time - toleranceMs,
  );
  return come.length >= quorum(voters.length);
}
