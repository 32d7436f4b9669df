import { expect, test, vi } from "vitest";

import type { OutputSource } from "../../../src/client/follow/members.ts";
import { itemsOf } from "../../../src/client/follow/pack-items.ts";
import { BlanketError } from "../../../src/core/errors.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";

const task = {
  id: "0e4f61d2aa",
  state: "SUCCESS",
  startedAt: "2026-01-01T00:00:00Z",
  attempts: [],
  pack: { size: 2, items: "2s" },
} as unknown as TaskView;
const pack = { task, path: ["1"] };
const items = [1, 2].map((index) => ({ index, task: task.id, state: "SUCCESS", attempt: 1 }));

const sourceWith = (list: () => Promise<unknown>) => ({ items: list }) as unknown as OutputSource;

test("the items of a pack are requested again while the node is syncing", async () => {
  const list = vi
    .fn<() => Promise<unknown>>()
    .mockRejectedValueOnce(new BlanketError("NODE_SYNCING", "not yet."))
    .mockResolvedValue(items);
  const leaves = await itemsOf(sourceWith(list), pack);
  expect(leaves.map(({ path }) => path)).toEqual([["1"], ["2"]]);
});

test.each(["NODE_AWAY", "FILES_GONE"] as const)(
  "after %s for the file of items, the pack's output fails and names the whole pack",
  async (code) => {
    const list = () => Promise.reject(new BlanketError(code, "no file."));
    const leaves = await itemsOf(sourceWith(list), pack);
    expect(leaves).toMatchObject([pack]);
    await expect(leaves[0]?.output?.()).rejects.toMatchObject({
      code,
      message: expect.stringContaining("blanket logs 0e4f61d2"),
    });
  },
);

test("an error that concerns every pack is thrown", async () => {
  const list = () => Promise.reject(new BlanketError("SCOPE_EXCEEDED", "no."));
  await expect(itemsOf(sourceWith(list), pack)).rejects.toMatchObject({ code: "SCOPE_EXCEEDED" });
});
