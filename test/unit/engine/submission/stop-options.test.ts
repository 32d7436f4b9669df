/**
 * Goal: a task's grace and checkpoint paths reach every task that should have them, and are refused
 * if they cannot work or exceed the caller's rights. Method: whole engines in virtual time.
 */
import { expect, it } from "vitest";

import { habitWarnings } from "../../../../src/cli/groups/habits.ts";
import { loadType } from "../../../../src/config/task-type/load-type.ts";
import { parseSchedule } from "../../../../src/contract/rest/schedule.ts";
import { parseUserFields } from "../../../../src/contract/rest/user-fields.ts";
import { range, startGroupCluster } from "../../../support/group-cluster.ts";

const saving = { checkpointPaths: ["ckpt/"] };
const key = 'checkpoint_paths = ["ckpt/", "ckpt/"]\n';
const command = 'command = "a"\n';
const schedule = '[[schedule]]\nwhen = "@yearly"\n';
const later = { notBefore: 2 ** 42 };
const plain = { type: "plain", environment: {}, tags: [], files: [] };
const invalid = { code: "FIELD_INVALID", details: { field: "checkpointPaths" } };

async function start(names = ["rabbit"]) {
  const cluster = await startGroupCluster(names);
  return {
    ...cluster,
    edit: ({ id }, edit) => cluster.at((control) => control.edit(id, edit)),
    async pathsOfMembers(group) {
      await cluster.ended(group);
      return (await cluster.members(group)).map((each) => each.checkpointPaths.join());
    },
    async cancelled(fields) {
      const { id } = await cluster.submit({ ...later, ...fields });
      return cluster.at((control) => control.cancel(id));
    },
  };
}

it.each([0, 25_000])("kills a deaf task after a grace of %i ms", async (killGraceMs) => {
  const { script, job, started, at, ended } = await start();
  script["deaf"] = { runMs: 600_000, isDeaf: true };
  const cancelled = await job("deaf", { killGraceMs });
  await started("deaf");
  const timedOut = await job("deaf", { killGraceMs, timeoutMs: 100 });
  await at((control) => control.cancel(cancelled.id));
  for (const task of [cancelled, timedOut]) {
    const { startedAt, finishedAt } = await ended(task);
    const ranMs = Date.parse(finishedAt) - Date.parse(startedAt);
    expect(ranMs).toBeGreaterThanOrEqual(killGraceMs);
    expect(ranMs).toBeLessThan(killGraceMs + 3_000);
  }
});

it("gives the paths to members, steps, runs and retries, but not to sensors", async () => {
  const { apply, at, submit, workflow, pathsOfMembers, cancelled, retry, retryWith } = await start([
    "rabbit",
    "otter",
  ]);
  await apply("job", `${command}${key}${schedule}checkpoint_paths = "own"`);
  expect(await submit({ type: "job" })).toMatchObject(saving);
  expect(await submit({ type: "job", checkpointPaths: [] })).toMatchObject({ requires: [] });
  expect(await at((control) => control.runSchedule("job", "test"))).toMatchObject([
    { checkpointPaths: ["own"] },
  ]);
  for (const group of [range(2), { gang: 2 }])
    expect(await pathsOfMembers(await submit({ type: "job", ...group }))).toEqual([
      "ckpt/",
      "ckpt/",
    ]);

  const flow = `checkpoint_paths = ["file"]\n[steps]
a = { command = "a" }
b = { command = "b", checkpoint_paths = [] }
c = { type = "job" }
d = { wait_for = "d" }`;
  expect(await pathsOfMembers(await workflow(flow))).toEqual(["file", "", "ckpt/", ""]);
  const edit = { checkpointPaths: ["x"], killGraceMs: 1_000 };
  const again = await retryWith(await cancelled({ type: "flow" }), { edit });
  expect(await pathsOfMembers(again)).toEqual(["x", "x", "x", ""]);
  expect(await retry(await cancelled(saving))).toMatchObject(saving);
  expect(await retryWith(await cancelled(saving), { edit })).toMatchObject({
    checkpointPaths: ["x"],
    killGrace: 1,
  });
});

it("refuses paths in another directory, an interactive task or a pack", async () => {
  const { apply, submit, edit, cancelled, retryWith } = await start();
  await apply("job", `${command}cwd = "/srv"`);
  for (const other of [{ cwd: "/srv" }, { here: true }, { interactive: true }, { type: "job" }])
    await expect(submit({ ...saving, ...other })).rejects.toMatchObject(invalid);
  await expect(edit(await submit({ ...later, ...saving }), { cwd: "/" })).rejects.toMatchObject(
    invalid,
  );
  await expect(retryWith(await cancelled({ type: "job" }), { edit: saving })).rejects.toMatchObject(
    invalid,
  );
  const packed = range(4, { pack: 2 });
  const refusal = { details: { field: "pack" } };
  await expect(submit({ ...saving, ...packed })).rejects.toMatchObject(refusal);
  await expect(retryWith(await cancelled(packed), { edit: saving })).rejects.toMatchObject(refusal);
});

