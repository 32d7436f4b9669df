import { type Cluster, votersOf } from "../cluster.ts";
import { isUnreadable, lacksQuorum, recordOf } from "./copies.ts";

/** An open record that could move, and still has a voter that sleeps (I49). */
export function sleepingVoterFault(cluster: Cluster): string | undefined {
  const { machines } = cluster;
  if (machines.every(({ sleeps }) => sleeps)) return undefined;
  for (const machine of machines.filter(({ sleeps }) => sleeps)) {
    for (const [id, { decided, removed, forced }] of machine.disk().rows("task")) {
      if (decided.value.phase === "CLOSED" || removed || forced) continue;
      if (isUnreadable(cluster, id) || lacksQuorum(cluster, id)) continue;
      if (votersOf(cluster, recordOf(cluster, id)).includes(machine))
        return `${machine.name} sleeps, and still votes on ${id} (I49)`;
    }
  }
  return undefined;
}
