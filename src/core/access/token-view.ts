import type { Scope } from "./scope.ts";

/** An access token as users see it: never its secret, nor the hash of it. */
export interface TokenView {
  readonly id: string;
  readonly name: string;
  readonly scope: Scope;
  readonly createdAt: string;
  readonly createdBy: string;
  /** Null: it is good until it is removed. */
  readonly expiresAt: string | null;
}

/** What became of a change to a token. */
export interface ToldNodes {
  /** Names of nodes that have not confirmed it: they learn of it once they can be reached. */
  readonly untold: readonly string[];
}
