import { setTimeout as delay } from "node:timers/promises";

import { createCli } from "../../../test/support/cli.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { connect } from "../keep-alive.ts";
import { noopBody, submitMany } from "../submit-many.ts";
import { withCluster } from "./with-cluster.ts";

/** The pause between two submissions to one node during the evacuation. */
const submitEveryMs = 20;

export const evacuation: Figure = {
  id: "evacuation",
  title: "Evacuating one of three nodes that votes on waiting tasks, while all accept submissions",
  measure,
};

function measure({ quick, say }: BenchContext): Promise<readonly Row[]> {
  const count = quick ? 2_000 : 50_000;
  return withCluster(3, 0, async (nodes) => {
    const [first, , leaving] = nodes;
    if (first === undefined || leaving === undefined) throw new Error("The cluster is too small.");
    say(`submitting ${count} tasks`);
    await submitMany(leaving, count, 50);
    const preview = await first.request("GET", "/cluster/removal?nodes=n3");
    const { votes } = (await preview.json()) as { readonly votes: number };

    say(`evacuating n3, which votes on ${votes} tasks`);
    const done = new AbortController();
    const startedAt = performance.now();
    const drain = createCli(first.url)
      .blanket("drain", "n3", "--evacuate")
      .finally(() => done.abort());
    const latencies = await Promise.all(nodes.map(({ url }) => submitUntil(url, done.signal)));
    const { code, err } = await drain;
    if (code !== 0) throw new Error(`The evacuation failed: ${err}`);
    const seconds = (performance.now() - startedAt) / 1_000;

    const sorted = latencies.flat().toSorted((a, b) => a - b);
    const p99 = sorted[Math.floor(sorted.length * 0.99)] ?? 0;
    return [
      {
        what: `${count} tasks, until safe to remove`,
        value: seconds,
        unit: "s",
        budget: { atMost: 120 },
      },
      {
        what: "submissions accepted meanwhile",
        value: sorted.length,
        unit: "",
        note: "none refused",
      },
      { what: "their latency, p99", value: p99, unit: "ms" },
    ];
  });
}

/** Returns the latency of each submission in milliseconds. A refusal fails the benchmark. */
async function submitUntil(url: string, signal: AbortSignal): Promise<readonly number[]> {
  const connection = connect(url);
  const latencies: number[] = [];
  while (!signal.aborted) {
    const sentAt = performance.now();
    await connection.ask("POST", "/task/", noopBody);
    latencies.push(performance.now() - sentAt);
    await delay(submitEveryMs);
  }
  connection.close();
  return latencies;
}
