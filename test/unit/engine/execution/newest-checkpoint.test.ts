import { expect, it } from "vitest";

import { hasNewestCheckpoint } from "../../../../src/engine/execution/newest-checkpoint.ts";

const at = (attempt: number) => ({
  id: "task",
  chain: [{ voters: ["rabbit", "otter", "badger"] }],
  checkpoint: { attempt, number: attempt, text: "" },
});

it.for([
  ["the voters have the same", 2, true, 2],
  ["the voters have an older one", 1, true, 2],
  ["the voters have a later one", 3, false, 3],
  ["no voter answers", undefined, false, 2],
] as const)("a claim with the checkpoint of attempt 2, if %s", async ([, theirs, starts, kept]) => {
  const task = { id: "task", working: at(2) };
  const deps = {
    options: { nodeId: "rabbit" },
    members: { rpc: { call: async () => theirs && { kind: "records", records: [at(theirs)] } } },
    replica: { live: () => task, commit: async (_task, record) => (task.working = record) },
  };
  expect(await hasNewestCheckpoint(deps, task, task.working)).toBe(starts);
  expect(task.working).toEqual(at(kept));
});
