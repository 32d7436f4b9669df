/** Goal: anyone can give a task a secret, which only the task's own commands can read. */
import { describe, expect, it } from "vitest";

import { parseEdit } from "../../../../src/contract/rest/edit.ts";
import { parseSubmission } from "../../../../src/contract/rest/submission.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";
import { backUp, newNames, restore, resume } from "../backup/steps.ts";

const value = "correct-horse";
const secret = { secrets: { PIN: value } };
const paused = { notBefore: 4_000_000_000_000 };
const plain = { type: "plain", environment: {}, tags: [], files: [] };
const denied = { code: "SCOPE_EXCEEDED" };
const invalid = { code: "ENVIRONMENT_INVALID" };

async function start(names: readonly string[] = ["rabbit"], member = {}) {
  const cluster = await startGroupCluster(names, member);
  const as = (owner: string, act) =>
    cluster.at((control) => act(control.actingAs({ owner }, control)));
  const pins = () => cluster.runs.map((run) => run.environment["PIN"]);
  return { ...cluster, as, pins };
}

describe("a task", () => {
  it("has the value, shows the name, and gets nothing else of a sealed environment", async () => {
    const cluster = await start(trio);
    const task = await cluster.job("train", secret);
    const { timeout, driver } = await cluster.job("other");
    expect(task).toMatchObject({ secretNames: ["PIN"], files: [], timeout });
    expect([task.driver, task.hasSealedEnvironment]).toEqual([driver, undefined]);
    const run = await cluster.started("train");
    expect(run.environment["PIN"]).toBe(value);
    expect(await cluster.read(run, ".blanket/secrets/PIN")).toBeUndefined();
    const exported = await cluster.at((control) => Array.fromAsync(control.export({})));
    const stored = [await cluster.ended(task), exported, await backUp(cluster)];
    expect(JSON.stringify(stored)).not.toContain(value);
  });

  it("has it in every attempt, retry, member, rank and cleanup", async () => {
    const cluster = await start(trio);
    await cluster.apply("fragile", 'command = "fragile"\ncleanup.command = "tidy"');
    cluster.script["fragile"] = { exits: [1] };
    const fragile = await cluster.submit({ type: "fragile", ...secret, retries: 1 });
    await cluster.ended(await cluster.retry(await cluster.ended(fragile)));
    await cluster.ended(await cluster.job("many", { ...secret, ...range(3) }));
    await cluster.ended(await cluster.job("ranks", { ...secret, gang: 2 }));
    expect(cluster.labels()).toEqual(expect.arrayContaining(["tidy", "many/3"]));
    expect(cluster.runsOf("ranks")).toHaveLength(2);
    expect(new Set(cluster.pins())).toEqual(new Set([value]));
  });

  it("keeps it through a rotation and a restart, and finds it in its result after a restart", async () => {
    const cluster = await start(trio);
    cluster.script["late"] = { runMs: 30_000, result: `URL=db://${value}` };
    const task = await cluster.job("late", { ...secret, ...paused });
    await cluster.at((control) => control.rotateSecret());
    await cluster.restartAll();
    await cluster.at((control) => control.edit(task.id, { notBefore: null }));
    await cluster.started("late");
    await cluster.restartAll();
    const ended = await cluster.ended(task);
    expect(ended).toMatchObject({ state: "ERROR", cause: "outputs-failed" });
    expect(JSON.stringify(ended)).not.toContain(value);
    expect(cluster.pins()).toEqual([value]);
  });

  it.each([
    ["open sesame", "SUCCESS", [value]],
    [undefined, "ERROR", []],
  ])("restored with the passphrase %s ends as %s", async (passphrase, state, pins) => {
    const source = await start();
    const task = await source.job("saved", { ...secret, tags: [newNames[0]] });
    const target = await start(newNames);
    await restore(target, await backUp(source, { passphrase }), Infinity, undefined, passphrase);
    await resume(target);
    expect(await target.ended(task)).toMatchObject({ state });
    expect(target.pins()).toEqual(pins);
  });

  it("prefers it to a sealed environment, and does not share it with another task", async () => {
    const cluster = await start();
    cluster.machines["rabbit"].files().pathExists = async () => true;
    await cluster.restartAll();
    const here = { cwd: "/home/ada", sealedEnvironment: { PIN: "old", VENV: "mine" } };
    await cluster.ended(await cluster.job("ada", { ...here, ...secret }));
    await cluster.ended(await cluster.job("ben", { secrets: { PIN: "his" } }));
    expect(cluster.pins()).toEqual([value, "his"]);
    expect(cluster.runs[0].environment["VENV"]).toBe("mine");
  });

  it.each([{}, range(2)])("is found again by its key and the names: %j", async (fields) => {
    const cluster = await start();
    const submit = (secrets) => cluster.job("once", { ...fields, key: "k", secrets });
    const { id } = await submit({ A: "1", B: "2" });
    expect(await submit({ B: "3", A: "4" })).toMatchObject({ id });
    await expect(submit({ A: "1" })).rejects.toMatchObject({ code: "KEY_REUSED" });
  });

  it("gets another value, or none, from an edit or a retry", async () => {
    const cluster = await start();
    const task = await cluster.job("late", {
      secrets: { PIN: "1", KEPT: "k", GONE: "g" },
      ...paused,
    });
    const edit = { secrets: { PIN: "2" }, environment: { GONE: null }, notBefore: null };
    await cluster.ended(await cluster.at((control) => control.edit(task.id, edit)));
    const retried = await cluster.retryWith(task, { edit: { secrets: { PIN: "3" } } });
    expect(await cluster.ended(retried)).toMatchObject({ secretNames: ["KEPT", "PIN"] });
    expect(cluster.pins()).toEqual(["2", "3"]);
    expect(cluster.runs[1].environment["KEPT"]).toBe("k");
  });

  it("lets only its owner change what it runs", async () => {
    const cluster = await start();
    const submit = async (fields) =>
      (await cluster.as("ada", (api) => api.submit({ ...plain, ...paused, ...fields }, "ada")))
        .task;
    const [own, bare] = [await submit(secret), await submit({})];
    const edit = ({ id }, change) => cluster.as("ben", (api) => api.edit(id, change));
    await edit(own, { name: "renamed" });
    const environment = { BASH_ENV: "x" };
    await expect(edit(own, { environment })).rejects.toMatchObject(denied);
    await expect(edit(bare, secret)).rejects.toMatchObject(denied);
    await cluster.at((control) => control.cancel(own.id));
    await expect(
      cluster.as("ben", (api) =>
        api.retry(own.id, "ben", false, undefined, { edit: { environment } }),
      ),
    ).rejects.toMatchObject(denied);
  });

  it("stores nothing in a preview", async () => {
    const cluster = await start();
    await cluster.at((control) => control.previewSubmission({ ...plain, ...secret }, "ada"));
    expect(await cluster.at(async (control) => control.secrets())).toEqual([]);
  });
});

