/**
 * Goal: an import takes nothing from a task that lives.
 * Method: whole engines in virtual time, one of which unpacks for as long as the test wants.
 */
import { expect, it } from "vitest";

import type { ArchiveEntry } from "../../../../src/archive/entry.ts";
import { packArchive } from "../../../../src/archive/pack.ts";
import type { TaskId } from "../../../../src/core/ids.ts";
import type { ExportedTask } from "../../../../src/core/task/exported-task.ts";
import type { PackedAttempt } from "../../../../src/ports/control/export-import.ts";
import type { Submitted } from "../../../../src/ports/control/submit.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

async function exported(key: string): Promise<ExportedTask> {
  const { ask, submit, reaches } = await startVirtualCluster({ hare: {} });
  const { id } = await submit("hare", 10, { key });
  await reaches("hare", id, "SUCCESS");
  return ask("hare", async (control) => {
    for await (const task of control.export({})) return task;
    throw new Error("it was not exported");
  });
}

it("what a key has made elsewhere while its old task is unpacked goes on", async () => {
  const task = await exported("nightly");
  const { machines, ...cluster } = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
  const unpacked = Promise.withResolvers<void>();
  async function* archives(): AsyncGenerator<PackedAttempt> {
    yield { attempt: 1, bytes: packArchive(nothing()) };
    await unpacked.promise;
  }
  let taken: Submitted | undefined;
  void machines.rabbit
    .ask((control) => control.import(task, archives()))
    .then((answer) => (taken = answer));
  await cluster.pass(1_000);
  const tags = ["otter"];
  const next = await cluster.submit("otter", 60_000, { key: "nightly", tags });
  expect(next.id).toBe(task.id);
  await cluster.reaches("rabbit", next.id, "WAITING");
  unpacked.resolve();
  const answer = await cluster.until("the import is answered", () => Promise.resolve(taken));
  expect(answer).toMatchObject({ created: false, task: { createdAt: next.createdAt } });
  expect(machines.rabbit.files().has(next.id as TaskId)).toBe(false);
  await cluster.pass(15_000);
  const now = await cluster.ask("rabbit", (control) => control.find(next.id));
  expect(now).toMatchObject({ state: "WAITING", createdAt: next.createdAt });
});

it("a failed import leaves the files of what the key runs meanwhile", async () => {
  const task = await exported("nightly");
  const { machines, ...cluster } = await startVirtualCluster({
    rabbit: { tags: ["able"] },
    otter: {},
    badger: {},
  });
  const upload = Promise.withResolvers<void>();
  async function* archives(): AsyncGenerator<PackedAttempt> {
    await upload.promise;
    yield { attempt: 1, bytes: packArchive(nothing()) };
  }
  let failure: unknown;
  machines.rabbit
    .ask((control) => control.import(task, archives()))
    .catch((error: unknown) => (failure = error));
  await cluster.pass(1_000);
  const next = await cluster.submit("otter", 60_000, { key: "nightly", tags: ["able"] });
  await cluster.reaches("rabbit", next.id, "RUNNING");
  upload.reject(new Error("it broke off"));
  await cluster.until("the import has failed", () => Promise.resolve(failure));
  expect(machines.rabbit.files().has(next.id as TaskId)).toBe(true);
});

async function* nothing(): AsyncGenerator<ArchiveEntry> {}
