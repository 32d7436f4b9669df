/**
 * Goal: a node that joins takes no name that is taken, and no cluster gets too large.
 * Method: the members as a joiner sees them.
 */
import { expect, it } from "vitest";

import type { NodeId } from "../../../../src/core/ids.ts";
import { admissionFault } from "../../../../src/core/membership/admission.ts";
import type { Member } from "../../../../src/core/membership/member.ts";
import type { SeenMember } from "../../../../src/core/membership/view.ts";
import { memberOf } from "../../../support/lone-member.ts";

const self = "m" as NodeId;

function seen(id: string, fields: Partial<Member> = {}, more: Partial<SeenMember> = {}) {
  const heard = {
    evidence: "heard",
    lastHeardAt: 0,
    vitals: undefined,
    rttMs: undefined,
    isConnected: true,
  } as const;
  return {
    member: memberOf(id, fields),
    status: "alive",
    statusSince: 0,
    ...heard,
    ...more,
  } as const;
}

const own = seen("m", { name: "rabbit", syncing: true });
const namesake = { name: "rabbit" };

it.each<[string, SeenMember, ReturnType<typeof admissionFault>]>([
  ["another name", seen("z"), undefined],
  ["its name", seen("z", namesake), "name-taken"],
  ["its name, and joins later", seen("z", { ...namesake, syncing: true }), undefined],
  ["its name, and joins before it", seen("a", { ...namesake, syncing: true }), "name-taken"],
  ["its name, and is dead", seen("z", namesake, { status: "dead" }), undefined],
  ["its name, and is not reached", seen("z", namesake, { isConnected: false }), undefined],
])("with one that has %s", (_what, other, fault) => {
  expect(admissionFault(self, [own, other])).toBe(fault);
});

it("is not refused for one that joins after it, when it has learnt what there is", () => {
  const learnt = seen("m", { name: "rabbit" });
  const joiner = seen("a", { ...namesake, syncing: true });
  expect(admissionFault(self, [learnt, joiner])).toBeUndefined();
  expect(admissionFault(self, [learnt, seen("a", namesake)])).toBe("name-taken");
});

it("is refused as the 513th member, not counting those that have left", () => {
  const others = Array.from({ length: 512 }, (_, index) => seen(`n${index}`));
  expect(admissionFault(self, [own, ...others])).toBe("cluster-full");
  const [first = own, ...rest] = others;
  const left = { ...first, status: "left" } as const;
  expect(admissionFault(self, [own, left, ...rest])).toBeUndefined();
});
