/** Goal: views explain a submitted file as they do a stored type, also after a restart. */
import { expect, test } from "vitest";

import { startFileCluster } from "../../../support/file-cluster.ts";
import { trio } from "../../../support/group-cluster.ts";
import { ops } from "../../../support/notifying-cluster.ts";

const dump = 'secrets = ["KEY"]\ncommand = "dump"';
const flow = '[notify]\nto = ["ops"]\n[steps.a]\ncommand = "a"';
const yearly = (api) =>
  api.editSchedule("often", (old) => ({ definition: { ...old, when: "@yearly" } }), "local");

test("a file whose secret was removed says so on every node, and holds up no other", async () => {
  const lab = await startFileCluster(trio);
  await lab.at((api) => api.setSecret("KEY", "correct horse", "test"));
  const notBefore = Math.floor(lab.machines.rabbit.clock.now()) + 10_000;
  const task = await lab.run("boss", dump, { notBefore });
  await lab.schedule("boss", dump);
  await lab.as("boss", yearly);
  await lab.restartAll();
  expect(await lab.at((api) => api.removeSecret("KEY"))).toMatchObject({
    usedBy: ["./flow.toml"],
    files: [{ name: "./flow.toml", tasks: 1, schedules: ["often"] }],
  });
  await lab.pass(15_000);
  const reason = expect.stringContaining("KEY");
  for (const node of trio) {
    expect(await lab.at((api) => api.why(task.id), node)).toMatchObject({
      task: { cause: "type-unavailable", reason },
      nodes: trio.map(() => ({ reason })),
    });
    expect(await lab.at((api) => api.schedule("often"), node)).toMatchObject({ reason });
  }
  const other = await lab.run("boss", 'command = "other"');
  expect(await lab.ended(other)).toMatchObject({ state: "SUCCESS" });
  await lab.at((api) => api.setSecret("KEY", "correct horse", "test"));
  expect(await lab.ended(task)).toMatchObject({ state: "SUCCESS" });
  expect(await lab.at((api) => api.secrets())).toMatchObject([{ files: [{ tasks: 0 }] }]);
});

async function withEndedRun() {
  const lab = await startFileCluster(["rabbit"], { timeoutMsMax: 7_200_000, channels: { ops } });
  await lab.schedule("ada", flow);
  await lab.as("ada", yearly);
  const run = await lab.ended(await lab.run("ada", `${flow}\n# Not the schedule's file.`));
  return { lab, run, show: () => lab.at((api) => api.schedule("often")) };
}

test.each(["find", "list"])("%s and a schedule say the same after a restart", async (view) => {
  const { lab, run, show } = await withEndedRun();
  const { alerts } = await show();
  expect([run.timeout, alerts.to]).toEqual([7_200, ["ops"]]);
  await lab.restartAll();
  const [shown] = view === "find" ? [await lab.find(run)] : await lab.list({});
  expect(shown).toMatchObject({ id: run.id, timeout: 7_200 });
  expect(shown).not.toHaveProperty("isFileUnread");
  expect((await show()).alerts).toEqual(alerts);
});

test("a view says so if no node has the file", async () => {
  const { lab, run, show } = await withEndedRun();
  lab.machines.rabbit.files().hasBlob = async () => false;
  await lab.restartAll();
  for (const view of [await lab.find(run), await show()])
    expect(view).toMatchObject({ isFileUnread: true });
});
