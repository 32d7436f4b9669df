import type { TaskId } from "../ids.ts";
import type { Scope } from "./scope.ts";

/** The identity that a credential proves. */
export type Bearer =
  | {
      readonly kind: "token";
      readonly name: string;
      readonly scope: Scope;
      /** The task types that the token is restricted to, if any. */
      readonly types?: readonly string[];
    }
  /** A running attempt, which may only make requests about its own task. */
  | { readonly kind: "task"; readonly id: TaskId };

/** The identity behind a request. */
export type Caller =
  | Bearer
  /** A client on the node's own machine, without a token. */
  | { readonly kind: "local" }
  /** A remote client without a token. Allowed only with `--insecure`. */
  | { readonly kind: "anybody" };

/** The caller's name in tasks and in the log. */
export function callerName(caller: Caller): string {
  switch (caller.kind) {
    case "token":
      return caller.name;
    case "task":
      return `task ${caller.id}`;
    case "local":
    case "anybody":
      return caller.kind;
  }
}

/** The names of callers without a token. */
export const reservedNames: readonly string[] = ["local", "anybody"];

/** The task types that the caller is restricted to. Undefined if it is unrestricted. */
export function restrictionOf(caller: Caller | undefined): readonly string[] | undefined {
  return caller?.kind === "token" ? caller.types : undefined;
}

/** Who is calling a node, and what the node lets them do. */
export interface CallerView {
  /** The name that their tasks get as `submittedBy`. */
  readonly name: string;
  /** `read` on a read-only node, whatever the token allows. */
  readonly scope: Scope;
  /** The task types that their token is restricted to, if any. */
  readonly types: readonly string[] | null;
  /** The name of the node that responded. */
  readonly node: string;
}
