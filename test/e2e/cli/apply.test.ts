/**
 * Goal: types that are applied through one node run on the others, with their files and schedules.
 * @module-tag smoke
 */
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { createCli } from "../../support/cli.ts";
import { joinTestCluster, startTestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { checkout } from "../../support/fault-tree.ts";
import { needs } from "../../support/needs.ts";
import { startTestNode } from "../../support/node.ts";
import { openTerminal, pageText, printedCommands } from "../../support/printed-commands.ts";

const root = mkdtempSync(join(tmpdir(), "blanket-apply-"));
const at = (path: string) => join(root, path);
const nodes = [];
let cli;

function write(path: string, text: string, mode = 0o644) {
  mkdirSync(dirname(at(path)), { recursive: true });
  writeFileSync(at(path), text, { mode });
}

const runOn = async (node: string, type: string, through = cli) =>
  (await through.blanket("submit", type, "--tags", `node:${node}`, "--follow")).out;
const typeOf = async (name: string) => (await nodes[1].request("GET", `/task_type/${name}`)).json();

function pruneAll(...flags: string[]): Promise<string> {
  return cli.output("apply", at("jobs"), "--source", "jobs", "--prune", ...flags);
}

beforeAll(async () => {
  write(
    "jobs/run.sh",
    '#!/bin/sh\necho "one $(cat data/deep/a) ${#DB_PASSWORD} $DB_PASSWORD"',
    0o755,
  );
  write("jobs/lib/deep/a", "frogs");
  write(
    "jobs/job.toml",
    `command = "./run.sh"
secrets = ["DB_PASSWORD"]
files_to_include = [["run.sh"], ["lib/*", "data"]]
[[schedule]]
when = "@yearly"`,
  );
  for (let index = 0; index < 20; index += 1)
    write(`jobs/many/${index}`, "#!/bin/sh\necho many", 0o755);
  write("jobs/tree.toml", 'command = "many/19"\nfiles_to_include = [["many"]]');
  write("closed.toml", "accept_cluster_types = false");
  mkdirSync(at("watched"));
  const members = [
    { name: "rabbit" },
    { name: "otter" },
    { name: "badger", args: ["--config", at("closed.toml"), "--apply", at("watched")] },
  ];
  nodes.push(...(await startTestCluster(members)));
  cli = createCli(nodes[0].url);
  await nodes[0].request("PUT", "/secret/DB_PASSWORD", { value: "hunter22" });
});

afterAll(async () => {
  await Promise.all(nodes.map((node) => node.dispose()));
  rmSync(root, { recursive: true });
});

test("one invalid file stops the whole apply", async () => {
  write("bad/zone.toml", 'command = "true"\n[[schedule]]\nwhen = "@daily"\ntimezone = "Berlin"');
  write("bad/lacks.toml", 'command = "true"\nfiles_to_include = [["absent.sh"]]');
  const { code, err } = await cli.blanket("apply", at("jobs"), at("bad"));
  expect(code).toBe(2);
  expect(err).toMatch(/zone\.toml:4:.*absent\.sh/s);
  expect((await nodes[0].request("GET", "/task_type/job")).status).toBe(404);
});

test("another node runs the type with its current files and its secret", async () => {
  expect(await cli.output("apply", at("jobs"))).toBe(
    "type job created\nschedule job created\ntype tree created\n",
  );
  expect(await runOn("otter", "job")).toContain("one frogs 8 ***\n");
  write("jobs/lib/deep/a", "toads");
  expect(await cli.output("apply", at("jobs"), "--dry-run")).toBe(
    "type job would be changed\n  ~ included file data/deep/a\nschedule job unchanged\ntype tree unchanged\n",
  );
  await cli.output("apply", at("jobs"));
  expect(await runOn("otter", "job")).toContain("one toads");
  expect(await cli.output("ls", "types")).toMatch(/^job .* cluster/m);
  expect(Object.keys((await typeOf("job")).nodes).toSorted()).toEqual(["otter", "rabbit"]);
});

test("--apply follows its directory, and does not revert a later change after a restart", async () => {
  write("watched/auto.toml", 'command = "echo one"');
  await eventually("it is applied", async () => (await typeOf("auto")).command === "echo one");
  await eventually("that is recorded", () => nodes[2].output().includes("type auto created"));
  const body = 'command = "echo two"';
  expect((await fetch(`${nodes[0].url}/task_type/auto`, { method: "PUT", body })).status).toBe(200);
  await nodes[2].kill("SIGKILL");
  write("watched/later.toml", 'command = "true"');
  nodes[2] = await nodes[2].restart();
  await eventually("a later file is applied", async () => (await typeOf("later")).valid);
  expect(await typeOf("auto")).toMatchObject({ command: "echo two", source: "cluster" });
});

test("--prune and rm type remove types", async () => {
  expect(await cli.output("rm", "type", "later")).toBe("type later removed\n");
  await nodes[0].request("PUT", "/task_type/auto?source=jobs", { command: "echo three" });
  await nodes[0].request("PUT", "/task_type/theirs?source=theirs", { command: "true" });
  expect(await cli.blanket("apply", at("jobs"), "--prune")).toMatchObject({
    code: 2,
    err: expect.stringContaining("--source"),
  });
  const changes = JSON.parse(await pruneAll("--json"));
  expect(changes.map(({ name, result }) => `${name} ${result}`)).toEqual([
    "job unchanged",
    "tree unchanged",
    "auto removed",
  ]);
  expect(await cli.output("rm", "type", "theirs")).toBe("type theirs removed\n");
});

test("a file in a subdirectory is named and not pruned, and --recursive applies it", async () => {
  write("forest/db/deep.toml", 'command = "true"');
  const created = await cli.output("apply", at("forest"), "--recursive", "--source", "jobs");
  expect(created).toBe("type deep created\n");
  write("jobs/db/deep.toml", 'command = "true"');
  const pruned = await cli.blanket("apply", at("jobs"), "--source", "jobs", "--prune");
  expect(pruned).toMatchObject({ code: 0, err: expect.stringContaining("db/deep.toml") });
  expect(pruned.out).not.toContain("removed");
  rmSync(at("jobs/db"), { recursive: true });
  expect(await pruneAll()).toContain("type deep removed");
});

test("a schedule moves to another file in one apply, with its pause and its runs", async () => {
  const table = (when: string) =>
    `command = "true"\n[[schedule]]\nname = "nightly"\nwhen = "${when}"`;
  const nightly = async () => (await nodes[0].request("GET", "/schedule/nightly")).json();
  const apply = (...flags) => pruneAll(...flags);
  write("jobs/a.toml", table("@yearly"));
  await apply();
  await cli.output("schedule", "pause", "all");
  await cli.blanket("schedule", "run", "nightly", "--wait");
  write("jobs/a.toml", 'command = "true"');
  write("jobs/b.toml", table("@yearly"));
  await apply();
  rmSync(at("jobs/b.toml"));
  write("jobs/c.toml", table("@monthly"));
  const planned = await apply("--dry-run");
  expect(planned).toContain(
    'schedule nightly would be changed\n  - when = "@yearly"\n  + when = "@monthly"',
  );
  expect(planned).not.toContain("nightly would be removed");
  await apply();
  expect(await nightly()).toMatchObject({ source: "type:c", paused: true, recentRuns: [{}] });
  expect(await cli.blanket("schedule", "resume", "all")).toMatchObject({ code: 0 });
  expect((await nightly()).paused).toBe(false);
  for (const name of ["a", "c"]) rmSync(at(`jobs/${name}.toml`));
  await apply();
});

test("a cycle or deep nesting is refused in whichever order the files come", async () => {
  const runs = (name: string, type: string) =>
    write(`nested/${name}.toml`, `steps.a.type = "${type}"`);
  const apply = (...names: string[]) =>
    cli.blanket("apply", "--source", "jobs", ...names.map((name) => at(`nested/${name}.toml`)));
  const refusal = (path: string) => ({ code: 2, out: "", err: expect.stringContaining(path) });
  runs("ping", "pong");
  runs("pong", "ping");
  expect(await apply("ping", "pong")).toMatchObject(refusal("ping → pong → ping"));
  expect(await cli.blanket("validate", at("nested"))).toMatchObject({
    code: 1,
    out: expect.stringContaining("pong → ping → pong"),
  });
  expect(await apply("ping")).toMatchObject({ code: 0 });
  expect(await apply("pong")).toMatchObject(refusal("pong → ping → pong"));
  // The stored ping is replaced by the same command, so there is no cycle.
  runs("ping", "job");
  expect(await apply("pong", "ping")).toMatchObject({ code: 0, err: "" });

  for (const n of [1, 2, 3, 4]) runs(`w${n}`, n === 4 ? "pong" : `w${n + 1}`);
  expect(await apply("w1", "w2", "w4")).toMatchObject({ code: 0 });
  expect(await apply("w3")).toMatchObject(refusal("w1 → w2 → w3 → w4 → pong → ping"));
  // One request cannot know which files follow it.
  const body = 'steps.a.type = "pong"';
  const put = await fetch(`${nodes[0].url}/task_type/ping`, { method: "PUT", body });
  expect((await put.json()).warnings).toEqual([expect.stringContaining("ping → pong → ping")]);
  expect(await cli.blanket("validate", "ping")).toMatchObject({ code: 1 });
  await pruneAll();
});

test("the recipe for Git moves a job with its uploads, and prunes only its own", async () => {
  needs("git");
  write("tools/.hidden/say", "#!/bin/sh\ncat note", 0o755);
  write("note", "frogs");
  write("gitconfig", "[user]\nname = Ada\nemail = ada@example.com");
  const own = {
    PATH: `${join(checkout, "bin")}:${process.env["PATH"]}`,
    BLANKET_URL: nodes[0].url,
  };
  const env = { ...process.env, ...own, GIT_CONFIG_GLOBAL: at("gitconfig") };
  const shell = openTerminal({ cwd: root, env, rewrite: (line) => line });
  await nodes[0].request("DELETE", "/schedule/job");
  await shell.run("blanket schedule add say @yearly -f tools -f note -- tools/.hidden/say");
  for (const { line } of printedCommands({ page: "docs/git.md" })) await shell.run(line);
  expect(pageText("docs/git.md")).toContain(readFileSync(at("my-jobs/space.toml"), "utf8"));
  expect(await runOn("otter", "say")).toContain("frogs");
  const moved = await cli.blanket("apply", at("jobs/job.toml"), "--source", "my-jobs", "--prune");
  expect(moved.code).toBe(0);
  expect(moved.out).toBe(
    "type job unchanged\nschedule job created\ntype say removed\nschedule say removed\ntype space removed\nschedule space removed\n",
  );
});

test("another node names unapplied files until they are fixed or deleted", async () => {
  async function unapplied(): Promise<string> {
    const { findings } = await (await nodes[0].request("GET", "/health/report")).json();
    return findings.flatMap(({ text }) => (text.includes("watched") ? text : [])).join("\n");
  }
  const file = 'command = "true"\n[[schedule]]\nwhen = "@yearly"\n';
  await nodes[0].request("PUT", "/schedule/mine", { when: "@yearly", task: { type: "tree" } });
  write("watched/mine.toml", file);
  write("watched/new.toml", 'comand = "date"');
  await eventually("both are named", async () =>
    /adopt = true.*\nbadger .*new\.toml.*comand/.test(await unapplied()),
  );
  write("watched/mine.toml", `${file}adopt = true`);
  rmSync(at("watched/new.toml"));
  await eventually("it is adopted", () => nodes[2].output().includes("schedule mine adopted"));
  await eventually("none is named", async () => (await unapplied()) === "");
  expect((await nodes[0].request("DELETE", "/task_type/mine")).status).toBe(200);
});

test("the schedules of a file that leaves a watched directory pause until it returns", async () => {
  const stateOf = async (name: string) =>
    (await (await nodes[2].request("GET", `/schedule/${name}`)).json()).state;
  const until = (name: string, state: string) =>
    eventually(`${name} is ${state}`, async () => (await stateOf(name)) === state);
  const rename = (from: string, to: string) =>
    renameSync(at(`watched/${from}.toml`), at(`watched/${to}.toml`));
  const table = '[[schedule]]\nwhen = "@yearly"\n';
  for (const name of ["auto", "later", "mine"]) rmSync(at(`watched/${name}.toml`));
  write("watched/bill.toml", `command = "true"\n${table}`);
  write("watched/one.toml", `command = "true"\n${table}name = "kept"`);
  await eventually("both are applied", () => nodes[2].output().includes("schedule kept created"));
  await until("bill", "ACTIVE");
  const byHand = await cli.blanket("apply", at("watched/bill.toml"), "--source", "by-hand");
  expect(byHand.code).toBe(0);

  await nodes[2].kill("SIGKILL");
  rename("bill", "billing");
  write("watched/billing.toml", `command = "echo edited"\n${table}`);
  rename("one", "two");
  nodes[2] = await nodes[2].restart();
  await until("billing", "ACTIVE");
  await eventually("it has moved", () => nodes[2].output().includes("schedule kept changed"));
  expect([await stateOf("bill"), await stateOf("kept")]).toEqual(["PAUSED", "ACTIVE"]);
  const watcher = createCli(nodes[2].url);
  await watcher.blanket("schedule", "resume", "all");
  expect(await watcher.output("schedule", "ls")).toMatch(/^bill .* PAUSED,file-gone /m);
  expect((await watcher.blanket("doctor")).out).toMatch(/bill is paused: the file .* is gone/);
  expect(await watcher.output("why", "bill")).toContain("blanket rm type bill");

  // A mount point without its disk is empty.
  await watcher.output("schedule", "pause", "kept");
  renameSync(at("watched"), at("disk"));
  mkdirSync(at("watched"), { recursive: true });
  await until("billing", "PAUSED");
  renameSync(at("disk"), at("watched"));
  await until("billing", "ACTIVE");
  expect([await stateOf("bill"), await stateOf("kept")]).toEqual(["PAUSED", "PAUSED"]);
  for (const type of ["bill", "billing", "two"]) await cli.output("rm", "type", type);
});

test("a rename in a watched directory stops the old server first, and nothing else does", async () => {
  const log = at("server.log");
  const events = () => readFileSync(log, "utf8").split("\n").slice(0, -1);
  const until = (name: string, state: string) =>
    eventually(`${name} is ${state}`, async () => {
      const response = await nodes[2].request("GET", `/schedule/${name}`);
      return (await response.json()).state === state;
    });
  write("server.log", "");
  write("site/other.toml", 'command = "true"');
  write(
    "site/web.toml",
    `command = "trap 'sleep 1; echo down >> ${log}; exit' TERM; echo up >> ${log}; sleep 600 & wait"
[[schedule]]
when = "@always"`,
  );
  renameSync(at("watched"), at("before"));
  renameSync(at("site"), at("watched"));
  await eventually("it serves", () => events().length === 1);

  renameSync(at("watched/web.toml"), at("watched/web.toml~"));
  await until("web", "PAUSED");
  renameSync(at("watched/web.toml~"), at("watched/web.toml"));
  await until("web", "ACTIVE");
  renameSync(at("watched"), at("site"));
  mkdirSync(at("watched"), { recursive: true });
  await until("web", "PAUSED");
  renameSync(at("site"), at("watched"));
  await until("web", "ACTIVE");
  expect(events()).toEqual(["up"]);

  renameSync(at("watched/web.toml"), at("watched/www.toml"));
  await eventually("the new name serves", () => events().length === 3);
  renameSync(at("watched/www.toml"), at("watched/web.toml"));
  await eventually("the old name serves", () => events().length === 5);
  expect(events()).toEqual(["up", "down", "up", "down", "up"]);
  for (const type of ["web", "www", "other"]) await cli.output("rm", "type", type);
  expect((await cli.blanket("cancel", "all", "--schedule", "web", "-y")).code).toBe(0);
});

test("an import restores the types, and the schedules paused", async () => {
  await cli.output("export", at("export"));
  const node = await startTestNode({ environment: { BLANKET_NAME: "fresh" } });
  nodes.push(node);
  const other = createCli(node.url);
  const first = await other.blanket("import", at("export"));
  expect(first).toMatchObject({ code: 2, err: expect.stringContaining("secret set DB_PASSWORD") });
  await node.request("PUT", "/secret/DB_PASSWORD", { value: "other" });
  const second = await other.blanket("import", at("export"));
  expect(second.code, second.err).toBe(0);
  expect(await runOn("fresh", "job", other)).toContain("one toads 5");
  expect(await other.output("apply", at("jobs/job.toml"))).toBe(
    "type job unchanged\nschedule job unchanged\n",
  );
  expect((await (await node.request("GET", "/schedule/job")).json()).paused).toBe(true);
  await node.request("PATCH", "/schedule/job", { when: "@daily" });
  expect(await other.blanket("import", at("export"))).toMatchObject({
    code: 5,
    err: expect.stringContaining("the schedule job was refused"),
  });
  const { typeSources } = await (await node.request("GET", "/export/definitions")).json();
  expect(typeSources).toEqual({
    job: "my-jobs",
    tree: "jobs",
    one: expect.stringMatching(/^watched/),
  });
});

test("a node that joins after the applying node is gone runs the type", async () => {
  await nodes[0].dispose();
  const late = await joinTestCluster(nodes[1], { name: "late" });
  nodes.push(late);
  await eventually("it has the type", async () => (await typeOf("tree")).nodes.late !== undefined);
  expect(await runOn("late", "tree", createCli(late.url))).toContain("many\n");
});
