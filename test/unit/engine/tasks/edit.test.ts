/**
 * Goal: a task is locked when it is executed, not when it is added: what runs is what the last
 * accepted edit said, and an edit that comes too late is told who was faster.
 * Method: a whole engine on doubles, with one slot that is busy while tasks are edited.
 */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import type { TaskView } from "../../../../src/core/task/task-view.ts";
import type { Control } from "../../../../src/ports/control/control.ts";
import { endFaults } from "../../../doubles/faulty-level.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";

let world: EngineWorld;
let control: Control;
let running: TaskView;

beforeEach(async () => {
  world = await createEngineWorld({ slots: 1 });
  ({ control } = world.engine);
  running = await world.submit({});
});

afterEach(async () => {
  endFaults();
  await world.dispose();
});

async function* bytes(text: string): AsyncGenerator<Uint8Array> {
  yield new TextEncoder().encode(text);
}

async function textOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  let text = "";
  for await (const chunk of chunks) text += new TextDecoder().decode(chunk);
  return text;
}

async function upload(path: string, text: string) {
  return { path, ...(await control.upload(bytes(text))) };
}

/** What the next command is started with, once the slot is free. */
async function startedWith(id: string) {
  world.runner.end(running.id);
  await world.reaches(id, "RUNNING");
  return world.runner.launched.at(-1)?.environment ?? {};
}

describe("an edit of a waiting task", () => {
  it("is what runs: variables set and removed, the others as they were", async () => {
    const { id } = await world.submit({ environment: { A: "1", B: "2", C: "3" } });
    const edited = await control.edit(id, { environment: { A: "one", B: null, D: "4" } });
    expect(edited).toMatchObject({ state: "WAITING", revision: 1 });
    const environment = await startedWith(id);
    expect(environment).toMatchObject({ A: "one", C: "3", D: "4" });
    expect(environment).not.toHaveProperty("B");
  });

  it("holds over a restart", async () => {
    const { id } = await world.submit({ environment: { A: "1" } });
    await control.edit(id, { environment: { A: "2" }, priority: 7 });
    world = await world.restart();
    expect(await world.find(id)).toMatchObject({ defaultEnv: { A: "2" }, priority: 7 });
    expect(await startedWith(id)).toMatchObject({ A: "2" });
  });

  it("lets it run where it could not, and keeps it from where it could", async () => {
    const stuck = await world.submit({ type: "gpu" });
    const fine = await world.submit({});
    await control.edit(stuck.id, { tags: ["linux"] });
    await control.edit(fine.id, { tags: ["gpu"] });
    world.runner.end(running.id);
    await world.reaches(stuck.id, "RUNNING");
    world.runner.end(stuck.id);
    await world.clock.run(5_000);
    expect(await world.find(fine.id)).toMatchObject({ state: "WAITING", tags: ["gpu"] });
  });

  it("changes its place in the line", async () => {
    const first = await world.submit({});
    const second = await world.submit({});
    await control.edit(second.id, { priority: 1 });
    world.runner.end(running.id);
    await world.reaches(second.id, "RUNNING");
    expect((await world.find(first.id)).state).toBe("WAITING");
  });

  it("gives it more time, or none, and takes a start back", async () => {
    const now = world.clock.now();
    const { id } = await world.submit({ expires: now + 1_000, notBefore: now + 500 });
    await control.edit(id, { expires: now + 60_000, notBefore: null, timeoutMs: 5_000 });
    await world.clock.run(10_000);
    expect(await world.find(id)).toMatchObject({ state: "WAITING", notBefore: null, timeout: 5 });
    await expect(control.edit(id, { notBefore: now + 70_000 })).rejects.toMatchObject({
      code: "FIELD_INVALID",
    });
    await control.edit(id, { expires: now });
    await world.reaches(id, "EXPIRED");
  });

  it("leaves a paused task paused", async () => {
    const { id } = await world.submit({});
    await control.pause(id);
    expect(await control.edit(id, { priority: 1 })).toMatchObject({ state: "PAUSED", revision: 2 });
  });

  it("is refused for what could not run, or is too large", async () => {
    const { id } = await world.submit({ type: "asks", environment: { WORD: "hello" } });
    const refused = async (environment: Readonly<Record<string, string | null>>, code: string) =>
      expect(control.edit(id, { environment })).rejects.toMatchObject({ code });
    await refused({ WORD: null }, "VARIABLE_MISSING");
    await refused({ OTHER: "x".repeat(50_000) }, "SPEC_TOO_LARGE");
    expect(await world.find(id)).toMatchObject({ revision: 0, defaultEnv: { WORD: "hello" } });
  });
});

