import { expect, test } from "vitest";

import type { NodeId } from "../../../../src/core/ids.ts";
import type { Member } from "../../../../src/core/membership/member.ts";
import type { SeenMember } from "../../../../src/core/membership/view.ts";
import { voterWarnings, warningsBeside } from "../../../../src/core/placement/voter-warning.ts";
import type { TaskView } from "../../../../src/core/task/task-view.ts";

function seen(name: string, status = "alive", fields: Partial<Member> = {}): SeenMember {
  return { status, isConnected: true, member: { id: name, name, ...fields } } as SeenMember;
}

const warningsWith = (...more: readonly SeenMember[]) =>
  voterWarnings("rabbit" as NodeId, [seen("rabbit"), seen("otter"), ...more]);

test("a cluster with two permanent nodes gets no warning", () => {
  const others = [seen("a", "left"), seen("b", "retired"), seen("c", "alive", { leaving: true })];
  expect(warningsWith(...others)).toEqual([]);
});

test.each([
  [seen("fox", "dead"), "fox is unreachable"],
  [seen("fox", "alive", { syncing: true }), "fox is still syncing"],
  [{ ...seen("fox"), isConnected: false }, "fox is unreachable"],
  [seen("fox"), "too slowly"],
])("a third node that does not vote is explained (%#)", (third, cause) => {
  expect(warningsWith(third)).toEqual([expect.stringContaining(cause)]);
});

test("a waiting task's reason does not hide the warning", () => {
  const few = warningsWith(seen("fox"));
  const task = { state: "WAITING", reason: "no node has the tag gpu" } as TaskView;
  expect(warningsBeside(task, ["no node has the tag gpu", ...few])).toEqual(few);
});
