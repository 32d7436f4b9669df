import { BlanketError } from "../../core/errors.ts";
import {
  accountsRequired,
  isIsolating,
  keepsPeopleApart,
} from "../../core/membership/isolation.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Members } from "../membership/members.ts";

export interface IsolationDeps {
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
}

/** Whether tasks may run as people: this node shares records only with nodes that have accounts. */
export function isIsolated({ session }: Pick<IsolationDeps, "session">): boolean {
  return isIsolating(session.isolationEpoch);
}

/** The names of the members without accounts, including those that are away or temporary. */
export function openNodes({ members }: Pick<IsolationDeps, "members">): readonly string[] {
  return members
    .all()
    .filter(({ member, status }) => status !== "retired" && !keepsPeopleApart(member))
    .map(({ member }) => member.name)
    .toSorted();
}

/** @throws NOT_ISOLATED */
export function assertIsolated(deps: IsolationDeps): void {
  if (isIsolated(deps)) return;
  const nodes = openNodes(deps);
  const reason =
    nodes.length === 0
      ? "accounts are not in force in this cluster; `blanket doctor` says why"
      : `the setting \`accounts\` is missing on ${nodes.join(", ")}; an admin must set it on every node, or remove the others`;
  throw new BlanketError("NOT_ISOLATED", `tasks cannot run as a person, because ${reason}.`, {
    nodes,
  });
}

/** Returns the stored epoch. @throws ACCOUNTS_REQUIRED if it forbids this node to start */
export function checkStoredIsolation(
  stored: string | number | undefined,
  node: Pick<EngineOptions, "name" | "hasAccounts" | "temporary">,
): number {
  const epoch = Number(stored ?? 0);
  if (!isIsolating(epoch) || keepsPeopleApart(node)) return epoch;
  throw accountsRequired(node.name, node.temporary !== undefined);
}
