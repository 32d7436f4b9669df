import { startGroupCluster } from "./group-cluster.ts";

export const minuteMs = 60_000;
export const hourMs = 60 * minuteMs;

export function gpus(count: number, timeoutMs = 48 * hourMs, more = {}) {
  return { resources: { gpus: count }, timeoutMs, ...more };
}

/** Nodes of four GPUs whose tasks never end by themselves. `desk` has no GPU, and one type. */
export async function startLab(names = ["rabbit"], member = {}) {
  const capacity = { amounts: { gpus: 4, seats: 1 }, gpus: ["0", "1", "2", "3"] };
  const cluster = await startGroupCluster(
    names,
    { slots: 8, capacity, ...member },
    { desk: { capacity: { amounts: {}, gpus: [] }, types: ["plain"] } },
  );
  return {
    ...cluster,
    /** Returns the task once the nodes have placed it, and have announced what they keep. */
    async add(name: string, fields) {
      cluster.script[name] = { runMs: 100 * hourMs, isDeaf: true };
      const task = await cluster.job(name, fields);
      await cluster.pass(2_000);
      return cluster.find(task);
    },
    why: ({ id }, node?: string) => cluster.at((control) => control.why(id), node),
  };
}
