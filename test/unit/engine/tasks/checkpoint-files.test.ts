/**
 * Goal: the files of a checkpoint reach the next attempt on any node, and are kept as long as the
 * task. Method: whole engines in virtual time; the task runs on rabbit, and is safe to run again.
 */
import { expect, it } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import { textOf } from "../../../support/copy-cluster.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const names = ["rabbit", "otter", "badger", "stoat"] as const;
type Name = (typeof names)[number];

async function startTask() {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {}, stoat: {} });
  const submitted = await cluster.submit("rabbit", 3_000_000, { type: "again" });
  const id = submitted.id as TaskId;
  await cluster.reaches("otter", id, "RUNNING");
  const files = (name: Name) => cluster.machines[name].files();
  return {
    cluster,
    id,
    files,
    voters: submitted.voters as readonly Name[],
    save(at: Name, text: string | undefined, paths?: readonly string[]) {
      return cluster.ask(at, (control) => control.checkpoint(id, text, undefined, paths));
    },
    async secondAttempt(at: Name) {
      const task = await cluster.until("attempt 2 runs", async () => {
        const found = await cluster.ask(at, (control) => control.find(id));
        return found.state === "RUNNING" && found.attempt > 1 && found;
      });
      const read = async (path: string) => {
        const file = await files(task.node as Name).open(id, path);
        return file?.kind === "file" ? textOf(file.read()) : undefined;
      };
      return { task, read };
    },
  };
}

it("restores the last files elsewhere, and a part that is left out stays", async () => {
  const { cluster, id, files, save, secondAttempt } = await startTask();
  files("rabbit").write(id, "old.txt", "old");
  await save("rabbit", undefined, ["old.txt"]);
  await save("rabbit", "epoch 1");
  files("rabbit").write(id, "state/model", "weights");
  const saved = await save("otter", undefined, ["state"]);
  expect(saved).toMatchObject({ checkpoint: "epoch 1", requires: ["checkpoint-files"] });
  await save("rabbit", "epoch 2");
  files("rabbit").write(id, "state/model", "never saved");
  cluster.machines.rabbit.cutPower();

  const { task, read } = await secondAttempt("otter");
  expect(task.checkpoint).toBe("epoch 2");
  expect([await read("state/model"), await read("old.txt")]).toEqual(["weights", undefined]);
});

it("keeps the earlier checkpoint if a file is missing or no quorum has it", async () => {
  const { cluster, id, files, save } = await startTask();
  files("rabbit").write(id, "a", "1");
  await save("rabbit", "first", ["a"]);
  await expect(save("otter", "second", ["a", "b"])).rejects.toMatchObject({
    code: "FILE_UNKNOWN",
    details: { path: "b" },
  });
  for (const other of names.slice(1)) cluster.weather.cut("rabbit", other);
  await expect(save("rabbit", "third", ["a"])).rejects.toMatchObject({ code: "TASK_UNDECIDED" });
  expect((await cluster.ask("rabbit", (control) => control.find(id))).checkpoint).toBe("first");
});

it("waits for files that only an unreachable node has", async () => {
  const { cluster, id, files, save, secondAttempt } = await startTask();
  files("rabbit").write(id, "a", "1");
  await save("rabbit", undefined, ["a"]);
  await cluster.pass(2_000);
  cluster.machines.rabbit.cutPower();
  for (const name of names.slice(1)) files(name).loseBlobs();
  await cluster.pass(60_000);
  expect((await cluster.reaches("otter", id, "SCHEDULED")).reason).toContain("rabbit");
  expect(names.slice(1).map(cluster.starts)).toEqual([0, 0, 0]);
  cluster.machines.rabbit.restorePower();
  await cluster.start("rabbit");
  expect(await (await secondAttempt("otter")).read("a")).toBe("1");
});

it("copies the files to a new voter, and frees them when superseded or removed", async () => {
  const { cluster, id, files, voters, save } = await startTask();
  for (const content of ["1", "2"]) {
    files("rabbit").write(id, "a", content);
    await save("rabbit", undefined, ["a"]);
  }
  const [, lost = "otter"] = voters;
  cluster.machines[lost].cutPower();
  const left = names.filter((name) => name !== lost);
  await cluster.pass(250_000);
  expect(left.map((name) => files(name).blobs().length)).toEqual([1, 1, 1]);
  await cluster.ask("rabbit", (control) => control.cancel(id));
  await cluster.pass(250_000);
  expect(left.map((name) => files(name).blobs().length)).toEqual([1, 1, 1]);
  await cluster.ask("rabbit", (control) => control.remove(id));
  await cluster.pass(250_000);
  expect(left.flatMap((name) => files(name).blobs())).toEqual([]);
});
