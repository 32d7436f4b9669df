import type { LivePack, PackEnd } from "../spec/pack.ts";
import type { Active } from "../spec/progress.ts";

export interface MemberEnd {
  readonly kind: "succeeded" | "failed" | "cancelled";
  readonly pack?: PackEnd | undefined;
}

/** What a node knows about an active member. A member that it has not seen yet is `waiting`. */
export type MemberState =
  | MemberEnd
  /** `tries` counts the attempts that were retried. `delayed` waits for its next one. */
  | {
      readonly kind: "waiting" | "running" | "delayed";
      readonly tries: number;
      /** Set only for views. */
      readonly live?: LivePack;
    };

export type StateOf = (active: Active) => MemberState;
