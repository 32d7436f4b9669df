import type { TaskId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { Actor } from "./owner.ts";
import type { Scope } from "./scope.ts";

/** The identity that a credential proves. */
export type Bearer =
  | ({
      readonly kind: "token";
      readonly name: string;
      readonly scope: Scope;
      /** Set if a task calls with the rights of its submitter. */
      readonly task?: TaskId;
      /** A listed Unix user, who has the rights of a token without presenting one. */
      readonly isLogin?: true;
      /** The token comes from a sign-in link. */
      readonly fromLink?: true;
    } & Actor)
  /** A running attempt, which may only make requests about its own task. */
  | { readonly kind: "task"; readonly id: TaskId };

/** The identity behind a request. */
export type Caller =
  | Bearer
  /** A client on the node's own machine that may do everything without a token. */
  | { readonly kind: "local"; readonly account?: string }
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

/** The tokens that a task or schedule remembers. The oldest is forgotten first. */
const changersMax = 16;

/** Notes that the caller `name` has changed a task or schedule, if it is a token. */
export function withChanger<Changed extends { readonly changedBy?: readonly string[] }>(
  changed: Changed,
  name: string | undefined,
): Changed {
  const { changedBy = [] } = changed;
  if (!name || reservedNames.includes(name) || changedBy.includes(name)) return changed;
  return { ...changed, changedBy: [...changedBy, name].slice(-changersMax) };
}

/** Notes that `editor` has changed another owner's task. "*" stands for all that do not fit. */
export function withEditor<Spec extends { readonly editors?: readonly string[] }>(
  spec: Spec,
  editor: string | undefined,
): Spec {
  const { editors = [] } = spec;
  if (editor === undefined || editors.includes(editor)) return spec;
  const next = editors.length < limits.editorsMax ? editor : "*";
  return { ...spec, editors: [...editors.slice(0, limits.editorsMax), next] };
}

/** The task types that the caller is restricted to. Undefined if it is unrestricted. */
export function restrictionOf(caller: Caller | undefined): readonly string[] | undefined {
  return caller?.kind === "token" ? caller.types : undefined;
}

/** Who is calling a node, and what the node lets them do. */
export interface CallerView {
  /** The name that their tasks get as `submittedBy`. */
  readonly name: string;
  /** The owner that their tasks get. */
  readonly owner: string;
  /** The Unix account that their tasks run as, if they have proven one. */
  readonly account?: string;
  readonly own: boolean;
  readonly maxPriority: number | null;
  /** The `timeout_max` that binds them, in seconds. */
  readonly timeoutMax?: number;
  /** `read` on a read-only node, whatever the token allows. */
  readonly scope: Scope;
  /** The task types that their token is restricted to, if any. */
  readonly types: readonly string[] | null;
  /** The task that calls with the rights of its submitter, if any. */
  readonly task?: string;
  /** The name of the node that responded. */
  readonly node: string;
}
