import type { NodeView } from "../core/membership/node-view.ts";

/** "direct" or "relayed through NAME"; undefined without a connection. */
export function connectionText({ connection, relay }: NodeView): string | undefined {
  return relay === undefined ? connection : `relayed through ${relay}`;
}
