import type { TestNode } from "../../../../test/support/node.ts";
import { cpuMs } from "../../process-facts.ts";
import { peerSockets } from "../peer-bytes.ts";

/** What one daemon spent per second, as the kernel counts it. */
export interface Usage {
  /** TCP segments with data. Messages to one peer in one turn of the event loop share a segment. */
  readonly packets: number;
  readonly bytes: number;
  readonly cpuMs: number;
}

export interface Measurement {
  readonly seconds: number;
  /** In the order of the nodes. */
  readonly each: readonly Usage[];
  readonly mean: Usage;
}

/** Measures the nodes from outside while `act` runs, so it works for any build. */
export async function measureUsage(
  nodes: readonly TestNode[],
  act: () => Promise<unknown>,
): Promise<Measurement> {
  const pids = nodes.map(({ process: { pid = Number.NaN } }) => pid);
  const before = new Map((await peerSockets(nodes)).map((socket) => [socket.ends, socket]));
  const cpuBefore = pids.map(cpuMs);
  const since = performance.now();
  await act();
  const seconds = (performance.now() - since) / 1_000;
  const cpuAfter = pids.map(cpuMs);
  const after = await peerSockets(nodes);
  const each = pids.map((pid, index) => {
    const own = after.filter((socket) => socket.pid === pid);
    const rate = (key: "packets" | "bytes") =>
      own.reduce((sum, now) => sum + now[key] - (before.get(now.ends)?.[key] ?? 0), 0) / seconds;
    const cpu = Number(cpuAfter[index]) - Number(cpuBefore[index]);
    return { packets: rate("packets"), bytes: rate("bytes"), cpuMs: cpu / seconds };
  });
  const mean = (key: keyof Usage) => each.reduce((sum, one) => sum + one[key], 0) / each.length;
  return {
    seconds,
    each,
    mean: { packets: mean("packets"), bytes: mean("bytes"), cpuMs: mean("cpuMs") },
  };
}
