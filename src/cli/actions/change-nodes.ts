import type { Client } from "../../client/client.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { forEachId } from "./for-each-id.ts";
import { asJson } from "./submit.ts";

export const nodesArgument = wordArgument({
  multiple: true,
  required: true,
  description: "Node names or id prefixes. Run `blanket ls nodes` to list them.",
});

export const nodeChangeFlags = { ...connectionFlags, ...jsonFlag } as const satisfies FlagTable;

/** Applies a change to each node and prints the result. */
export async function changeNodes(
  names: readonly string[],
  flags: GivenFlags<typeof nodeChangeFlags>,
  change: (client: Client, name: string) => Promise<NodeView>,
  sentence: (node: NodeView) => string,
  client = connect(flags),
): Promise<void> {
  await forEachId(names, async (name) => {
    const node = await change(client, name);
    return flags.json === true ? asJson(node) : `${sentence(node)}\n`;
  });
}