describe("a type", () => {
  const required = '[[environment.required]]\nname = "PIN"';

  it("takes a required variable as a secret, also if it is strict or the token restricted", async () => {
    const cluster = await start();
    await cluster.apply("strict", `command = "x"\nstrict_environment = true\n${required}`);
    await cluster.apply("loose", `command = "x"\n${required}`);
    const restricted = (secrets) =>
      cluster.at((control) =>
        control.restrictedTo(["loose"]).submit({ ...plain, type: "loose", secrets }, "bot"),
      );
    await cluster.ended(await cluster.submit({ type: "strict", ...secret }));
    await cluster.ended((await restricted(secret.secrets)).task);
    expect(cluster.pins()).toEqual([value, value]);
    const secrets = { PIN: value, BASH_ENV: "x" };
    await expect(cluster.submit({ type: "strict", secrets })).rejects.toMatchObject(invalid);
    await expect(restricted(secrets)).rejects.toMatchObject(denied);
  });

  it.each([
    ["its command", `command = "x {{.PIN}}"\n${required}`],
    ["a default", 'command = "x {{.PIN}}"\n[[environment.default]]\nname = "PIN"\nvalue = "0"'],
    ["its cleanup", `command = "x"\ncleanup.command = "y {{.PIN}}"\n${required}`],
    ["a step's command", `${required}\n[steps.a]\ncommand = "x {{.PIN}}"`],
    ["a step's key", `${required}\n[steps.a]\ncommand = "x"\ncreates = "/{{.PIN}}"`],
  ])("refuses a secret for a placeholder in %s", async (_name, toml) => {
    const cluster = await start();
    await expect(cluster.workflow(toml, secret)).rejects.toMatchObject(invalid);
  });

  it("refuses a name that is also a variable", async () => {
    const cluster = await start();
    const twice = cluster.submit({ ...secret, environment: { PIN: "0" } });
    await expect(twice).rejects.toMatchObject(invalid);
  });
});

it("every step that accepts a secret gets it, and a new value repeats no step", async () => {
  const cluster = await start(trio);
  await cluster.apply("inner", 'steps.nested.command = "nested"');
  await cluster.apply("strict", 'command = "strict"\nstrict_environment = true');
  cluster.script["last"] = { exits: [1] };
  const toml = `steps.first = { command = "first" }
    steps.picky = { command = "picky", uses = [] }
    steps.sub = { type = "inner" }
    steps.strict = { type = "strict" }
    steps.last = { command = "last", needs = ["first", "picky", "sub", "strict"] }`;
  const run = await cluster.ended(await cluster.workflow(toml, secret));
  await cluster.ended(await cluster.retryWith(run, { edit: { secrets: { PIN: "new" } } }));
  expect(cluster.runs.map((each) => `${each.label} ${each.environment["PIN"]}`).toSorted()).toEqual(
    [
      `first ${value}`,
      `last ${value}`,
      "last new",
      `nested ${value}`,
      `picky ${value}`,
      "strict undefined",
    ],
  );
});

