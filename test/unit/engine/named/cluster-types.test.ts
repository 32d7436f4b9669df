import { expect, test } from "vitest";

import { watchedSourceOf } from "../../../../src/core/named/applied-type.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { keptText } from "../../../../src/present/schedule.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const plain = 'command = "true"\n';
const table = (name: string, when = "@daily") =>
  `[[schedule]]\nname = "${name}"\nwhen = "${when}"\n`;
const goneFile = { type: "job", directory: "/w", moving: [], mayBeRenamed: false };

async function start(...names: string[]) {
  const cluster = await startVirtualCluster(Object.fromEntries(names.map((name) => [name, {}])));
  const at = (act, name = "rabbit") => cluster.ask(name, act);
  return {
    cluster,
    at,
    apply: (toml: string, more = {}) =>
      at((control) => control.applyType({ name: "job", toml, ...more }, "test")),
    schedules: async () => (await at((control) => control.schedules())).map(({ name }) => name),
  };
}

test("a node that was away gets the latest version, after the applying node is gone", async () => {
  const { cluster, at, apply } = await start("rabbit", "otter", "badger");
  await apply(plain);
  cluster.machines.badger.killDaemon();
  await cluster.sees("rabbit", "badger", "dead");
  const { result, versionHash } = await apply(`${plain}priority = 7`);
  expect(result).toBe("changed");
  cluster.machines.rabbit.killDaemon();
  await cluster.start("badger");
  await cluster.until("both nodes advertise it", async () => {
    const { nodes } = await at((control) => control.type("job"), "badger");
    return nodes.badger === versionHash && nodes.otter === versionHash;
  });
  expect(await cluster.submit("badger", 10, { type: "job" })).toMatchObject({ priority: 7 });
});

test("removing a type names its users, and its tasks start when it returns", async () => {
  const { cluster, at, apply, schedules } = await start("rabbit");
  await apply(plain + table("own"));
  const task = { type: "job", environment: environmentOf(10, [0], false), tags: [], files: [] };
  const definition = { ...scheduleDefaults, when: "@yearly", task };
  await at((control) => control.setSchedule("other", { definition }, "test"));
  await cluster.submit("rabbit", 5_000);
  const { id } = await cluster.submit("rabbit", 10, { type: "job" });

  expect(await at((control) => control.removeType("job"))).toMatchObject({
    schedules: [{ name: "own", result: "removed" }],
    warnings: [expect.stringContaining(id.slice(0, 8)), expect.stringContaining("other")],
  });
  expect(await schedules()).toEqual(["other"]);
  await cluster.pass(10_000);
  expect(cluster.starts("rabbit")).toBe(1);
  await apply(plain);
  await cluster.pass(100);
  expect(cluster.starts("rabbit")).toBe(2);
});

test("schedules follow the file, and a pause survives", async () => {
  const { cluster, at, apply, schedules } = await start("rabbit");
  const first = plain + table("a") + table("b") + table("c");
  await apply(first);
  await at((control) =>
    control.editSchedule("a", async (definition) => ({ definition, paused: true }), "test"),
  );
  const before = await at((control) => control.schedules());
  await cluster.pass(2_000);
  expect(await apply(first)).toMatchObject({ result: "unchanged", diff: [] });
  expect(await at((control) => control.schedules())).toEqual(before);

  const second = plain + table("a", "@hourly") + table("b") + table("d");
  const planned = await apply(second, { isDryRun: true });
  expect(await at((control) => control.schedules())).toEqual(before);
  expect(planned.schedules).toEqual([
    { name: "c", result: "removed" },
    { name: "a", result: "changed", diff: ['- when = "@daily"', '+ when = "@hourly"'] },
    { name: "b", result: "unchanged" },
    { name: "d", result: "created" },
  ]);
  // As if a request had stopped after it stored the type.
  await apply(second, { withSchedules: false });
  expect(await apply(second)).toMatchObject({ result: "unchanged", schedules: planned.schedules });
  expect(await schedules()).toEqual(["a", "b", "d"]);
  const changed = await at((control) => control.schedule("a"));
  expect(changed).toMatchObject({ paused: true, when: "@hourly", source: "type:job" });
});

test("a refused file changes nothing", async () => {
  const { at, apply, schedules } = await start("rabbit");
  await apply(plain + table("taken"), { name: "first" });
  for (const [more, code] of [
    [table("new") + table("taken"), "SCHEDULE_EXISTS"],
    [table("new") + table("never", "0 0 30 2 *"), "TYPE_INVALID"],
    ['files_to_include = [["run.sh"]]', "TYPE_INVALID"],
    [`# ${"x".repeat(33_000)}`, "SPEC_TOO_LARGE"],
  ]) {
    await expect(apply(plain + more)).rejects.toMatchObject({ code });
  }
  expect(await schedules()).toEqual(["taken"]);
  expect(await at(async (control) => control.appliedTypes())).toEqual(["first"]);
});

