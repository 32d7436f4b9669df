import type { Contact, Known } from "./state.ts";

/**
 * How the status of a member is known.
 * - `self`: it is this node
 * - `heard`: it talks to this node
 * - `told`: it has no stream to this node, and others say that it is there
 * - `unanswered`: it left pings unanswered, or was not heard since this node started
 * - `refused`: its address refused a connection, of this node or of another one
 * - `goodbye`: it said that it goes
 */
export const evidences = ["self", "heard", "told", "unanswered", "refused", "goodbye"] as const;
/** A member of {@link evidences}. */
export type Evidence = (typeof evidences)[number];

/** Of another member. A death that nobody had to suspect first was proven by a refusal. */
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
