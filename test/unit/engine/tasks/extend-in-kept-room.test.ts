/**
 * Goal: only an admin can extend a task that got into kept room by its short timeout.
 * Method: whole engines in virtual time.
 */
import { expect, it } from "vitest";

import { gpus, hourMs, minuteMs, startLab } from "../../../support/kept-room.ts";

async function start(names?: string[]) {
  const lab = await startLab(names);
  return {
    ...lab,
    earlier: await lab.add("earlier", gpus(1, hourMs)),
    large: await lab.add("large", gpus(4)),
    edit: ({ id }, edit, scope = "submit") =>
      lab.at((control) => control.actingAs({ owner: "test", scope }, control).edit(id, edit)),
  };
}

it.each([["rabbit"], ["desk", "rabbit"]])(
  "%s refuses it while the room is kept",
  async (...names) => {
    const { add, edit, at, large } = await start(names);
    const short = await add("short", gpus(1, 10 * minuteMs));
    const refusal = { code: "SCOPE_EXCEEDED", details: { field: "timeout", node: "rabbit" } };
    for (const timeoutMs of [11 * minuteMs, 0])
      await expect(edit(short, { timeoutMs })).rejects.toMatchObject(refusal);
    await edit(short, { name: "renamed" });
    await edit(short, { timeoutMs: 5 * minuteMs });
    await edit(short, { timeoutMs: 2 * hourMs }, "admin");
    await expect(edit(short, { timeoutMs: 3 * hourMs })).rejects.toMatchObject(refusal);
    await at((control) => control.cancel(large.id));
    expect(await edit(short, { timeoutMs: 0 })).toMatchObject({ state: "RUNNING", timeout: 0 });
  },
);

it("allows it for a task that did not need its short timeout to start", async () => {
  const { add, edit, earlier } = await start();
  const tasks = [
    earlier,
    await add("plain", { timeoutMs: minuteMs }),
    await add("preemptible", gpus(1, minuteMs, { preemptible: true })),
    await add("urgent", gpus(1, minuteMs, { priority: 1 })),
  ];
  for (const task of tasks)
    expect(await edit(task, { timeoutMs: 0 })).toMatchObject({ state: "RUNNING", timeout: 0 });
});
