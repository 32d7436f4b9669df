import { describe, expect, it } from "vitest";

import { parseSubmission } from "../../../../src/contract/rest/submission.ts";
/** Goal: a detached task gets its caller's environment, which only its own attempts can read. */
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import type { TaskSpec } from "../../../../src/core/spec/spec.ts";
import type { EngineOptions } from "../../../../src/engine/base/ports.ts";
import { callerVariables } from "../../../../src/engine/execution/caller-environment.ts";
import { after, range, startGroupCluster, trio } from "../../../support/group-cluster.ts";
import { backUp, newNames, restore, resume } from "../backup/steps.ts";

const password = "correct-horse-battery";
const sealed = { cwd: "/home/ada", sealedEnvironment: { PASSWORD: password, PATH: "/conda/bin" } };
const paused = { notBefore: 4_000_000_000_000 };

/** Only the nodes in `holders` have the directory. */
async function start(names: readonly string[] = trio, holders = new Set(names)) {
  const cluster = await startGroupCluster(names);
  for (const name of names)
    cluster.machines[name].files().pathExists = async (path) =>
      holders.has(name) && !path.includes("gone");
  await cluster.restartAll();
  const as = (owner: string, act) =>
    cluster.at((control) => act(control.actingAs({ owner }, control)));
  const keys = async () => (await cluster.at(async (api) => api.secrets())).map(({ name }) => name);
  return { ...cluster, as, keys };
}

describe("the command", () => {
  it("has the variables, below the task's own and those of the node", async () => {
    const cluster = await start();
    const sealedEnvironment = { PASSWORD: password, LABEL: "caller", BLANKET_NODE: "caller" };
    const task = await cluster.job("train", { ...sealed, sealedEnvironment });
    expect(task).toMatchObject({ hasSealedEnvironment: true, files: [], timeout: 0 });
    const run = await cluster.started("train");
    expect(run.environment).toMatchObject({ PASSWORD: password, BLANKET_NODE: run.node });
    expect(await cluster.read(run, ".blanket/environment")).toBeUndefined();
    await expect(
      cluster.at((control) => control.taskFile(task.id, ".blanket/environment")),
    ).rejects.toMatchObject({ code: "FILE_UNKNOWN" });
  });

  it("has the caller's GPU mask only if the node sets none", () => {
    const masked = { ROCR_VISIBLE_DEVICES: "2,3" };
    const given = { ROCR_VISIBLE_DEVICES: "0", HIP_VISIBLE_DEVICES: "1" };
    const spec = { environment: {} } as TaskSpec;
    const options = { baseEnvironment: {} } as EngineOptions;
    expect(callerVariables(options, spec, {}, given)).toEqual(given);
    expect(callerVariables(options, spec, masked, given)).toEqual({});
    expect(callerVariables(options, { ...spec, driver: "slurm" }, {}, given)).toEqual({});
  });

  it("has the caller's GPU mask in place of the spare cards", () => {
    const spare = { CUDA_VISIBLE_DEVICES: "1" };
    const given = { CUDA_VISIBLE_DEVICES: "" };
    const spec = { environment: {} } as TaskSpec;
    const options = { baseEnvironment: {} } as EngineOptions;
    expect(callerVariables(options, spec, spare, given, true)).toEqual(given);
    expect(callerVariables(options, spec, spare, {}, true)).toEqual({});
  });

  // systemd/systemd#3355 and jupyter/notebook#1411.
  it.each([
    ["/run/user/1000", "/run/user/1000"],
    ["/run/user/gone", undefined],
  ])("has XDG_RUNTIME_DIR=%s only if the logout has left it", async (XDG_RUNTIME_DIR, expected) => {
    const cluster = await start(["rabbit"]);
    await cluster.job("train", { ...sealed, sealedEnvironment: { XDG_RUNTIME_DIR } });
    expect((await cluster.started("train")).environment["XDG_RUNTIME_DIR"]).toBe(expected);
  });

  it("has them in every member, attempt and retry, from one upload", async () => {
    const cluster = await start();
    cluster.script["flaky"] = { exits: [1] };
    const flaky = await cluster.job("flaky", { ...sealed, retries: 1 });
    await cluster.ended(flaky);
    await cluster.ended(await cluster.retry(flaky));
    const array = await cluster.job("many", { ...sealed, ...range(6), ...after("always", flaky) });
    await cluster.ended(array);
    expect(cluster.runs.map((run) => run.environment["PASSWORD"])).toEqual(
      Array(10).fill(password),
    );
    const lines = await backUp(cluster);
    const [{ hours }, ...items] = lines.map((line) => JSON.parse(line));
    const uploads = items.filter(({ kind, sha256 }) => kind === "blob" && sha256 !== hours.sha256);
    expect(uploads).toHaveLength(2);
    expect(await cluster.keys()).toHaveLength(1);
    const exported = await cluster.at((control) => Array.fromAsync(control.export({})));
    expect(JSON.stringify([exported, lines])).not.toContain(password);
  });

  it("has them after a rotation and a restart of all nodes", async () => {
    const cluster = await start();
    const { id } = await cluster.job("late", { ...sealed, ...paused });
    await cluster.at((control) => control.rotateSecret());
    await cluster.restartAll();
    await cluster.at((control) => control.edit(id, { notBefore: null }));
    expect((await cluster.started("late")).environment["PASSWORD"]).toBe(password);
    await cluster.job("next", sealed);
    expect(await cluster.keys()).toHaveLength(2);
  });

  it("has its notes withheld after a restart if they can no longer be read", async () => {
    const cluster = await start(["rabbit"]);
    cluster.script["long"] = { runMs: 3_600_000 };
    const { id } = await cluster.job("long", sealed);
    await cluster.started("long");
    const [key = ""] = await cluster.keys();
    await cluster.at((control) => control.removeSecret(key));
    await cluster.restartAll();
    await cluster.at((control) => control.progress(id, 50, `using ${password}`));
    expect(await cluster.at((control) => control.find(id))).toMatchObject({ progressNote: "***" });
  });

  it("cannot lose one by an edit, but can get another value", async () => {
    const cluster = await start(["rabbit"]);
    const { id } = await cluster.job("late", { ...sealed, ...paused });
    const edit = (PASSWORD) =>
      cluster.at((control) => control.edit(id, { environment: { PASSWORD }, notBefore: null }));
    await expect(edit(null)).rejects.toMatchObject({ code: "FIELD_INVALID" });
    await edit("");
    expect((await cluster.started("late")).environment["PASSWORD"]).toBe("");
  });

  it("is the same task under one key, whatever the second shell has", async () => {
    const cluster = await start(["rabbit"]);
    const { id } = await cluster.job("once", { ...sealed, key: "k" });
    const again = { ...sealed, sealedEnvironment: { OLDPWD: "/" }, key: "k" };
    expect(await cluster.job("once", again)).toMatchObject({ id });
  });
});

