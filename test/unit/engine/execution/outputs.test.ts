/**
 * Goal: an attempt's result and outputs are part of its outcome on every path to an end, and its
 * blobs are kept where dependents need them.
 * Method: whole engines with files in memory, alone and as a cluster in virtual time.
 */
import { describe, expect, it, onTestFinished } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import { formatFileList } from "../../../../src/core/spec/file-reference.ts";
import type { Submission } from "../../../../src/core/spec/submission.ts";
import { storeText } from "../../../../src/engine/files/blob-text.ts";
import { names, others, startCopyCluster } from "../../../support/copy-cluster.ts";
import { createEngineWorld } from "../../../support/engine-world.ts";

const hourMs = 3_600_000;

async function start(fields: Partial<Submission>, written: Record<string, string | Uint8Array>) {
  const world = await createEngineWorld({ uploadBytesMax: 10_000 });
  onTestFinished(world.dispose);
  const id = (await world.submit(fields)).id as TaskId;
  await world.reaches(id, "RUNNING");
  for (const [path, content] of Object.entries(written)) world.files.write(id, path, content);
  const outputs = async () => {
    const value = (await world.store.get("task", id))?.decided.value;
    return value?.phase === "CLOSED" ? value.outcome?.outputs : undefined;
  };
  return { world, id, outputs };
}

describe("the end of an attempt", () => {
  it("records the result and the outputs", async () => {
    const written = { "blanket.output": "A=1\r\n\r\nB=x=y\nA=2", out: "data" };
    const { world, id, outputs } = await start({ outputs: ["out"] }, written);
    const variable = world.runner.launched[0]?.environment["BLANKET_OUTPUT"];
    expect(variable).toBe(`${world.files.directoryOf(id)}/blanket.output`);
    world.runner.end(id);
    expect((await world.reaches(id, "SUCCESS")).result).toStrictEqual({ A: "2", B: "x=y" });
    expect(world.files.blobs()).toStrictEqual([(await outputs())?.sha256]);
  });

  it.each([
    [{}, { "blanket.output": "A=1\noops" }, /line 2 .*"oops"/],
    [{}, { "blanket.output": `A=1\n\nB=${"x".repeat(5_000)}` }, /line 3 .*4096 bytes/],
    [{}, { "blanket.output": new Uint8Array([10, 65, 61, 255]) }, /line 2 .*UTF-8/],
    [{}, { "blanket.output/below": "" }, /not a regular file/],
    [{ outputs: ["a", "*.csv"] }, { a: "" }, /the output "\*\.csv"/],
    [{ outputs: ["a"], cwd: "/srv" }, {}, /not to cwd/],
    [{ outputs: ["a"] }, { a: "x".repeat(20_000) }, /upload_bytes_max/],
  ])("fails if they cannot be collected (%#)", async (fields, written, reason) => {
    const { world, id } = await start(fields, written);
    world.runner.end(id);
    expect(await world.reaches(id, "ERROR")).toMatchObject({
      reason: expect.stringMatching(reason),
      exitCode: null,
    });
  });

  it("keeps the exit code and the result of a failure, and packs nothing", async () => {
    const { world, id } = await start({ outputs: ["a"] }, { a: "", "blanket.output": "A=1" });
    world.runner.end(id, { exitCode: 3 });
    expect(await world.reaches(id, "ERROR")).toMatchObject({ exitCode: 3, result: { A: "1" } });
    expect(world.files.blobs()).toStrictEqual([]);
  });

  it("is retried if an output is missing, and its result is not kept", async () => {
    const fields = { type: "stubborn", outputs: ["a"] };
    const { world, id } = await start(fields, { "blanket.output": "A=1" });
    world.runner.end(id);
    expect((await world.reaches(id, "SCHEDULED")).result).toBeNull();
  });

  it("is not released while it is packed, and is packed again after a crash", async () => {
    const { world, id, outputs } = await start(
      { outputs: ["a"] },
      { a: "", "blanket.output": "A=1" },
    );
    // The engine has its own copy of the port, which calls `storeBlob` on this one.
    const { storeBlob } = world.files;
    world.files.storeBlob = () => new Promise(() => undefined);
    world.runner.end(id);
    await world.clock.run(120_000);
    expect(await world.find(id)).toMatchObject({ state: "RUNNING", attempt: 1 });
    world.files.storeBlob = storeBlob;
    const next = await world.restart();
    await world.clock.run(1_000);
    expect((await next.reaches(id, "SUCCESS")).result).toStrictEqual({ A: "1" });
    expect(await outputs()).toBeDefined();
    expect(world.runner.launched).toHaveLength(1);
  });
});

