/**
 * Goal: no option is lost on its way into a member, a step, a schedule's run or a retry.
 * Method: a sample of each option, and whole engines in virtual time.
 */
import { describe, expect, it } from "vitest";

import { loadType } from "../../../../src/config/task-type/load-type.ts";
import { parseUserFields } from "../../../../src/contract/rest/user-fields.ts";
import { optionKeys } from "../../../../src/contract/task-type/spellings.ts";
import { rootRefusal } from "../../../../src/core/driver/accounts.ts";
import { userFieldViewNames } from "../../../../src/core/spec/user-fields.ts";
import { runLine } from "../../../../src/core/stream/run-line.ts";
import { assertOthersMayEdit } from "../../../../src/core/task/sealed-environment.ts";
import { refusedIfRestricted } from "../../../../src/web/task-form/restricted.ts";
import { putData } from "../../../support/data-sets.ts";
import { range, startGroupCluster } from "../../../support/group-cluster.ts";

// Each value is the same in a request, in a file and in a task's view.
const ofClient = { interactive: true, here: true };
const times = { notBefore: "2020-01-01T00:00:00.000Z", expires: "2099-01-01T00:00:00.000Z" };
const ofGroup = { name: "mine", labels: { team: "a" }, notify: { on: ["lost"], to: ["ops"] } };
const ofCommand = {
  priority: 7,
  timeout: 90,
  killGrace: 120,
  onLost: "skip",
  retries: 2,
  cwd: "/srv",
  stdin: "in.txt",
  tty: true,
  ports: ["web"],
  outputs: ["out"],
  data: ["cats@1:set"],
  resources: { cpus: 2 },
  oomPolicy: "continue",
  gpuMemory: 20e9,
  gpuModel: ["h100"],
  preemptible: true,
  pool: "db",
  driver: "podman",
  image: "alpine",
  driverOptions: { network: "none" },
} as const;
const samples = { ...ofGroup, ...ofCommand };
const later = { notBefore: 2 ** 42 };

function without(fields: object, ...names: readonly string[]) {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)));
}

function asToml(fields: object, table: "type" | "schedule"): string {
  const lines = Object.entries(fields).map(([name, value]) => {
    const key = optionKeys[name in optionKeys ? name : `${name}Ms`][table];
    const written = key === "retry.attempts" ? value + 1 : value;
    return `${key} = ${JSON.stringify(written).replaceAll('":', '" = ')}`;
  });
  return lines.join("\n");
}

async function start(...[names = ["rabbit"], ...rest]: Parameters<typeof startGroupCluster>) {
  const cluster = await startGroupCluster(names, ...rest);
  return {
    ...cluster,
    async launched(group) {
      await cluster.pass(2_000);
      return cluster.members(group);
    },
    async cancelled(task) {
      await cluster.at((control) => control.cancel(task.id));
      return cluster.ended(task);
    },
  };
}

describe("every option", () => {
  it("has a sample", () => {
    // It excludes `cwd`, so stop-options.test.ts follows it.
    const names = ["checkpointPaths", ...Object.keys({ ...ofClient, ...times, ...samples })];
    expect(names.toSorted()).toEqual(userFieldViewNames.toSorted());
  });

  it("reaches a member, a step, a schedule's run and a retry", async () => {
    const { apply, at, cancelled, launched, retry, submit, upload, workflow } = await start(
      ["rabbit"],
      {
        channels: { ops: { kind: "webhook", url: "http://127.0.0.1/", format: "json" } },
        courier: { send: async () => undefined },
      },
    );
    await apply("db", 'command = "a"\nconcurrency.limit = 9');
    await at((control) => putData(control, "cats", { a: "" }));
    const files = [await upload("in.txt", "text")];
    const given = { ...parseUserFields({ ...samples, ...times }), files };
    const noTimes = { notBefore: null, expires: null };
    const inMember = { ...ofCommand, ...noTimes, name: null, notify: null };

    const task = await submit(given);
    expect(task).toMatchObject({ ...samples, ...times });
    expect(await retry(await cancelled(task))).toMatchObject({ ...samples, ...noTimes });
    expect(await launched(await submit({ ...given, ...range(1) }))).toMatchObject([inMember]);
    expect(await submit(ofClient)).toMatchObject(ofClient);
    await expect(submit({ ...ofClient, ...range(1) })).rejects.toMatchObject({
      code: "FIELD_INVALID",
    });

    const run = await workflow(
      'steps.a.command = "a"\nsteps.b.type = "plain"',
      without(given, "outputs"),
    );
    const inStep = without(inMember, "outputs");
    expect(await launched(run)).toMatchObject([inStep, inStep]);
    expect(await retry(await cancelled(run))).toMatchObject(without(samples, "outputs", "pool"));

    const ofSchedule = without(samples, "stdin");
    await apply(
      "job",
      `command = "a"\n[[schedule]]\nwhen = "@yearly"\n${asToml(ofSchedule, "schedule")}`,
    );
    expect(await at((control) => control.runSchedule("job", "test"))).toMatchObject([ofSchedule]);

    // A task does not copy its type's table for the driver, or its grace.
    const ofType = without(ofSchedule, "name", "driverOptions", "killGrace");
    const command = 'command = "a"\nconcurrency.limit = 9';
    await apply("typed", `${command}\n${asToml(ofType, "type")}`);
    expect(await submit({ type: "typed" })).toMatchObject(ofType);
    const ofStep = without(ofType, "notify");
    const steps = `[steps.a]\n${command}\n${asToml(ofStep, "type")}\n[steps.b]\ntype = "typed"`;
    expect(await launched(await workflow(steps))).toMatchObject([ofStep, ofStep]);
  });
});