describe("files of a waiting task", () => {
  it("are added, replaced and removed, and are in its directory when it runs", async () => {
    const files = [await upload("a", "1"), await upload("b", "2")];
    const { id } = await world.submit({ files });
    const next = [await upload("a", "one"), await upload("c/d", "3")];
    const edited = await control.edit(id, { files: next, removedFiles: ["b"] });
    expect(edited.files.map(({ path }) => path)).toEqual(["a", "c/d"]);
    await startedWith(id);
    const read = async (path: string) => (await control.result(id, path)).kind;
    expect(await Promise.all(["a", "c/d"].map(read))).toEqual(["file", "file"]);
    await expect(control.result(id, "b")).rejects.toMatchObject({ code: "FILE_UNKNOWN" });
  });

  it("can be read back, from any byte on", async () => {
    const { id } = await world.submit({ files: [await upload("a", "hello")] });
    const { read, sizeBytes } = await control.taskFile(id, "a");
    expect(sizeBytes).toBe(5);
    for (const [start, text] of [
      [0, "hello"],
      [2, "llo"],
      [5, ""],
    ] as const) {
      expect(await textOf(read(start))).toBe(text);
    }
    await expect(control.taskFile(id, "b")).rejects.toThrow("it has a");
  });

  it("are refused where they do not go together", async () => {
    const { id } = await world.submit({ files: [await upload("a", "1")] });
    await expect(control.edit(id, { removedFiles: ["b"] })).rejects.toMatchObject({
      code: "FILE_UNKNOWN",
    });
    const inside = await upload("a/b", "2");
    await expect(control.edit(id, { files: [inside] })).rejects.toMatchObject({
      code: "UPLOAD_INVALID",
    });
    expect((await control.edit(id, { files: [inside], removedFiles: ["a"] })).files).toEqual([
      inside,
    ]);
  });
});

describe("an edit that comes too late", () => {
  it("is told who claimed the task, and when it was started", async () => {
    const late = control.edit(running.id, { priority: 1 });
    await expect(late).rejects.toMatchObject({
      code: "TRANSITION_ILLEGAL",
      details: { state: "RUNNING", node: "rabbit", startedAt: running.startedAt },
    });
    await expect(late).rejects.toThrow(`rabbit claimed it and started it at ${running.startedAt}`);
    await control.cancel(running.id);
    await expect(control.edit(running.id, {})).rejects.toThrow(/is STOPPED .* rabbit claimed it/);
  });

  it("is told that the task was cancelled before anybody claimed it", async () => {
    const { id } = await world.submit({});
    await control.cancel(id);
    await expect(control.edit(id, {})).rejects.toThrow(/is STOPPED and cannot be edited/);
  });

  it("or beside a claim: exactly one of them wins", async () => {
    const { id } = await world.submit({ environment: { A: "old" } });
    world.runner.end(running.id);
    const edit = control.edit(id, { environment: { A: "new" } }).then(
      () => "new",
      () => "old",
    );
    await world.reaches(id, "RUNNING");
    expect(world.runner.launched.at(-1)?.environment).toMatchObject({ A: await edit });
  });
});

describe("an edit of a revision", () => {
  it("is refused where the task was changed meanwhile", async () => {
    const { id, revision } = await world.submit({});
    await control.edit(id, { priority: 1 }, [revision]);
    await expect(control.edit(id, { priority: 2 }, [revision])).rejects.toMatchObject({
      code: "TASK_CHANGED",
      details: { revision: 1 },
    });
    expect((await control.edit(id, { priority: 3 }, [0, 1])).priority).toBe(3);
  });
});

describe("a task between two attempts", () => {
  it("can be edited: the next one runs what the edit says", async () => {
    await control.cancel(running.id);
    const { id } = await world.submit({ type: "stubborn", environment: { A: "1" } });
    await world.reaches(id, "RUNNING");
    world.runner.end(id, { exitCode: 1 });
    await world.reaches(id, "SCHEDULED");
    await control.edit(id, { environment: { A: "2" } });
    await world.clock.run(10_000);
    await world.reaches(id, "RUNNING");
    expect(world.runner.launched.at(-1)).toMatchObject({ attempt: 2, environment: { A: "2" } });
  });
});
