import type { TestNode } from "../../../../test/support/node.ts";
import { overload } from "../../../../test/support/overload.ts";
import { noopType } from "../../bench-node.ts";
import type { Row } from "../../figure.ts";
import { peerSockets } from "../peer-bytes.ts";

const load = { type: noopType, perSecond: 20, seconds: 30 };

/** Unlike clients that wait for their tasks, these do not slow down with the cluster. */
export async function overloadRows(nodes: readonly TestNode[]): Promise<readonly Row[]> {
  const sockets = async () => new Set((await peerSockets(nodes)).map(({ ends }) => ends));
  const before = await sockets();
  const { accepted, refused, failed, recoveryMs } = await overload(nodes, load, 300_000);
  const after = await sockets();
  const lost = [...before].filter((ends) => !after.has(ends)).length / 2;
  const when = `${load.perSecond * load.seconds} tasks in ${load.seconds} s`;
  return [
    { what: `${when}, accepted`, value: accepted, unit: "" },
    { what: `${when}, refused`, value: refused, unit: "" },
    { what: `${when}, other errors`, value: failed, unit: "" },
    { what: `${when}, connections lost`, value: lost, unit: "" },
    { what: `${when}, recovery`, value: recoveryMs / 1_000, unit: "s", budget: { atMost: 60 } },
  ];
}