const commandSpec = {
  type: "bash_task",
  environment: { DEFAULT_COMMAND: "a" },
  tags: [],
  files: [],
};

it("repeats the outputs and messages of an interactive task", () => {
  expect(runLine({ ...commandSpec, ...parseUserFields(samples) })).toContain(
    "--output out --notify ops --notify-on lost",
  );
});

it("lets a colleague change the OOM policy of a sealed task, but not its directory", () => {
  const spec = { ...commandSpec, files: [{ isEnvironment: true }] };
  expect(() => assertOthersMayEdit(spec, "ada", { oomPolicy: "kill" })).not.toThrow();
  expect(() => assertOthersMayEdit(spec, "ada", { cwd: "/" })).toThrow("only ada");
});

it("offers a restricted token no terminal or ports in the web UI", () => {
  expect(refusedIfRestricted).toEqual(expect.arrayContaining(["tty", "ports"]));
});

describe("the keys for options in a file", () => {
  const keys = 'cwd = "/type"\nlabels = { team = "a", tier = 1 }\n';
  const job = `command = "a"\n${keys}`;
  const labels = { team: "a", tier: "1" };
  const scheduled = 'command = "a"\n[[schedule]]\nwhen = "@yearly"\n';

  it("yield to the step, then to the submission, then to a retry", async () => {
    const { apply, submit, workflow, launched, cancelled, retryWith } = await start();
    await apply("job", job);
    expect(await submit({ type: "job", cwd: "/mine", labels: { team: "b" } })).toMatchObject({
      cwd: "/mine",
      labels: { ...labels, team: "b" },
    });
    const flow = `cwd = "/file"\nlabels.run = "x"\ntags = "absent"\n[steps]
a = { command = "a" }
b = { command = "b", cwd = "/step", labels.team = "b" }
c = { type = "job" }
d = { type = "job", cwd = "/step", labels.team = "b" }`;
    const run = await workflow(flow);
    expect([run, ...(await launched(run))].map((each) => [each.cwd, each.labels])).toEqual([
      [null, { run: "x" }],
      ["/file", {}],
      ["/step", { team: "b" }],
      ["/type", labels],
      ["/step", { ...labels, team: "b" }],
    ]);
    const again = await retryWith(await cancelled(run), { edit: { cwd: "/mine", labels: null } });
    expect(again.labels).toEqual({});
    expect((await launched(again)).filter(({ cwd }) => cwd === "/mine")).toHaveLength(4);
  });

  it("let a restricted token keep the type's directory, terminal and ports, but not choose any", async () => {
    const { apply, at, submit, cancelled } = await start();
    await apply("job", job);
    await apply("flow", `${keys}steps.a.command = "a"`);
    const retried = async (fields, edit = {}) => {
      const { id } = await cancelled(await submit({ ...later, ...fields }));
      return at((control) =>
        control.restrictedTo(["job", "flow"]).retry(id, "studio", false, undefined, { edit }),
      );
    };
    expect(await retried({ type: "job" })).toMatchObject({ cwd: "/type", labels });
    expect(await retried({ type: "flow" })).toMatchObject({ labels });
    const refusal = { code: "SCOPE_EXCEEDED", details: { field: "cwd" } };
    await expect(retried({ type: "job" }, { cwd: null })).rejects.toMatchObject(refusal);
    await expect(retried({ type: "job", cwd: "/other" })).rejects.toMatchObject(refusal);
    await expect(retried({ type: "flow", cwd: "/type" })).rejects.toMatchObject(refusal);

    await apply("job", `${job}tty = true\nports = ["web"]`);
    expect(await retried({ type: "job" })).toMatchObject({ tty: true, ports: ["web"] });
    await expect(retried({ type: "job", ports: ["other"] })).rejects.toMatchObject({
      details: { field: "ports" },
    });
  });

  it("are the only way to choose a container's directory with accounts", () => {
    const type = { name: "job", cwd: "/type" };
    expect(rootRefusal(type, { driver: "podman", cwd: "/type" })).toBeUndefined();
    expect(rootRefusal(type, { driver: "podman", cwd: "/etc" })?.details).toEqual({ field: "cwd" });
  });

  it("pause a schedule only when they create it", async () => {
    const { apply, at } = await start();
    await apply("old", scheduled);
    for (const name of ["old", "new", "new"]) await apply(name, `${scheduled}start_paused = true`);
    expect(await at((control) => control.schedule("old"))).toMatchObject({ paused: false });
    expect(await at((control) => control.schedule("new"))).toMatchObject({ paused: true });
  });

  it.each([
    ['command = "a"\ncwd = "~/data"', "cwd"],
    ['steps.a = { command = "a", cwd = "" }', "steps.a.cwd"],
    ['command = "a"\nlabels.app.name = "a"', "labels"],
    ['command = "a"\nlabels = ["a=b"]', "labels"],
    ['command = "a"\nlabels."a b" = 1', "labels"],
    [`${scheduled}task_name = "last"`, "schedule[0].task_name"],
    [`steps.a.${scheduled}outputs = "out"`, "schedule[0].outputs"],
  ])("are checked in %j", (toml, key) => {
    expect(loadType("job", Buffer.from(toml)).problems).toMatchObject([{ key }]);
  });
});