test("a type is refused while nodes have their own, different file of its name", async () => {
  const { at, apply } = await start("rabbit", "otter");
  const files = { rabbit: expect.any(String), otter: expect.any(String) };
  for (const isDryRun of [true, false]) {
    const applied = apply(`${plain}description = "other"`, { name: "plain", isDryRun });
    await expect(applied).rejects.toMatchObject({ code: "TYPE_CLASH", details: { files } });
  }
  expect(await at(async (control) => control.appliedTypes())).toEqual([]);
});

test("a cluster type needs its secrets", async () => {
  const { cluster, apply } = await start("rabbit");
  const { warnings } = await apply(`${plain}secrets = ["DB_PASSWORD"]`);
  expect(warnings).toEqual([expect.stringContaining("DB_PASSWORD")]);
  const submitted = cluster.submit("rabbit", 10, { type: "job" });
  await expect(submitted).rejects.toMatchObject({ code: "SECRET_MISSING" });
});

test("a channel that no node has is named", async () => {
  const { apply } = await start("rabbit");
  const { warnings } = await apply(`${plain}${table("a")}notify = { to = ["pager"] }`);
  expect(warnings).toEqual([expect.stringContaining("pager")]);
});

test("a node that is not a voter downloads the included files before it needs them", async () => {
  const { cluster, at, apply } = await start("rabbit", "otter");
  const blob = await at((control) => control.upload(chunksOf("echo hello")));
  await apply(plain, { includes: [{ path: "run.sh", ...blob }] });
  await cluster.pass(1_000);
  cluster.machines.rabbit.killDaemon();
  await cluster.sees("otter", "rabbit", "dead");
  await cluster.submit("otter", 10, { type: "job" });
  await cluster.pass(1_000);
  expect(cluster.starts("otter")).toBe(1);
});

async function* chunksOf(text: string) {
  yield Buffer.from(text);
}

test("of two changes to one revision, one is refused and leaves the schedules alone", async () => {
  const { cluster, at, apply, schedules } = await start("rabbit", "otter", "badger");
  const race = async (condition: object) => {
    const put = (name: string) =>
      cluster.machines[name]
        .ask((control) =>
          control.applyType(
            { name: "job", toml: plain + table(name + tries), ...condition },
            "test",
          ),
        )
        .then(
          () => name + tries,
          ({ code }) => code,
        );
    const tries = (await schedules()).length;
    const results = await at(() => Promise.all(["rabbit", "otter"].map(put)));
    expect(results).toContain("TASK_CHANGED");
    expect(await schedules()).toEqual(results.filter((result) => result !== "TASK_CHANGED"));
    expect(await schedules()).toHaveLength(1);
  };
  const revision = async () =>
    (await at(async (control) => control.definitions())).typeRevisions.job;
  await race({ mustBeNew: true });
  await race({ revisions: [await revision()] });

  const revisions = [await revision()];
  await at((control) => control.removeType("job"));
  for (const isDryRun of [true, false])
    await expect(apply(plain, { revisions, isDryRun })).rejects.toMatchObject({
      code: "TASK_CHANGED",
    });
  expect(await apply(plain, { mustBeNew: true })).toMatchObject({ result: "created" });
});

test("a file adopts a schedule, and each tick runs once", async () => {
  const { cluster, at, apply } = await start("rabbit", "otter");
  const environment = environmentOf(10, [0], false);
  const task = { type: "plain", environment, tags: [], files: [], retries: 2 };
  const definition = { ...scheduleDefaults, when: "@every 7s", task };
  await at((control) => control.setSchedule("a", { definition }, "ada"));
  await at((control) => control.setSchedule("b", { definition, paused: true }, "ada"));
  const variables = Object.entries(environment).map(
    ([name, value]) => `environment.${name} = ${JSON.stringify(value)}\n`,
  );
  const file =
    plain + ["a", "b"].map((name) => table(name, "@every 7s") + variables.join("")).join("");
  await cluster.pass(17_000);
  await expect(apply(file)).rejects.toMatchObject({
    code: "SCHEDULE_EXISTS",
    message: expect.stringContaining("--adopt"),
  });
  const planned = await apply(file, { adopts: true, isDryRun: true });
  expect(planned).toMatchObject({
    schedules: [{ adopted: true }, { adopted: true }],
    warnings: [expect.stringMatching(/a: retries$/), expect.stringMatching(/b: retries$/)],
  });
  expect(await apply(file, { adopts: true })).toEqual(planned);
  await cluster.pass(14_000);
  const [a, b] = await at((control) => control.schedules());
  const ticks = a.recentRuns.map(({ scheduledAt }) => Date.parse(scheduledAt));
  expect(ticks.map((tick) => ticks[0] - tick)).toEqual([0, 7_000, 14_000, 21_000]);
  expect([a, b]).toMatchObject([
    { source: "type:job", owner: "ada", skipped: [], lastFailure: null },
    { paused: true },
  ]);
  await expect(apply(file, { name: "other", adopts: true })).rejects.toMatchObject({
    code: "SCHEDULE_EXISTS",
  });
});

