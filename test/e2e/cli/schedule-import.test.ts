/** @module-tag smoke */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, test } from "vitest";

import { createCli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { isAlive } from "../../support/keeper.ts";
import { startTestNode } from "../../support/node.ts";

let node;
let home;
beforeAll(async () => {
  home = realpathSync(mkdtempSync(join(tmpdir(), "blanket-home-")));
  node = await startTestNode({
    args: ["--name", "rabbit", "--slots", "1"],
    environment: { HOME: home, SHELL: "/bin/false" },
  });
});
afterAll(async () => {
  await node.dispose();
  rmSync(home, { recursive: true });
});

async function imported(lines, ...flags) {
  const args = ["schedule", "import", "-", "--json", ...flags];
  const { child, ended } = createCli(node.url).start(args, { TZ: "Asia/Tokyo" });
  child.stdin.end(lines.join("\n"));
  const { code, out, err } = await ended;
  return { code, err, ...JSON.parse(out) };
}

const json = async (method, path) => (await node.request(method, path)).json();
const scheduleOf = ({ name }) => json("GET", `/schedule/${name}`);
const written = (name) => readFileSync(join(home, name), "utf8");

async function run({ name }) {
  const [{ id }] = await json("POST", `/schedule/${name}/run`);
  return node.reaches(id, "SUCCESS", "ERROR");
}

test.concurrent("jobs get cron's shell, directory, input and variables", async ({ expect }) => {
  const { code, entries } = await imported([
    `@yearly echo "$0 $SHELL $PWD" '{{.Names}} 5\\%' > plain`,
    "@yearly cat > input%it's%%$HOME",
    "@yearly (sleep 2.5; touch late) & exit 3",
    "SHELL=/bin/bash",
    "PATH=$HOME/bin:$PATH",
    'GREETING="good  morning"',
    "CRON_TZ=Europe/Lisbon",
    '@yearly echo "$0 $PATH $GREETING" > variables',
  ]);
  expect(code).toBe(0);
  const runs = await Promise.all(entries.map(run));
  expect(runs.map(({ exitCode, timeout }) => [exitCode, timeout])).toEqual(
    [0, 0, 3, 0].map((exitCode) => [exitCode, 0]),
  );
  expect(written("plain")).toBe(`/bin/sh /bin/sh ${home} {{.Names}} 5%\n`);
  expect(written("input")).toBe("it's\n\n$HOME\n");
  expect(written("late")).toBe("");
  expect(written("variables")).toBe("/bin/bash $HOME/bin:$PATH good  morning\n");
  const policies = { overlap: "allow", catchUp: "none", task: { tags: ["node:rabbit"] } };
  expect(await scheduleOf(entries[0])).toMatchObject({ ...policies, timezone: "Asia/Tokyo" });
  expect(await scheduleOf(entries[3])).toMatchObject({ timezone: "Europe/Lisbon" });
});

test.concurrent("importing again makes no duplicates, and only @reboot stays pinned", async ({
  expect,
}) => {
  const lines = ["0 1 1 1 * again", "0 2 1 1 * again", "@reboot again"];
  const { entries } = await imported(lines);
  const results = async (...args) => (await imported(...args)).entries.map(({ result }) => result);
  expect(await results(["# moved\n", ...lines.toReversed()])).toEqual(Array(3).fill("unchanged"));
  expect(await results(lines, "--anywhere")).toEqual(["changed", "changed", "unchanged"]);
  const saved = (await json("GET", "/schedule/")).filter(({ name }) => name.includes("again"));
  expect(saved.map(({ name, task }) => [name, task.tags])).toEqual(
    entries.map(({ name }, index) => [name, index === 2 ? ["node:rabbit"] : []]),
  );
});

test.concurrent("importing again keeps the zone and the placement until a flag changes them", async ({
  expect,
}) => {
  const load = (line, ...flags) => imported([line], "--source", "settled", ...flags);
  await load("0 1 1 1 * echo settled", "--tz", "America/Lima", "--anywhere");
  const [job] = (await load("0 1 1 1 * echo settled -v")).entries;
  expect(job).toMatchObject({ result: "changed", changes: [{ part: "command" }] });
  expect(await scheduleOf(job)).toMatchObject({ timezone: "America/Lima", task: { tags: [] } });
  const args = [
    "schedule",
    "import",
    "-",
    "--source",
    "settled",
    "--pin",
    "--tz",
    "UTC",
    "--dry-run",
  ];
  const { child, ended } = createCli(node.url).start(args);
  child.stdin.end("0 1 1 1 * echo settled -v");
  expect((await ended).out).toContain("zone (America/Lima to UTC), node (any to rabbit)");
});

test.concurrent("bad lines and other users' entries are named, and the rest imported", async ({
  expect,
}) => {
  const lines = [
    `@yearly ${userInfo().username} touch mine`,
    "@yearly stranger touch theirs",
    "61",
  ];
  const { code, err, entries, errors } = await imported(lines, "--system");
  expect([code, entries.length, errors.map(({ line }) => line)]).toEqual([2, 1, [2, 3]]);
  expect(err).toMatch(/stdin:2: .*stranger.*--ignore-user/);
  expect(await imported(lines, "--system", "--dry-run")).toMatchObject({ code: 2, errors });
  await run(entries[0]);
  const forced = await imported([lines[1]], "--system", "--ignore-user");
  await run(forced.entries[0]);
  expect(["mine", "theirs"].map((name) => existsSync(join(home, name)))).toEqual([true, true]);
});

test.concurrent("an anacron job catches up without a window", async ({ expect }) => {
  const lines = ["RANDOM_DELAY=45", "@monthly 15 cron.monthly true"];
  const { entries } = await imported(lines, "--anacron", "--paused");
  expect(await scheduleOf(entries[0])).toMatchObject({
    when: "15 0 1 * *",
    catchUp: "latest",
    catchUpWindow: 0,
    jitter: 2_700,
    paused: true,
  });
});

test("importing again keeps the settings that a crontab cannot express", async ({ expect }) => {
  const [{ name }] = (await imported(["OLD=1", "0 3 1 1 * echo kept"], "--source", "kept")).entries;
  const edit = ["--notify", "ops", "--timeout", "2h", "--overlap", "skip"];
  await createCli(node.url).blanket("schedule", "edit", name, ...edit);
  const again = await imported(["NEW=1", "0 4 1 1 * echo kept"], "--source", "kept");
  expect(again.entries).toMatchObject([{ name, result: "changed" }]);
  const { when, overlap, task } = await scheduleOf({ name });
  expect([when, overlap, task.timeout, task.notify.to]).toEqual([
    "0 4 1 1 *",
    "skip",
    7_200,
    ["ops"],
  ]);
  expect([task.environment.OLD, task.environment.NEW]).toEqual([undefined, "1"]);
});

test("an edited command runs as typed, with the job's directory and variables", async ({
  expect,
}) => {
  const [job] = (await imported(["PATH=/bin:/x", "@yearly cat > edited%in"])).entries;
  const command = (await scheduleOf(job)).task.environment.DEFAULT_COMMAND;
  for (const [DEFAULT_COMMAND, state, text] of [
    [`${command} && echo $0 >> edited`, "SUCCESS", "in\n/bin/sh\n"],
    [`#!/bin/bash -e\n${command}\necho $PATH >> edited\nfalse\ntrue`, "ERROR", "in\n/bin:/x\n"],
  ]) {
    await createCli(node.url).output("schedule", "edit", job.name, "--", DEFAULT_COMMAND);
    expect((await scheduleOf(job)).task.environment).toMatchObject({ DEFAULT_COMMAND });
    expect([(await run(job)).state, written("edited")]).toEqual([state, text]);
  }
});

test("a job takes no slot, and its descendants outlive it and the tasks beside it", async ({
  expect,
}) => {
  const cli = createCli(node.url);
  const hog = await cli.sleeping();
  await node.reaches(hog, "RUNNING");
  const { entries } = await imported([
    "@yearly (sleep 60 >/dev/null 2>&1 & echo $! > marked)",
    "@yearly (env -i setsid sleep 60 >/dev/null 2>&1 & echo $! > unmarked; sleep 0.2)",
    "@yearly sleep 600 & echo $! > cancelled",
  ]);
  for (const entry of entries.slice(0, 2))
    expect(await run(entry)).toMatchObject({ state: "SUCCESS", reason: null });
  const [{ id }] = await json("POST", `/schedule/${entries[2].name}/run`);
  await eventually("it has started", () => written("cancelled") !== "");
  await cli.output("cancel", hog, id);
  const pids = ["marked", "unmarked", "cancelled"].map((name) => Number(written(name)));
  const alive = pids.map((pid) => isAlive(pid));
  for (const pid of pids.filter((each) => isAlive(each))) process.kill(pid);
  expect(alive).toEqual([true, true, false]);
});

test("a directory is imported file by file, and --prune follows its changes", async ({
  expect,
}) => {
  const directory = join(home, "cron.d");
  mkdirSync(directory);
  const write = (name, text) => writeFileSync(join(directory, name), text);
  const { blanket } = createCli(node.url);
  const importAll = async (...flags) => {
    const { code, out, err } = await blanket("schedule", "import", directory, "--json", ...flags);
    const count = (await json("GET", "/schedule/")).filter(({ name }) =>
      name.includes("site"),
    ).length;
    return { code, err, count, stale: JSON.parse(out).stale.length };
  };
  for (const name of ["shop", "blog", "wiki", "shop.dpkg-old"]) write(name, "@yearly site");
  expect(await importAll()).toMatchObject({ count: 3, err: expect.stringContaining("dpkg-old") });
  write("shop", "@yearly site --new");
  write("wiki", "@yearlyy site");
  rmSync(join(directory, "blog"));
  expect(await importAll("--prune", "--dry-run")).toMatchObject({ count: 3, stale: 1 });
  expect(await importAll("--prune")).toMatchObject({ code: 2, count: 2, stale: 1 });
  const refusal = { code: 2, err: expect.stringContaining("no entry") };
  write("shop", "# nothing");
  for (const path of [join(directory, "shop"), directory])
    expect(await blanket("schedule", "import", path, "--prune")).toMatchObject(refusal);
  for (const name of ["shop", "wiki"]) rmSync(join(directory, name));
  expect(await blanket("schedule", "import", directory, "--prune")).toMatchObject(refusal);
  expect(await importAll()).toMatchObject({ count: 2 });
  expect(await blanket("schedule", "import", "-", "--prune")).toMatchObject({
    code: 2,
    err: expect.stringContaining("--source"),
  });
  expect(await blanket("schedule", "import", "-", "--prune", "--source", "mine")).toMatchObject({
    code: 2,
    err: expect.stringContaining("no entry"),
  });
});

test("--to writes type files that run the same jobs", async ({ expect }) => {
  const [directory, { output }] = [join(home, "jobs"), createCli(node.url)];
  const lines = ["WHO=world", `@yearly (echo "$WHO" '{{.Names}}'; cat) > typed%in`];
  const { entries } = await imported(lines, "--to", directory);
  expect((await node.request("GET", `/schedule/${entries[0].name}`)).status).toBe(404);
  await output("apply", directory);
  expect(await run(entries[0])).toMatchObject({ state: "SUCCESS", driver: "crontab" });
  expect(written("typed")).toBe("world {{.Names}}\nin\n");
  expect(await imported(lines, "--to", directory)).toMatchObject({
    entries: [{ result: "unchanged" }],
  });
  expect(await imported(lines)).toMatchObject({ code: 2, entries: [] });
});

test("an edited line is adopted, and no later import doubles it", async ({ expect }) => {
  const directory = join(home, "adopted");
  const load = (line, ...flags) => imported([line], "--source", "adopted", ...flags);
  const [{ name }] = (await load("@yearly echo one", "--notify", "ops")).entries;
  await load("@yearly echo one two", "--to", directory);
  await createCli(node.url).blanket("apply", directory, "--adopt");
  const again = await load("@monthly echo one two", "--prune");
  expect(again).toMatchObject({ code: 2, entries: [], stale: [] });
  expect(await scheduleOf({ name })).toMatchObject({
    source: `type:${name}`,
    alerts: { to: ["ops"] },
  });
  const { err } = await createCli(node.url).blanket("schedule", "edit", name, "--", "true");
  expect(err).toContain(`${name}.toml`);
});

test("--notify-default removes a schedule's own rule", async ({ expect }) => {
  const [job] = (await imported(["@yearly echo loud"], "--notify", "ops")).entries;
  await createCli(node.url).output("schedule", "edit", job.name, "--notify-default");
  expect((await scheduleOf(job)).task.notify).toBeUndefined();
});

test("--notify-on alone uses the channels in effect", async ({ expect }) => {
  const [job] = (await imported(["@yearly echo heard"], "--notify", "ops")).entries;
  await createCli(node.url).blanket("schedule", "edit", job.name, "--notify-on", "success");
  expect((await scheduleOf(job)).alerts).toMatchObject({ to: ["ops"], on: ["success"] });
});

test("a title leads to the schedule's name", async ({ expect }) => {
  const [{ name }] = (await imported(["# Sync photos", "@yearly echo titled"])).entries;
  const refused = await createCli(node.url).blanket("schedule", "run", "sync photos");
  expect(refused).toMatchObject({ code: 4, err: expect.stringContaining(name) });
});

test.concurrent("the list shows a job without its wrapper, and a new import keeps its parts", async ({
  expect,
}) => {
  const lines = ["PATH=/usr/bin:/bin", `@yearly ${userInfo().username} cat > listed%one%two`];
  const [entry] = (await imported(lines, "--system")).entries;
  const taskIn = (all) => all.find(({ name }) => name === entry.name).task;
  const { task } = await scheduleOf(entry);
  expect(task).toMatchObject({
    environment: { DEFAULT_COMMAND: "cat > listed", PATH: "/usr/bin:/bin" },
    cronInput: "one\ntwo",
    cronUser: userInfo().username,
  });
  expect(taskIn(await json("GET", "/schedule/"))).toEqual(task);
  expect(taskIn(JSON.parse(await createCli(node.url).output("schedule", "ls", "--json")))).toEqual(
    task,
  );

  const edit = { task: { cwd: home, environment: { DEFAULT_COMMAND: "cat >> listed" } } };
  const edited = await (await node.request("PATCH", `/schedule/${entry.name}`, edit)).json();
  expect((await imported(lines, "--system")).entries).toMatchObject([{ result: "unchanged" }]);
  expect((await scheduleOf(entry)).task).toEqual(edited.task);

  // The import of 0.5.0 reads the input and the user from the wrapper, and would delete them.
  const headers = { accept: "application/json, text/event-stream, */*" };
  const stored = taskIn(await (await fetch(`${node.url}/schedule/`, { headers })).json());
  expect(stored.environment.DEFAULT_COMMAND).toContain("&& exec");
});
