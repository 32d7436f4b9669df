import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { Members } from "./members.ts";

interface FindNodeDeps {
  readonly members: Members;
}

/** The node of that name or id, or the only one whose id begins so. @throws NODE_UNKNOWN */
export function findNode(deps: FindNodeDeps, nameOrId: string): NodeId {
  const id = findMember(deps, nameOrId);
  if (id === undefined) throw unknownNode(nameOrId);
  return id;
}

/** The same, undefined where there is none. */
export function findMember({ members }: FindNodeDeps, nameOrId: string): NodeId | undefined {
  const exact = members.idOf(nameOrId);
  if (exact !== undefined || nameOrId === "") return exact;
  const found = members.all().filter(({ member }) => member.id.startsWith(nameOrId));
  return found.length === 1 ? found[0]?.member.id : undefined;
}

/** To be thrown. */
export function unknownNode(nameOrId: string): BlanketError {
  return new BlanketError(
    "NODE_UNKNOWN",
    `no node is called ${nameOrId}; \`blanket ls nodes\` lists all.`,
    { node: nameOrId },
  );
}