describe("a restored task", () => {
  it.each([
    ["runs with the passphrase", "open sesame", { state: "SUCCESS" }],
    ["fails without it", undefined, { state: "ERROR", cause: "start-failed" }],
  ])("%s", async (_name, passphrase, expected) => {
    const source = await start(["rabbit"], new Set());
    const task = await source.job("saved", sealed);
    const target = await start(newNames);
    await restore(target, await backUp(source, { passphrase }), Infinity, undefined, passphrase);
    await resume(target);
    const ended = await target.ended(task);
    expect(ended).toMatchObject(expected);
    expect(target.runs.map((run) => run.environment["PASSWORD"])).toEqual(
      passphrase ? [password] : [],
    );
    if (!passphrase) expect(ended.reason).toContain("BLANKET_SEALED_");
  });
});

describe("the directory", () => {
  it("decides which nodes take the task, and a release costs no retry", async () => {
    const cluster = await start(trio, new Set(["badger"]));
    expect(
      await cluster.ended(await cluster.job("many", { ...sealed, ...range(12) })),
    ).toMatchObject({ state: "SUCCESS" });
    expect(cluster.runs.map(({ node }) => node)).toEqual(Array(12).fill("badger"));
  });

  it("is named while no node has it, and is used once one does", async () => {
    const holders = new Set<string>();
    const cluster = await start(["rabbit", "otter"], holders);
    const submission = { type: "plain", environment: {}, tags: [], files: [], ...sealed };
    const { task } = await cluster.at((control) => control.submit(submission, "ada"));
    await cluster.pass(60_000);
    const why = await cluster.at((control) => control.why(task.id));
    expect(why.task).toMatchObject({ state: "WAITING", cause: "nodes-declined", attempt: 0 });
    expect(why.summary).toContain("otter has no directory /home/ada");
    expect(why.nodes.map(({ reason }) => reason)).toEqual(
      Array(2).fill("has no directory /home/ada"),
    );
    holders.add("otter");
    expect(await cluster.ended(task)).toMatchObject({ state: "SUCCESS", node: "otter" });
  });
});

