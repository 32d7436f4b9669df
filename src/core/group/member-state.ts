import type { Active } from "./progress.ts";

/** What a node knows about an active member. A member that it has not seen yet is `waiting`. */
export type MemberState =
  | { readonly kind: "succeeded" | "failed" | "cancelled" }
  /** `tries` counts the attempts that were retried. `delayed` waits for its next one. */
  | { readonly kind: "waiting" | "running" | "delayed"; readonly tries: number };

export type StateOf = (active: Active) => MemberState;
