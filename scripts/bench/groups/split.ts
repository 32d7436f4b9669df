import { peerBytesSent } from "../cluster/peer-bytes.ts";
import { withCluster } from "../cluster/with-cluster.ts";
import type { Figure } from "../figure.ts";
import { runToSuccess, withClient } from "./requests.ts";

const members = 20;

export const split: Figure = {
  id: "split",
  title: `A step's output, split among ${members} members: 3 nodes`,
  measure: ({ quick }) =>
    withCluster(3, 2, async (nodes) => {
      const bytes = quick ? 20e6 : 200e6;
      const url = nodes[0]?.url ?? "";
      async function bytesSent(toml: string): Promise<number> {
        await withClient(url, (client) => client.applyTaskType("split", { toml }));
        const before = await peerBytesSent(nodes);
        await runToSuccess(url, { type: "split" });
        return (await peerBytesSent(nodes)) - before;
      }
      const alone = await bytesSent(splitStep(bytes));
      const whole = await bytesSent(splitStep(bytes) + workStep(bytes));
      return [
        { what: "the output", value: bytes / 1e6, unit: "MB" },
        { what: "sent to store it on a second node", value: alone / 1e6, unit: "MB" },
        {
          what: "sent for the members / the output",
          value: (whole - alone) / bytes,
          unit: "×",
          budget: { atMost: 1 },
        },
      ];
    }),
};

function splitStep(bytes: number): string {
  return `[steps.split]
command = 'mkdir parts && head -c ${bytes} /dev/urandom | split -b ${bytes / members} - parts/'
outputs = ["parts/*"]
`;
}

/** A member fails if it has more or less than its own part. */
function workStep(bytes: number): string {
  return `[steps.work]
each = { step = "split", files = "parts/*" }
command = 'test "$(cat inputs/split/parts/* | wc -c)" = ${bytes / members}'
`;
}