test("no file adopts a person's schedule", async () => {
  const { at, apply } = await start("rabbit");
  const task = { type: "plain", environment: {}, tags: [], files: [] };
  const definition = { ...scheduleDefaults, when: "@daily", task };
  await at((control) =>
    control.setSchedule("a", { definition, person: { account: "ada" } }, "ada"),
  );
  await expect(apply(plain + table("a"), { adopts: true })).rejects.toMatchObject({
    code: "SCHEDULE_EXISTS",
  });
});

test("a type keeps its source until another takes it, and only that one removes it", async () => {
  const { at, apply, schedules } = await start("rabbit");
  await apply(plain, { source: "one" });
  await apply(plain + table("a"));
  const { warnings } = await apply(plain + table("a"), { source: "two" });
  expect(warnings).toEqual([expect.stringContaining("one to two")]);
  const remove = (source: string) => at((control) => control.removeType("job", false, source));
  await expect(remove("one")).rejects.toMatchObject({ code: "TASK_CHANGED" });
  expect(await schedules()).toEqual(["a"]);
  expect(await remove("two")).toMatchObject({ result: "removed" });
});

test("another source replaces a type only if it adopts it", async () => {
  const { apply, schedules } = await start("rabbit");
  await apply(plain + table("a"), { source: "one" });
  for (const isDryRun of [true, false]) {
    const replaced = apply(plain, { source: "two", isDryRun });
    await expect(replaced).rejects.toMatchObject({ code: "TYPE_CLASH" });
  }
  expect(await schedules()).toEqual(["a"]);
  expect(await apply(plain, { source: "two", adopts: true })).toMatchObject({ result: "changed" });
});

test("a missing file pauses only its own source's schedules, and ends only that pause", async () => {
  const { at, apply } = await start("rabbit");
  const toml = plain + table("a") + table("b") + table("c");
  const setGone = (isGone: boolean) => at((control) => control.setFileGone(goneFile, isGone, "n"));
  const pause = (name: string) =>
    at((control) =>
      control.editSchedule(name, async (definition) => ({ definition, paused: true }), "ada"),
    );
  await apply(toml, { source: "watched.w" });
  await pause("a");
  expect(await setGone(true)).toEqual(["b", "c"]);
  await pause("b");
  expect(await setGone(false)).toEqual(["c"]);

  await setGone(true);
  await apply(toml, { source: "repository" });
  expect(await setGone(true)).toEqual([]);
  expect(await at((control) => control.schedules())).toMatchObject(
    ["PAUSED", "PAUSED", "ACTIVE"].map((state) => ({ state, cause: null })),
  );
});

test("a renamed file pauses its schedules, also if it was last applied by hand", async () => {
  const { at, apply } = await start("rabbit");
  const toml = plain + table("a");
  const setGone = (mayBeRenamed: boolean) =>
    at((control) => control.setFileGone({ ...goneFile, mayBeRenamed }, true, "n"));
  await apply(toml, { source: "repository" });
  expect(await setGone(false)).toEqual([]);
  expect(await setGone(true)).toEqual(["a"]);
});

test("only the servers of a missing file's paused schedules are stopped", async () => {
  const { cluster, at, apply } = await start("rabbit");
  const servers = ["gone", "paused", "moving"].map((name) => table(name, "@always"));
  const long = 'environment.default = [{ name = "RUNS_MS", value = "3600000" }]\n';
  const toml = `${plain}${long}${servers.join("")}${table("timed", "@every 1s")}`;
  await apply(toml, { source: watchedSourceOf("/w") });
  await cluster.pass(5_000);
  const file = { ...goneFile, moving: ["moving"] };
  const stop = () => at((control) => control.stopServersOf(file, "n"));
  expect(await stop()).toEqual([]);
  await at((control) =>
    control.editSchedule("paused", async (definition) => ({ definition, paused: true }), "ada"),
  );
  await at((control) => control.setFileGone(file, true, "n"));
  expect([await stop(), await stop()]).toEqual([["gone", "paused"], []]);
});

test.each([
  ["", /^up to 100 runs plus 1,?000 failures; the last/],
  ['success = "forever"', /^all successful runs, and up to 1,?000 failures/],
  ['error = "forever"', /^all runs that did not succeed, and up to 100 successful runs/],
  ['success = "forever"\nerror = "forever"', /^all runs$/],
])("a schedule says what it keeps with the retention %j", async (retention, text) => {
  const { at, apply } = await start("rabbit");
  await apply(`${plain}[retention]\n${retention}\n${table("a")}${table("b")}keep_runs = 5`);
  const [byDefault, chosen] = (await at((control) => control.schedules())).map(keptText);
  expect(byDefault).toMatch(text);
  expect(chosen).toMatch(/^up to 5 runs/);
});