describe("another person", () => {
  const exceeded = { code: "SCOPE_EXCEEDED" };

  it("can move the task, but cannot change what it runs", async () => {
    const cluster = await start(["rabbit"]);
    const submission = { type: "plain", environment: {}, tags: [], files: [], ...sealed };
    const { task } = await cluster.as("ada", (api) =>
      api.submit({ ...submission, ...paused }, "t"),
    );
    const file = await cluster.upload("run.sh", "env");
    const edits = [{ environment: { A: "1" } }, { cwd: "/tmp" }, { files: [file] }, { image: "x" }];
    for (const edit of [...edits, { interactive: true }])
      await expect(cluster.as("eve", (api) => api.edit(task.id, edit))).rejects.toMatchObject(
        exceeded,
      );
    await cluster.as("ada", (api) => api.edit(task.id, { files: [file] }));
    await cluster.as("eve", (api) => api.edit(task.id, { notBefore: null, priority: 1 }));
    await cluster.ended(task);
    const retry = (edit) =>
      cluster.as("eve", (api) => api.retry(task.id, "t", false, undefined, { edit }));
    for (const edit of edits) await expect(retry(edit)).rejects.toMatchObject(exceeded);
    const copy = await retry({});
    expect(await cluster.ended(copy)).toMatchObject({ owner: "ada" });
    expect(cluster.runs.map((run) => run.environment["PASSWORD"])).toEqual([password, password]);
  });

  it("cannot use the upload in a task of their own", async () => {
    const cluster = await start(["rabbit"]);
    await cluster.ended(await cluster.job("own", sealed));
    const [{ record }] = await cluster.at((control) => Array.fromAsync(control.export({})));
    await cluster.job("thief", { cwd: sealed.cwd, files: record.decided.spec.files });
    expect((await cluster.started("thief")).environment).not.toHaveProperty("PASSWORD");
  });
});

describe("a submission is refused", () => {
  it.each([
    ["a strict type", 'command = "x"\nstrict_environment = true', "ENVIRONMENT_INVALID"],
    ["a step with a batch driver", '[steps.a]\ncommand = "x"\ndriver = "slurm"', "FIELD_INVALID"],
  ])("for %s", async (_name, toml, code) => {
    const cluster = await start(["rabbit"]);
    await expect(cluster.workflow(toml, sealed)).rejects.toMatchObject({ code });
  });

  it.each([
    { cwd: undefined },
    { here: true },
    { sealedEnvironment: { [`A=${password}`]: "" } },
    { sealedEnvironment: { A: `${password}\0` } },
    { sealedEnvironment: { A: [password] } },
  ])("with %j, without quoting a value", (fields) => {
    const parse = () => parseSubmission({ type: "plain", ...sealed, ...fields });
    const message = expect.not.stringContaining(password);
    expect(parse).toThrow(expect.objectContaining({ code: "FIELD_INVALID", message }));
  });
});

describe("a workflow", () => {
  it("gives every step the directory and the variables, and a retry keeps steps", async () => {
    const cluster = await start(trio, new Set(["otter"]));
    await cluster.apply("inner", 'steps.nested.command = "nested"');
    cluster.script["last"] = { exits: [1] };
    const toml = `timeout = "5m"
      steps.first = { command = "first" }
      steps.picky = { command = "picky", uses = [] }
      steps.sub = { type = "inner" }
      steps.last = { command = "last", needs = ["first", "picky", "sub"] }`;
    const run = await cluster.ended(await cluster.workflow(toml, sealed));
    await cluster.ended(await cluster.retry(run));
    expect(cluster.labels().toSorted()).toEqual(["first", "last", "last", "nested", "picky"]);
    for (const each of cluster.runs)
      expect(each).toMatchObject({ node: "otter", environment: { PASSWORD: password } });
    const expected = { cwd: sealed.cwd, timeout: 300, driver: "local", files: [] };
    expect(await cluster.find(cluster.runs.at(-1))).toMatchObject(expected);

    await cluster.apply("inner", 'command = "x"\nstrict_environment = true');
    const refusal = { code: "ENVIRONMENT_INVALID" };
    await expect(cluster.retry(run)).rejects.toMatchObject(refusal);
    await expect(cluster.workflow(toml, sealed)).rejects.toMatchObject(refusal);
  });
});

describe("a schedule", () => {
  it("gives its runs the variables, and only its owner can change their task", async () => {
    const cluster = await start(["rabbit"]);
    const task = { type: "plain", environment: { LABEL: "tick" }, tags: [], files: [], ...sealed };
    const settings = { definition: { ...scheduleDefaults, when: "@every 10s", task } };
    const saved = await cluster.as("ada", (api) => api.setSchedule("tick", settings, "ada"));
    expect(saved.schedule.task).toMatchObject({ hasSealedEnvironment: true });
    expect(saved.schedule.task).not.toHaveProperty("uploads");
    const run = await cluster.started("tick");
    expect(run.environment["PASSWORD"]).toBe(password);
    expect(JSON.stringify([saved, await backUp(cluster)])).not.toContain(password);

    const edit = (change) => cluster.as("ben", (api) => api.editSchedule("tick", change, "ben"));
    await edit((definition) => ({ definition, paused: true }));
    const refusal = { code: "SCOPE_EXCEEDED" };
    await expect(
      edit((old) => ({ definition: { ...old, task: { ...old.task, cwd: "/home/ben" } } })),
    ).rejects.toMatchObject(refusal);
    await expect(
      cluster.as("ben", (api) => api.setSchedule("tick", settings, "ben")),
    ).rejects.toMatchObject(refusal);
  });
});