it.each(["/a", "a/../../b", "{a,/b}", "~/a", "C:/a", "runs/$SEED", " "])(
  "refuses the path %j",
  (path) => {
    expect(() => parseUserFields({ checkpointPaths: [path] })).toThrow(
      expect.objectContaining(invalid),
    );
  },
);

it("refuses an item's placeholder in a path", () => {
  expect(() => habitWarnings({ array: { range: "1-2" }, checkpointPaths: ["{}.pt"] }, {})).toThrow(
    "--checkpoint",
  );
});

it.each([
  [`${command}checkpoint = "a"`, "checkpoint"],
  [`[steps.a]\n${command}checkpoint = "a"`, "steps.a.checkpoint"],
  [`${command}${schedule}checkpoint = "a"`, "schedule[0].checkpoint"],
  [`${command}${key}cwd = "/"`, "checkpoint_paths"],
  [`${key}[steps.a]\n${command}cwd = "/"`, "steps.a.checkpoint_paths"],
  [`[steps.a]\nwait_for = "a"\n${key}`, "steps.a.checkpoint_paths"],
  [`${command}${key}${schedule}cwd = "/"`, "schedule[0].checkpoint_paths"],
])("advises on the file %j", (toml, place) => {
  const message = expect.stringContaining("checkpoint_paths");
  expect(loadType("job", Buffer.from(toml)).problems).toMatchObject([{ key: place, message }]);
});

it("changes the paths of a running task, but not its grace", async () => {
  const { script, job, started, edit, ended } = await start();
  script["long"] = { runMs: 10_000 };
  const task = await job("long");
  await started("long");
  await edit(task, saving);
  await expect(edit(task, { killGraceMs: 1 })).rejects.toMatchObject({
    code: "TRANSITION_ILLEGAL",
  });
  expect(await ended(task)).toMatchObject({ ...saving, state: "SUCCESS", attempt: 1 });
});

it("lets only an admin set a grace of more than 10 minutes", async () => {
  const { at, submit, cancelled } = await start();
  const as = (scope, act) =>
    at((control) => act(control.actingAs({ owner: "ada", scope }, control)));
  const { definition } = parseSchedule({ when: "@yearly", task: { type: "plain" } });
  const settings = (grace) => ({ definition: { ...definition, task: { ...plain, ...grace } } });
  async function requests(grace) {
    const waiting = await submit(later);
    const ended = await cancelled({});
    const ofAdmin = await cancelled(grace);
    return [
      (api) => api.submit({ ...plain, ...grace }, "ada"),
      (api) => api.edit(waiting.id, grace),
      (api) => api.retry(ended.id, "ada", false, undefined, { edit: grace }),
      (api) => api.retry(ofAdmin.id, "ada"),
      (api) => api.setSchedule(`grace-${grace.killGraceMs}`, settings(grace), "ada"),
      (api) => api.editSchedule("grace-600000", async () => settings(grace), "ada"),
    ];
  }
  for (const request of await requests({ killGraceMs: 600_000 })) await as("submit", request);
  for (const request of await requests({ killGraceMs: 600_001 })) {
    await expect(as("submit", request)).rejects.toMatchObject({
      code: "SCOPE_EXCEEDED",
      details: { field: "killGrace" },
    });
    await as("admin", request);
  }
});

it("lets a restricted token retry a type with the keys, but not change them", async () => {
  const { apply, at, cancelled } = await start();
  await apply("job", `${command}${key}kill_grace = "1h"`);
  await apply("flow", `${key}[steps.a]\n${command}`);
  async function retried(fields, edit = {}) {
    const { id } = await cancelled({ type: "job", ...fields });
    return at((control) =>
      control.restrictedTo(["job", "flow"]).retry(id, "studio", false, undefined, { edit }),
    );
  }
  expect(await retried({})).toMatchObject(saving);
  expect(await retried({ type: "flow" })).toMatchObject({ type: "flow" });
  const refusal = { code: "SCOPE_EXCEEDED" };
  await expect(retried({ checkpointPaths: ["."] })).rejects.toMatchObject(refusal);
  await expect(retried({}, { checkpointPaths: [] })).rejects.toMatchObject(refusal);
});

it("each requires its feature", async () => {
  const { submit } = await start(["rabbit"]);
  expect((await submit(saving)).requires).toContain("checkpoint-paths");
  expect((await submit({ killGraceMs: 0 })).requires).toContain("kill-grace");
});
