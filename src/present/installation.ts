import type { NodeView } from "../core/membership/node-view.ts";
import { harmless } from "./harmless.ts";

/** How `blanket add` installed the node. Empty if it did not, or if the caller may not know. */
export function addedText({ installation }: NodeView): string {
  if (installation === undefined) return "";
  const { destination } = installation;
  return destination === undefined ? "locally" : `ssh:${harmless(destination)}`;
}
