import type { Contact, Known } from "./state.ts";

/**
 * The basis for a member's status.
 * - `self`: it is this node
 * - `heard`: direct contact; it has an open stream to this node
 * - `told`: gossip; it has no stream to this node, but others report it alive
 * - `unanswered`: it failed probes, or has not been seen since this node started
 * - `refused`: its address refused a connection from this node or another
 * - `goodbye`: it left gracefully or was retired
 */
export const evidences = ["self", "heard", "told", "unanswered", "refused", "goodbye"] as const;
export type Evidence = (typeof evidences)[number];

/** For other members only. A death without a prior suspicion means a refused connection. */
export function evidenceOf({ status, suspicion }: Known, contact: Contact | undefined): Evidence {
  switch (status) {
    case "alive":
      return contact?.isConnected === true ? "heard" : "told";
    case "suspect":
    case "unheard":
      return "unanswered";
    case "dead":
      return suspicion === undefined ? "refused" : "unanswered";
    case "left":
    case "retired":
      return "goodbye";
  }
}
