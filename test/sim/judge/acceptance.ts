import type { TaskId } from "../../../src/core/ids.ts";
import { ballotZero, compareBallots, quorum } from "../../../src/core/register/value.ts";
import { canFind, votersOf, type Cluster } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";

/**
 * What a 201 promises (I8): the task is on disk on a majority of its voters, and on two nodes where
 * two are alive. `hadMet` is false for a node that the machine met only after the submission.
 */
export function acceptanceFault(
  cluster: Cluster,
  machine: Machine,
  id: TaskId,
  hadMet: (other: Machine) => boolean,
): string | undefined {
  const record = machine.disk().get("task", id);
  if (record === undefined) return "it is not on its own disk (I8)";
  const voters = votersOf(cluster, record);
  if (voters.length === 2) return "either of its two voters can stop it (F9)";
  // One that has lost its disk or its key since had it, where the key made the task before.
  const had = voters.filter((voter) => voter === undefined || counts(voter, id));
  if (had.length < quorum(voters.length)) return "no majority knows that it counts (I8, F24)";
  const holders = cluster.machines.filter((one) => counts(one, id));
  const isAlone = holders.length < 2 && hasCompany(cluster, machine, hadMet);
  return isAlone ? "no second node has it (I8)" : undefined;
}

/**
 * Whether a machine has the task on disk as one that was made. What it has only taken in as a voter
 * may be given up, unless it has voted for a claim, or for the task of a key.
 */
function counts(machine: Machine, id: TaskId): boolean {
  const disk = machine.disk();
  if (disk.get("task", id) !== undefined) return true;
  const vote = disk.get("register", `${id}/0`);
  return vote?.accepted !== undefined && compareBallots(vote.acceptedBallot, ballotZero) > 0;
}

/** How long nothing must have been done to a node before it is counted on. */
const steadyMs = 10_000;

/**
 * Whether the node and another one that it can find have been well for a while: that one is asked
 * to help.
 */
function hasCompany(
  cluster: Cluster,
  machine: Machine,
  hadMet: (other: Machine) => boolean,
): boolean {
  const { disturbances } = cluster.history;
  const steady = cluster.machines.filter(
    ({ name, servingMs }) => Math.min(disturbances.quietMs(name), servingMs()) > steadyMs,
  );
  // A machine that has missed a rotation is locked out.
  const secretOf = ({ disk }: Machine): string => disk().keyring.active.secret;
  const peers = steady.filter((one) => secretOf(one) === secretOf(machine));
  return (
    steady.includes(machine) && peers.some((one) => canFind(cluster, machine, one) && hadMet(one))
  );
}
