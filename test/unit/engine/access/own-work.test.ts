/** Goal: a person's files, sealed schedules and limits hold where they meet other features. */
import { expect, test } from "vitest";

import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { startFileCluster } from "../../../support/file-cluster.ts";
import { notify, ops } from "../../../support/notifying-cluster.ts";
import { backUp, restore, resume } from "../backup/steps.ts";

const refused = { code: "SCOPE_EXCEEDED" };
const here = { cwd: "/home/ada", sealedEnvironment: { VENV: "mine" } };
const runNow = (api) => api.runSchedule("often", "local");

test("a person's sealed environment never meets a secret", async () => {
  const lab = await startFileCluster();
  await lab.apply("later", 'command = "later"');
  await lab.apply("outer", 'steps.a.type = "later"');
  const task = { type: "outer", environment: {}, tags: [], files: [], ...here };
  const definition = { ...scheduleDefaults, when: "@yearly", task };
  const add = (api) => api.setSchedule("often", { definition }, "local");
  await lab.as("ada", add);
  await lab.at((api) => api.setSecret("KEY", "correct horse", "test"));
  await lab.apply("later", 'command = "later"\nsecrets = ["KEY"]');
  await expect(lab.as("ada", (api) => api.submit(task, "local"))).rejects.toMatchObject(refused);
  for (const name of ["ada", "ben", "boss"])
    await expect(lab.as(name, add)).rejects.toMatchObject(refused);
  await lab.as("boss", (api) =>
    api.editSchedule("often", (old) => ({ definition: { ...old, when: "@monthly" } }), "local"),
  );
  const [run] = await lab.as("boss", runNow);
  expect(await lab.ended(run)).toMatchObject({ state: "ERROR" });
  expect(lab.runs).toEqual([]);
});

test("a sealed schedule and a task's time limit outlast a rotation and a restore", async () => {
  const source = await startFileCluster(["rabbit"], { timeoutMsMax: 3_000 });
  await source.schedule("ada", 'steps.a.command = "tick"', here);
  const waiting = await source.run("ada", 'command = "hang"', { tags: ["otter"] });
  await source.at((api) => api.rotateSecret());
  await source.ended((await source.as("boss", runNow))[0]);
  const passphrase = "open sesame";
  const target = await startFileCluster(["otter"]);
  await target.at((api) => api.removeType("bash_task"));
  target.script["hang"] = { runMs: 1e9 };
  await restore(target, await backUp(source, { passphrase }), Infinity, undefined, passphrase);
  await resume(target);
  expect(await target.ended(waiting)).toMatchObject({ state: "TIMEDOUT", timeout: 3 });
  for (const lab of [source, target]) {
    const tick = await lab.started("tick");
    expect(tick.environment["VENV"]).toBe("mine");
    expect(await lab.find(tick)).toMatchObject({ account: "ada" });
  }
});

test("a person's schedule with an image uses Apptainer, whoever starts it", async () => {
  const lab = await startFileCluster();
  await lab.schedule("ada", 'command = "x"\ncontainer.image = "alpine"');
  await lab.pass(20_000);
  await lab.as("ada", (api) =>
    api.editSchedule("often", (old) => ({ definition: { ...old, overlap: "allow" } }), "local"),
  );
  await lab.as("boss", runNow);
  const run = { account: "ada", driver: "apptainer", state: "WAITING" };
  expect(await lab.list({ schedule: "often" })).toMatchObject([run, run]);
});

test("a node that accepts no cluster types runs no file", async () => {
  const lab = await startFileCluster(
    ["rabbit", "otter"],
    {},
    { rabbit: { slots: 0 }, otter: { acceptClusterTypes: false, types: ["bash_task"] } },
  );
  const { id } = await lab.run("ada", 'command = "job"');
  await lab.pass(3_000);
  expect(JSON.stringify(await lab.at((api) => api.why(id)))).toContain("runs no submitted files");
  expect(lab.runs).toEqual([]);
});

test("a task whose file is lost fails, and the same file can be submitted again", async () => {
  const lab = await startFileCluster();
  const { clock, files } = lab.machines["rabbit"];
  const task = await lab.run("ada", 'command = "job"', { notBefore: clock.now() + 10_000 });
  files().loseBlobs();
  await lab.restartAll();
  expect(await lab.ended(task)).toMatchObject({ state: "ERROR", cause: "start-failed" });
  await lab.ended(await lab.run("ada", 'command = "job"'));
  expect(lab.labels()).toEqual(["job"]);
});

test("a colleague's file of the same name does not end a streak of failures", async () => {
  const sent = [];
  const courier = { send: async (_channel, { owner, event }) => void sent.push([owner, event]) };
  const lab = await startFileCluster(["rabbit"], { channels: { ops }, courier });
  lab.script["bad"] = { exits: [1] };
  async function run(name: string, command: string) {
    await lab.run(name, `command = "${command}"`, { notify });
    await lab.pass(2_000);
  }
  await run("ada", "bad");
  await run("ben", "good");
  await run("ada", "good");
  expect(sent).toEqual([
    ["ada", "failure"],
    ["ada", "recovery"],
  ]);
});
