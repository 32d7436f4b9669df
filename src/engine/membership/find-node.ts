import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { Members } from "./members.ts";

interface FindNodeDeps {
  readonly members: Members;
}

/** Finds a node by name, id or unique id prefix. @throws NODE_UNKNOWN */
export function findNode(deps: FindNodeDeps, nameOrId: string): NodeId {
  const id = findMember(deps, nameOrId);
  if (id === undefined) throw unknownNode(nameOrId);
  return id;
}

/** Like `findNode`, but returns undefined if no single node matches. */
export function findMember({ members }: FindNodeDeps, nameOrId: string): NodeId | undefined {
  const exact = members.idOf(nameOrId);
  if (exact !== undefined || nameOrId === "") return exact;
  const found = members.all().filter(({ member }) => member.id.startsWith(nameOrId));
  return found.length === 1 ? found[0]?.member.id : undefined;
}

export function unknownNode(nameOrId: string): BlanketError {
  return new BlanketError(
    "NODE_UNKNOWN",
    `no node matches ${nameOrId}; run \`blanket ls nodes\` to list them.`,
    { node: nameOrId },
  );
}
