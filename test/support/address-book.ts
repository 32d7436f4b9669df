// Changes what a stopped node has stored about another member.

import type { Machine } from "../sim/host/machine.ts";

/** As if `member` had announced these features when `machine` last saw it. */
export function storeFeatures(machine: Machine, member: Machine, features: readonly string[]) {
  const key = member.nodeId();
  const entry = machine.disk().get("member", key);
  if (entry === undefined) throw new Error(`${machine.name} has not stored ${member.name}`);
  const value = { ...entry, member: { ...entry.member, features } };
  machine.disk().apply([{ kind: "put", table: "member", key, value }]);
}

export function forgetMember(machine: Machine, member: Machine): void {
  machine.disk().apply([{ kind: "delete", table: "member", key: member.nodeId() }]);
}
