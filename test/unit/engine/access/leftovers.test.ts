/** Goal: tokens and schedules that outlast a conversion or their person come with advice. */
import { expect, test } from "vitest";

import { BlanketError } from "../../../../src/core/errors.ts";
import { loginOf } from "../../../../src/core/rights/rights.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { isolationFindings } from "../../../../src/present/health/isolation.ts";
import { createFakeAccounts } from "../../../doubles/accounts.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";

const task = { type: "plain", environment: { LABEL: "tick" }, tags: [], files: [] };
const definition = { ...scheduleDefaults, when: "@every 1h", task };

test("only a token that acts as no person is told how to become one", async () => {
  const lab = await startGroupCluster(["rabbit"], { hasAccounts: true });
  const warningsOf = (actor) =>
    lab.at(async (control) => {
      const api = control.actingAs(actor, control);
      const { warnings } = await api.submit(task, "old");
      return [...warnings, ...(await api.setSchedule("tick", { definition }, "old")).warnings];
    });
  const old = { owner: "ada", scope: "submit" };
  const advice = expect.stringContaining("blanket context use local");
  expect(await warningsOf(old)).toEqual([advice, advice]);
  const { id } = await lab.job("parent");
  for (const more of [{ account: "ada" }, { scope: "admin" }, { types: ["plain"] }, { task: id }])
    expect(await warningsOf({ ...old, ...more })).toEqual([]);
});

// test/faults/sharing.test.ts has a real home that is closed, but does not run in CI.
test("it is also told so when its directory is refused", async () => {
  const lab = await startGroupCluster(["rabbit"], { hasAccounts: true });
  const refusalsOf = (actor, field: string) =>
    lab.at((control) => {
      const refuse = () => Promise.reject(new BlanketError("FIELD_INVALID", "no.", { field }));
      const inner = { ...control, submit: refuse, previewSubmission: refuse, setSchedule: refuse };
      const api = control.actingAs({ owner: "ada", scope: "submit", ...actor }, inner);
      const calls = [
        api.submit(task, "old"),
        api.previewSubmission(task, "old"),
        api.setSchedule("tick", { definition }, "old"),
      ];
      return Promise.all(calls.map((call) => call.catch(({ message }) => message)));
    });
  const advice = expect.stringMatching(/^no\. .*blanket context use local/);
  expect(await refusalsOf({}, "cwd")).toEqual([advice, advice, advice]);
  expect(await refusalsOf({}, "tags")).toEqual(["no.", "no.", "no."]);
  expect(await refusalsOf({ account: "ada" }, "cwd")).toEqual(["no.", "no.", "no."]);
});

test("a schedule from before accounts names the commands that free its name", async () => {
  const lab = await startGroupCluster(["rabbit"], { hasAccounts: true });
  await lab.at((control) => control.setSchedule("old", { definition, owner: "ada" }, "local"));
  await lab.at((control) => control.runSchedule("old", "local"));
  await lab.pass(5_000);
  const add = () =>
    lab.at((control) =>
      control.asPerson(loginOf("ada"), control).setSchedule("old", { definition }, "local"),
    );
  await expect(add()).rejects.toThrow(/admin.*schedule rm old.*rm all --schedule old/);
  await lab.at((control) => control.removeSchedule("old"));
  await expect(add()).rejects.toThrow(/admin.*rm all --schedule old/);
});

test("doctor names the tokens and schedules of a person whom no node lists", async () => {
  const people = new Set(["ada", "ben"]);
  const lab = await startGroupCluster(
    ["rabbit", "otter"],
    { hasAccounts: true },
    {
      rabbit: { accounts: createFakeAccounts(() => false) },
      otter: { accounts: createFakeAccounts((name) => people.has(name)) },
    },
  );
  await lab.pass(10_000);
  for (const account of people) {
    const name = `of-${account}`;
    await lab.at(async (control) => {
      await control.createAccessToken({ name, scope: "submit", account }, "test");
      await control.setSchedule(name, { definition, person: { account } }, "test");
    }, "otter");
  }
  await lab.pass(5_000);
  people.delete("ada");
  const risks = await lab.at(async (control) => control.listIsolationRisks());
  expect(risks).toEqual([
    { kind: "orphaned-token", subject: "of-ada", account: "ada" },
    { kind: "orphaned-schedule", subject: "of-ada", account: "ada" },
  ]);
  const findings = isolationFindings("rabbit", { state: "isolated", openNodes: [] }, risks);
  expect(JSON.stringify(findings)).toMatch(/token rm of-ada.*schedule rm of-ada/);
});
