/**
 * Goal: a member runs its step with the right variables and files, is skipped if its path exists,
 * and as a sensor repeats until its deadline.
 * Method: one engine on doubles, started on a store that already has the member's record.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it, onTestFinished } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import { formatFileList } from "../../../../src/core/spec/file-reference.ts";
import { noRetry, type TaskSpec } from "../../../../src/core/spec/spec.ts";
import { storeText } from "../../../../src/engine/files/blob-text.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";
import { taskIdAt } from "../../../support/stored.ts";

const types = {
  flow: `[[environment.default]]
name = "A"
value = "default"
[[environment.default]]
name = "B"
value = "default"
[steps.build]
command = "make {{.B}}"
timeout = "7s"`,
  strict: `command = "echo {{.BLANKET_ITEM}}"
strict_environment = true
[[environment.required]]
name = "UP_ROWS"`,
};
const member = { group: taskIdAt(9), round: 0 };

type Fields = Partial<TaskSpec>;

async function start(fields: Fields | ((world: EngineWorld) => Promise<Fields>)) {
  const first = await createEngineWorld({ slots: 0 }, (ports) => ({
    ...ports,
    files: { ...ports.files, pathExists: async (path) => path === "/data/a b" },
  }));
  onTestFinished(first.dispose);
  for (const [name, text] of Object.entries(types)) {
    writeFileSync(join(first.types, `${name}.toml`), text);
  }
  const id = (await first.submit({})).id as TaskId;
  const record = await first.store.get("task", id);
  if (record === undefined) throw new Error("the task is not stored");
  const spec = {
    ...record.decided.spec,
    ...(typeof fields === "function" ? await fields(first) : fields),
  };
  const value = { ...record, decided: { ...record.decided, spec } };
  await first.store.write([{ kind: "put", table: "task", key: id, value }]);
  return { world: await first.restart({ slots: 1 }), id };
}

describe("a member", () => {
  it("runs its step, with inherited variables between the defaults and its own", async () => {
    const { world, id } = await start({
      type: "flow",
      step: "build",
      member: { ...member, step: "build" },
      inherited: { B: "inherited", C: "inherited" },
      environment: { C: "own" },
    });
    const own = { BLANKET_GROUP: member.group, BLANKET_STEP: "build" };
    const environment = { A: "default", B: "inherited", C: "own", ...own };
    expect(await world.reaches(id, "RUNNING")).toMatchObject({
      defaultEnv: environment,
      timeout: 7,
    });
    const argv = ["bash", "-c", "make 'inherited'"];
    expect(world.runner.launched).toMatchObject([{ argv, environment, timeoutMs: 7_000 }]);
  });

  it("of a strict type inherits only declared variables and Blanket's own", async () => {
    const { world, id } = await start({
      type: "strict",
      member: { ...member, index: 4, item: "it's" },
      inherited: { UP_ROWS: "3", LD_PRELOAD: "x", BLANKET_SCHEDULE: "daily", BLANKET_INDEX: "1" },
    });
    await world.reaches(id, "RUNNING");
    const [run] = world.runner.launched;
    expect(run?.argv.at(-1)).toBe(String.raw`echo 'it'\''s'`);
    expect(run?.environment).toMatchObject({
      UP_ROWS: "3",
      BLANKET_INDEX: "4",
      BLANKET_SCHEDULE: "daily",
    });
    expect(run?.environment).not.toHaveProperty("LD_PRELOAD");
  });

  it.each([
    [{ type: "flow", step: "gone" }, /no longer has a step gone/],
    [{ type: "flow" }, /has become a workflow/],
    [{ creates: "/data/{{.NAME}}" }, /\{\{\.NAME\}\}, which is not defined/],
    [{ creates: "{{.NAME}}", environment: { NAME: "a" } }, /not an absolute path/],
    [{ files: [{ path: "in", sha256: "00", sizeBytes: 1, isList: true }] }, /list of files for in/],
  ] as const)("fails if it cannot run (%#)", async (fields, reason) => {
    const { world, id } = await start(fields);
    expect((await world.reaches(id, "ERROR")).reason).toMatch(reason);
    expect(world.runner.launched).toStrictEqual([]);
  });

  it("is skipped if the path that it creates exists, and runs otherwise", async () => {
    const fields = { creates: "/data/{{.NAME}}", outputs: ["out"] };
    const { world, id } = await start({ ...fields, environment: { NAME: "a b" } });
    expect((await world.reaches(id, "SUCCESS")).reason).toBe("skipped: /data/a b exists");
    expect(world.runner.launched).toStrictEqual([]);
    const other = await start({ ...fields, environment: { NAME: "c" } });
    await other.world.reaches(other.id, "RUNNING");
  });

  it("gets the files of a list, which are kept as long as it is", async () => {
    const { world, id } = await start(async (ports) => {
      const entry = { path: "inputs/a", ...(await storeText(ports, "listed")) };
      await storeText(ports, "unused");
      const list = await storeText(ports, formatFileList([entry]));
      return { files: [{ path: "label", ...list, isList: true }] };
    });
    await world.reaches(id, "RUNNING");
    expect(await world.files.open(id, "inputs/a")).toMatchObject({ sizeBytes: 6 });
    expect(await world.files.open(id, "label")).toBeUndefined();
    world.runner.end(id);
    await world.clock.run(3_720_000);
    expect(world.files.blobs()).toHaveLength(2);
  });
});

it("a sensor checks for the last time at its deadline, and keeps only that try", async () => {
  const delays = { backoff: "constant", delayMs: 4_000, jitterPercent: 0 } as const;
  const retry = { ...noRetry, ...delays, attempts: 2 ** 31 - 1, withinMs: 10_000 };
  const { world, id } = await start({ retry });
  for (const [index, waitMs] of [4_000, 4_000, 2_000].entries()) {
    await world.reaches(id, "RUNNING");
    world.runner.end(id, { exitCode: 1 });
    const { reason } = await world.reaches(id, "SCHEDULED");
    expect(reason).toContain(`not met at check ${index + 1}; gives up at `);
    await world.clock.run(waitMs);
  }
  await world.reaches(id, "RUNNING");
  world.runner.end(id, { exitCode: 1 });
  expect((await world.reaches(id, "TIMEDOUT")).reason).toMatch(/not met within 10s \(4 checks\)/);
  expect([1, 2, 3, 4].filter((attempt) => world.files.has(id, attempt))).toStrictEqual([4]);
});
