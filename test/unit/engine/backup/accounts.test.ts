import { Readable } from "node:stream";

import { expect, test } from "vitest";

import { verifyBackup } from "../../../../src/archive/backup-lines.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { range, startGroupCluster } from "../../../support/group-cluster.ts";
import { backUp, restore, resume } from "./steps.ts";

const ada = { owner: "ada", person: { account: "ada" } };
const task = { type: "plain", environment: { LABEL: "tick" }, tags: [], files: [] };
const definition = { ...scheduleDefaults, when: "@every 10s", task };
const addSchedule = (control) => control.setSchedule("tick", { definition, ...ada }, "test");
const addToken = (control) =>
  control.createAccessToken({ name: "laptop", scope: "submit", account: "ada" }, "test");
const startSource = () => startGroupCluster(["rabbit"], { hasAccounts: true, slots: 0 });

test("restored work keeps its person, and waits until every node has accounts", async () => {
  const source = await startSource();
  const job = await source.job("job", ada);
  await source.job("array", { ...ada, ...range(2) });
  const shared = await source.job("shared", { person: { account: "ada", asTaskUser: true } });
  await source.at(addSchedule);
  await source.at(addToken);
  const target = await startGroupCluster(["heron", "stoat"]);
  await restore(target, await backUp(source));
  await resume(target);
  for (const [node, text] of [
    ["heron", "lacks the setting"],
    ["stoat", "until every node"],
  ]) {
    await target.pass(20_000);
    expect(target.labels()).toEqual([]);
    expect((await target.find(job)).reason).toContain(text);
    target.machines[node].hasAccounts = true;
    await target.restartAll();
  }
  for (const label of ["job", "array/2", "shared", "tick"])
    expect(await target.find(await target.started(label))).toMatchObject({ account: "ada" });
  expect(await target.find(shared)).toMatchObject({ asTaskUser: true });
  const saved = (await backUp(target)).map((line) => JSON.parse(line));
  expect(saved.find(({ kind }) => kind === "token").token).toMatchObject({ account: "ada" });
});

test.for([
  ["schedule", addSchedule],
  ["token", addToken],
])("the backup of a person's %s requires the feature", async ([, add]) => {
  const source = await startSource();
  await source.at(add);
  const { manifest } = await verifyBackup(Readable.from(await backUp(source)));
  expect(manifest.requires).toContain("accounts");
});

test("an imported task keeps its person, and waits in a cluster without accounts", async () => {
  const source = await startSource();
  await source.job("job", ada);
  const line = (await backUp(source))
    .map((text) => JSON.parse(text))
    .find(({ kind }) => kind === "task");
  const target = await startGroupCluster(["heron"]);
  const { task: copy } = await target.at((control) =>
    control.importUnfinished(line, Readable.from([])),
  );
  await target.at((control) => control.resume(copy.id));
  await target.pass(10_000);
  expect(await target.find(copy)).toMatchObject({ account: "ada", state: "WAITING" });
});