it(
  "outputs are kept with their task, and for an hour after its removal",
  { tags: "smoke" },
  async () => {
    const { world, id } = await start({ outputs: ["a"] }, { a: "" });
    world.runner.end(id);
    await world.reaches(id, "SUCCESS");
    await world.clock.run(1.1 * hourMs);
    await world.engine.control.remove(id);
    await world.clock.run(0.9 * hourMs);
    expect(world.files.blobs()).toHaveLength(1);
    await world.clock.run(0.2 * hourMs);
    expect(world.files.blobs()).toHaveLength(0);
  },
);

describe("in a cluster", () => {
  async function startCluster() {
    const cluster = await startCopyCluster();
    const holders = () => names.filter((name) => cluster.machines[name].files().blobs().length > 0);
    return { ...cluster, holders };
  }

  it("a success waits until a second node has the outputs", async () => {
    const cluster = await startCluster();
    let isFull = true;
    for (const name of others("badger")) {
      const files = cluster.machines[name].files();
      const { storeBlob } = files;
      files.storeBlob = (...all) =>
        isFull ? Promise.reject(new Error("full")) : storeBlob(...all);
    }
    // A daemon takes its copy of the port when it starts.
    for (const name of others("badger")) cluster.machines[name].killDaemon();
    await cluster.start(...others("badger"));
    await cluster.pass(60_000);
    const fields = { type: "again", tags: ["badger"], outputs: ["a"] };
    const id = (await cluster.submit("badger", 1_000, fields)).id as TaskId;
    await cluster.reaches("badger", id, "RUNNING");
    cluster.machines.badger.files().write(id, "a", "data");
    await cluster.pass(40_000);
    expect(await cluster.find("rabbit", id)).toMatchObject({ state: "RUNNING", attempt: 1 });
    isFull = false;
    expect((await cluster.reaches("rabbit", id, "SUCCESS")).attempt).toBe(1);
    const holders = cluster.holders();
    expect(holders).toHaveLength(2);

    const via = others(...holders)[0] ?? "rabbit";
    await cluster.ask(via, (control) => control.evacuate(holders));
    await cluster.until("a staying node has them", async () => cluster.holders().length > 2);
  });

  it("the files of a list reach other nodes, which run the task without the first", async () => {
    const cluster = await startCluster();
    const ports = { files: cluster.machines.rabbit.files() };
    const entries = await Promise.all(
      Array.from({ length: 300 }, async (_, n) => ({
        path: `in/${n}`,
        ...(await storeText(ports, `${n}`)),
      })),
    );
    const list = await storeText(ports, formatFileList(entries));
    await cluster.pass(60_000);
    const notBefore = cluster.machines.rabbit.clock.now() + 60_000;
    const { id } = await cluster.submit("rabbit", 0, { tags: ["otter"], notBefore });
    const files = [{ path: "in", ...list, isList: true }] as const;
    await cluster.ask("rabbit", (control) => control.edit(id, { files }));
    cluster.machines.rabbit.killDaemon();
    await cluster.reaches("otter", id, "SUCCESS");
    expect(await cluster.machines.otter.files().open(id as TaskId, "in/299")).toBeDefined();

    await cluster.ask("otter", (control) => control.evacuate(["otter"]));
    await cluster.until("otter is safe", async () => {
      return (
        (await cluster.ask("otter", (control) => control.evacuationProgress("otter"))).files === 0
      );
    });
    const counts = others("rabbit", "otter").map(
      (name) => cluster.machines[name].files().blobs().length,
    );
    expect(counts).toContain(301);
  });

  it("a late outcome has its result and outputs", async () => {
    const cluster = await startCluster();
    const fields = { type: "forget", tags: ["badger"], outputs: ["a"] };
    const id = (await cluster.submit("rabbit", 5_000, fields)).id as TaskId;
    await cluster.reaches("badger", id, "RUNNING");
    cluster.machines.badger.files().write(id, "a", "data");
    cluster.machines.badger.files().write(id, "blanket.output", "A=1");
    cluster.machines.badger.killDaemon();
    await cluster.reaches("rabbit", id, "SKIPPED");
    await cluster.start("badger");
    expect((await cluster.reaches("rabbit", id, "SUCCESS")).result).toStrictEqual({ A: "1" });
    expect(cluster.holders()).toHaveLength(2);
  });
});
