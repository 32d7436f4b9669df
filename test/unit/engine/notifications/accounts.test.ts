import { expect, test } from "vitest";

import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { range } from "../../../support/group-cluster.ts";
import { notify, startNotifying } from "../../../support/notifying-cluster.ts";

const ada = { owner: "ada", person: { account: "ada" } };

test.for([{}, range(2)])("a person's failure has no log, items or reason: %j", async (fields) => {
  const { run, sent } = await startNotifying(["rabbit"], { rabbit: { hasAccounts: true } });
  const { id } = await run(3, { ...ada, name: "train", ...fields });
  expect(sent).toMatchObject([
    { task: id, title: "train failed", state: "ERROR", reason: null, exitCode: null },
  ]);
  expect(Object.keys(sent[0]).filter((key) => ["log", "failed", "command"].includes(key))).toEqual(
    [],
  );
});

test("the messages about a person's schedule do not say why it is stuck", async () => {
  const { at, cluster, sent } = await startNotifying(["rabbit"], { rabbit: { hasAccounts: true } });
  const task = { type: "plain", environment: {}, tags: ["hidden"], files: [], notify };
  const definition = { ...scheduleDefaults, when: "@every 1m", task };
  await at((control) => control.setSchedule("job", { definition, ...ada }, "test"));
  await cluster.pass(20 * 60_000);
  expect(sent[0]).toMatchObject({ event: "missed", schedule: "job" });
  expect(JSON.stringify(sent)).not.toContain("hidden");
});

test("a channel's task does not get the name that a person chose", async () => {
  const rabbit = { hasAccounts: true, channels: { ops: { kind: "task", type: "plain" } } };
  const { at, run } = await startNotifying(["rabbit"], { rabbit });
  const { id } = await run(3, { ...ada, name: "$(chosen)" });
  const [started] = await at((control) =>
    control.list({}, { limit: 1, offset: 0, newestFirst: true }),
  );
  expect(started.defaultEnv).toMatchObject({ NOTIFY_TASK: id, NOTIFY_TITLE: "plain failed" });
  expect(JSON.stringify(started)).not.toContain("chosen");
});

test("a colleague's task of the same name is another job", async () => {
  const { run, sent } = await startNotifying(["rabbit"], { rabbit: { hasAccounts: true } });
  const failed = await run(3, ada);
  await run(0, { owner: "ben", person: { account: "ben" } });
  const recovered = await run(0, ada);
  expect(sent.map(({ task }) => task)).toEqual([failed.id, recovered.id]);
});
