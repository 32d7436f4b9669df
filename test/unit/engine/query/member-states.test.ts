import { createHash } from "node:crypto";

import { expect, test, vi } from "vitest";

import { createMemberStates } from "../../../../src/engine/query/member-states.ts";

function setUp() {
  const hash = vi.fn((text) => createHash("sha256").update(text).digest("hex"));
  const clock = { ms: 0, monotonic: () => clock.ms };
  const states = createMemberStates({ ports: { hash, clock } }, undefined);
  const idOf = (seq) => states.idOf({ sources: [["origin", 1]] }, [0, seq, 0]);
  return { hash, clock, idOf };
}

test("the id of an active member is hashed once for many changes of its group", () => {
  const { hash, clock, idOf } = setUp();
  for (let change = 0; change < 10; change += 1) {
    clock.ms += 1_000;
    for (let seq = 0; seq <= change; seq += 1) idOf(seq);
  }
  expect(hash).toHaveBeenCalledTimes(10);
});

test("the ids of earlier members are dropped long before the cache is full", () => {
  const { hash, clock, idOf } = setUp();
  const first = idOf(1);
  clock.ms += 600_000;
  idOf(2);
  idOf(3);
  hash.mockClear();
  idOf(2);
  expect(hash).not.toHaveBeenCalled();
  expect(idOf(1)).toBe(first);
  expect(hash).toHaveBeenCalledOnce();
});