it("a schedule gives its runs the value, and only its owner can change their task", async () => {
  const cluster = await start();
  const task = { ...plain, environment: { LABEL: "tick" }, ...secret };
  const settings = { definition: { ...scheduleDefaults, when: "@every 10s", task } };
  const saved = await cluster.as("ada", (api) => api.setSchedule("tick", settings, "ada"));
  expect(saved.schedule.task).toMatchObject({ secretNames: ["PIN"] });
  expect(saved.schedule.task).not.toHaveProperty("uploads");
  expect((await cluster.started("tick")).environment["PIN"]).toBe(value);
  expect(JSON.stringify([saved, await backUp(cluster)])).not.toContain(value);

  const edit = (change) => cluster.as("ben", (api) => api.editSchedule("tick", change, "ben"));
  await edit((definition) => ({ definition, paused: true }));
  await expect(
    edit((old) => ({ definition: { ...old, task: { ...old.task, cwd: "/home/ben" } } })),
  ).rejects.toMatchObject(denied);
});

it("a schedule changes only if the value of a secret does", async () => {
  const cluster = await start(trio);
  async function set(secrets, replace = true) {
    const definition = { ...scheduleDefaults, when: "@yearly", task: { ...plain, secrets } };
    const save = (api) => api.setSchedule("tick", { definition }, "ada", { replace });
    return (await cluster.as("ada", save)).result;
  }
  const both = { A: "1", B: "2" };
  expect([await set(both), await set(both), await set(both, false)]).toEqual([
    "created",
    "unchanged",
    "unchanged",
  ]);
  const again = (old) => ({ definition: { ...old, task: { ...old.task, secrets: { A: "1" } } } });
  const edited = await cluster.as("ada", (api) => api.editSchedule("tick", again, "ada"));
  expect(edited.result).toBe("unchanged");
  await expect(set({ A: "1", B: "3" }, false)).rejects.toMatchObject({ code: "SCHEDULE_EXISTS" });
  expect(await set({ A: "1", B: "3" })).toBe("changed");
});

it.each([
  value,
  [value],
  { [`A=${value}`]: "x" },
  { A: "" },
  { A: [value] },
  { A: `${value}\0` },
  { A: value.repeat(3_000) },
  { BLANKET_NODE: value },
])("invalid secrets are refused without quoting a value: %#", (secrets) => {
  const message = expect.not.stringContaining(value);
  const refusal = expect.objectContaining({ code: "FIELD_INVALID", message });
  expect(() => parseSubmission({ type: "plain", secrets })).toThrow(refusal);
  expect(() => parseEdit({ secrets })).toThrow(refusal);
});

it.each([undefined, 2])("refuses items that would show a secret, with batch %s", async (batch) => {
  const { job, upload } = await start();
  const key = "hf_0123456789abcdef";
  const files = [await upload("s.csv", `id,from\na,https://b.test/?key=${key}\n`)];
  const submit = (items, PIN: string) =>
    job("many", { secrets: { PIN }, files, array: { items, ...(batch && { batch }) } });
  const refusal = { code: "FIELD_INVALID", message: expect.not.stringMatching(/hunter2|hf_/) };
  const list = { kind: "list", items: ["1", "hunter2"] };
  await expect(submit(list, "hunter2")).rejects.toMatchObject(refusal);
  await expect(submit({ kind: "file", path: "s.csv" }, key)).rejects.toMatchObject(refusal);
  // These occur by chance.
  await submit(list, "1");
  await submit(list, "hunter");
});

it("refuses a retry's new items that would show a stored secret, or a new one", async () => {
  const { job, ended, upload, as } = await start();
  const items = { kind: "file", path: "list" } as const;
  const given = { ...secret, owner: "ada", files: [await upload("list", "a\n")], array: { items } };
  const { id } = await ended(await job("many", given));
  async function retry(owner: string, text: string, secrets?: object) {
    const edit = { files: [await upload("list", text)], ...(secrets && { secrets }) };
    return as(owner, (control) => control.retry(id, owner, false, undefined, { items, edit }));
  }
  const refusal = { code: "FIELD_INVALID", details: { field: "array" } };
  await expect(retry("ada", `a\n${value}\n`)).rejects.toMatchObject(refusal);
  await expect(retry("ada", "a\nhunter2\n", { OTHER: "hunter2" })).rejects.toMatchObject(refusal);
  // The answer must not tell a colleague whether a guess is right.
  await expect(retry("bob", `a\n${value}\n`)).rejects.toMatchObject(denied);
  await expect(retry("ada", "a\nb\n")).resolves.toMatchObject({ id });
});
