import autocannon from "autocannon";

import { withNode } from "./bench-node.ts";
import type { BenchContext, Figure, Row } from "./figure.ts";
import { noopBody } from "./submit-many.ts";

/** The largest batch that a node accepts. */
const listLength = 1_000;

/** Submission rate. The node has no slots, so it runs nothing during the measurement. */
export const accepted: Figure = {
  id: "accepted",
  title: "Accepted submissions (201, synced to disk): 50 connections, no slots",
  measure: (context) => withNode(0, ({ url }) => measureAccepted(context, url)),
};

/** Measures single and batched submissions to the node at `url`. */
export async function measureAccepted(
  { quick }: BenchContext,
  url: string,
): Promise<readonly Row[]> {
  const load = { url: `${url}/task/`, method: "POST", body: noopBody, connections: 50 } as const;
  await autocannon({ ...load, duration: 1 });
  const duration = quick ? 2 : 10;
  const result = await autocannon({ ...load, duration });
  refuseFailures(result);
  const body = `[${Array.from({ length: listLength }, () => noopBody).join()}]`;
  const lists = await autocannon({ ...load, body, connections: 2, duration });
  refuseFailures(lists);
  return [
    {
      what: "single submissions",
      value: Math.round(result["2xx"] / result.duration),
      unit: "/s",
      budget: { atLeast: 2_000 },
    },
    {
      what: "in batches of 1,000",
      value: Math.round((lists["2xx"] * listLength) / lists.duration),
      unit: "/s",
      budget: { atLeast: 10_000 },
    },
    { what: "response time, p50", value: result.latency.p50, unit: "ms" },
    { what: "response time, p99", value: result.latency.p99, unit: "ms" },
  ];
}

function refuseFailures({ non2xx, errors }: autocannon.Result): void {
  if (non2xx + errors > 0) throw new Error(`${non2xx + errors} submissions were refused.`);
}
