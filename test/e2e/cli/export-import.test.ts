/**
 * Goal: a backup that is made while a node runs gives back its history, files included, on another
 * one, and a copy never acts as the node that it was made of.
 * Method: two `blanket node` that know nothing of each other; every command is a process.
 *
 * @module-tag smoke
 */
import { execFileSync } from "node:child_process";
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

import { afterAll, beforeAll, expect, test } from "vitest";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import { createCli, launcher, type Cli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { needs } from "../../support/needs.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { startOnTerminal } from "../../support/terminal.ts";

/** Fails at first. */
const twice = `
command = 'echo "attempt $BLANKET_ATTEMPT" && test "$BLANKET_ATTEMPT" = 2'
[retry]
attempts = 2
delay = 0
`;

let nodes: readonly TestNode[] = [];
let old: Cli;
let young: Cli;

beforeAll(async () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), "blanket-node-"));
  mkdirSync(join(dataDirectory, "task-types"));
  writeFileSync(join(dataDirectory, "task-types/twice.toml"), twice);
  const [first, second] = await Promise.all([
    startTestNode({ args: ["--name", "rabbit"], dataDirectory }),
    startTestNode({ args: ["--name", "otter"] }),
  ]);
  nodes = [first, second];
  old = createCli(first.url);
  young = createCli(second.url);
});

afterAll(() => Promise.all(nodes.map((node) => node.dispose())));

const shown = async (cli: Cli, id: string) =>
  JSON.parse(await cli.output("show", id, "--json")) as TaskView;

test("ended tasks come to another cluster as they were, once", async () => {
  const running = await old.sleeping();
  const secret = "API_TOKEN=hush";
  const command = "DEFAULT_COMMAND=echo $API_TOKEN > kept; echo said; exit 3";
  const failed = await old.submitted("bash_task", "-e", secret, "-e", command);
  const retried = await old.submitted("twice");
  for (const id of [failed, retried]) await old.blanket("wait", id);

  const backup = join(await tempDirectory(), "backup");
  expect(await old.blanket("export", backup)).toMatchObject({
    code: 0,
    out: expect.stringMatching(/^exported 2 tasks and \d tarballs to /),
    err: expect.stringMatching(/^1 unfinished task stays behind/),
  });
  expect(readdirSync(backup)).toContain(`${failed}.tar.gz`);
  expect(await young.output("import", backup)).toBe("2 tasks imported\n");
  expect(await young.output("import", backup)).toBe("0 tasks imported, 2 tasks already present\n");

  for (const id of [failed, retried]) {
    const [before, after] = [await shown(old, id), await shown(young, id)];
    const { resultDir: _there, voters: _voters, copies: _copies, ...facts } = before;
    expect(after).toMatchObject(facts);
    expect(after.node).toBe("rabbit");
    expect(after.copies).toEqual([{ node: "otter", holds: "all" }]);
    expect(await young.output("logs", id)).toBe(await old.output("logs", id));
  }
  expect(await young.output("logs", retried, "--attempt", "1")).toBe("attempt 1\n");
  const kept = await nodes[1]?.request("GET", `/results/${failed}/kept`);
  expect(await kept?.text()).toBe("hush\n");
  expect((await young.blanket("show", running)).code).toBe(4);

  await young.output("rm", failed);
  expect(await young.output("import", backup)).toBe(
    "0 tasks imported, 1 task already present, 1 task skipped (previously removed from this cluster)\n",
  );
  await old.output("cancel", running);
});

test("a terminal shows how many of how many tasks are through", async () => {
  await old.blanket("wait", await old.submitted("bash_task", "-e", "DEFAULT_COMMAND=true"));
  const backup = join(await tempDirectory(), "backup");
  for (const [command, node] of [
    ["export", nodes[0]],
    ["import", nodes[1]],
  ] as const) {
    const terminal = startOnTerminal([launcher, command, backup], { BLANKET_URL: node?.url });
    expect(await terminal.ended).toBe(0);
    expect(terminal.out()).toMatch(/\[#*-*\] +\d+ % {2}1 of \d tasks?/);
  }
});

test("an array keeps its owner, and who cancelled it", async () => {
  const created = await old.blanket("token", "create", "--scope", "submit", "--user", "one");
  const token = created.out.trim();
  const command = "DEFAULT_COMMAND=sleep 600";
  const id = await old.submitted("bash_task", "-e", command, "--array", "1-2", "--token", token);
  const hasMembers = (filter: string) => async () =>
    (await (await nodes[0].request("GET", `/task/?parent=${id}${filter}`)).json()).length === 2;
  await eventually("both members exist", hasMembers(""));
  await old.blanket("cancel", id);
  await eventually("both members have ended", hasMembers("&states=STOPPED"));
  await old.blanket("wait", id);
  const backup = join(await tempDirectory(), "backup");
  await old.output("export", backup);
  await young.output("import", backup);
  const actions = [{ action: "cancelled", by: userInfo().username }];
  expect(await shown(young, id)).toMatchObject({ owner: "one", actions });
  const members = await nodes[1]?.request("GET", `/task/?parent=${id}`);
  expect(await members?.json()).toMatchObject([{ owner: "one" }, { owner: "one" }]);
});

test("an export that has no place ends at once", async () => {
  const file = join(await tempDirectory(), "file");
  writeFileSync(file, "");
  const { code, err } = await old.blanket("export", file);
  expect([code, err]).toEqual([2, expect.stringContaining("a file is in the way")]);
});

test("an export is narrowed by time and type, and goes to stdout without files", async () => {
  const id = await old.submitted("echo_task");
  await old.blanket("wait", id);
  const lines = (await old.output("export", "-", "--types", "echo_task")).trim().split("\n");
  expect(lines.map((line) => (JSON.parse(line) as TaskView).id)).toEqual([id]);
  expect(await old.output("export", "-", "--since", "2100-01-01T00:00:00Z")).toBe("");
  expect(await old.blanket("export", "-", "--since", "someday")).toMatchObject({
    code: 2,
    err: expect.stringContaining('--since is "someday"') as string,
  });
  expect(await old.output("export", "-", "--since", "1h")).toContain(id);
  expect(await old.output("export", "-", "--since", "1ms")).not.toContain(id);
  const refused = await young.blanket("import", await tempDirectory());
  expect(refused).toMatchObject({ code: 2, err: expect.stringContaining("tasks.jsonl") as string });
});

test("what a node has kept of tasks that left is listed, and comes into another cluster", async () => {
  const id = await old.submitted("echo_task", "-e", "MESSAGE=kept", "--key", "weekly");
  await old.blanket("wait", id);
  const backup = join(await tempDirectory(), "backup");
  await old.output("export", backup, "-t", "echo_task");
  const lines = readFileSync(join(backup, "tasks.jsonl"), "utf8").split("\n");
  const archive = join(nodes[0]?.dataDirectory ?? "", "archive");
  mkdirSync(archive);
  writeFileSync(join(archive, "2026-11-0a1b2c3d.jsonl.gz"), gzipSync(`${lines.at(-2)}\n`));
  const day = (await shown(old, id)).createdAt.slice(0, "2026-11-24".length);
  copyFileSync(join(backup, `${id}.tar.gz`), join(archive, `${id}.${day}.tar.gz`));
  expect(await old.output("ls", "tasks", "--archived", "-q")).toBe(`${id}\n`);
  expect(await old.output("ls", "tasks", "--archived")).toMatch(/SUCCESS +unix +echo_task/);
  expect(await young.output("ls", "tasks", "--archived")).toBe("no tasks\n");
  expect(await old.blanket("ls", "nodes", "--archived")).toMatchObject({ code: 2 });
  expect(await young.output("import", archive)).toBe("1 task imported\n");
  expect(await young.output("logs", id)).toBe("kept\n");
});

test("export counts unfinished tasks, and with --all they arrive paused, once", async () => {
  const directory = await tempDirectory();
  mkdirSync(join(directory, "data"));
  writeFileSync(join(directory, "data/input"), "frogs\n");
  const command = ["-e", "DEFAULT_COMMAND=cat data/input", "-f", join(directory, "data")];
  const waiting = await old.submitted("bash_task", "--in", "1h", ...command);
  const running = await old.sleeping();
  await nodes[0]?.reaches(running, "RUNNING");
  const since = ["--since", "2999-01-01T00:00:00Z"];
  expect(await old.blanket("export", ...since, "-")).toMatchObject({
    code: 0,
    out: "",
    err: expect.stringMatching(/^2 unfinished tasks stay behind.*--all/),
  });

  const backup = join(directory, "backup");
  await old.output("export", "--all", ...since, backup);
  expect(await old.output("import", backup)).toBe("0 tasks imported, 2 tasks already present\n");
  const upload = join(backup, "uploads", readdirSync(join(backup, "uploads"))[0] ?? "");
  const content = readFileSync(upload);
  writeFileSync(upload, "toads\n");
  const first = await young.blanket("import", backup);
  expect(first.out).toBe("1 task imported (1 paused)\n");
  expect(first.err).toMatch(new RegExp(`${waiting} was refused: .*damaged`));
  expect(first.err).toContain(`${running.slice(0, 8)} was running`);
  expect(first.code).not.toBe(0);
  writeFileSync(upload, content);
  expect(await young.output("import", backup)).toBe(
    "1 task imported (1 paused), 1 task already present\n",
  );

  const paused = JSON.parse(await young.output("ps", "-s", "PAUSED", "--json")) as TaskView[];
  expect(paused.map(({ key }) => key)).toEqual(
    expect.arrayContaining([`import:${waiting}`, `import:${running}`]),
  );
  const copy = paused.find(({ key }) => key === `import:${waiting}`)?.id ?? "";
  await nodes[1]?.request("PATCH", `/task/${copy}`, { notBefore: null });
  await young.output("resume", copy);
  await nodes[1]?.reaches(copy, "SUCCESS");
  expect(await young.output("logs", copy)).toBe("frogs\n");
  await old.output("cancel", waiting, running);
});

test("a tarball from GNU tar is imported whole, or refused by name", async () => {
  needs("tar", "gzip");
  const since = new Date().toISOString();
  const id = await old.submitted("bash_task", "-e", "DEFAULT_COMMAND=true");
  await nodes[0]?.reaches(id, "SUCCESS");
  const cwd = await tempDirectory();
  const backup = join(cwd, "backup");
  await old.output("export", "--since", since, backup);
  const repack = (script: string) =>
    execFileSync("sh", ["-ec", `${script}; tar -Sczf backup/${id}.tar.gz --sort=name -C files .`], {
      cwd,
    });
  // The node refuses the pipe while the rest of the tarball is still being sent.
  repack("mkdir files; mkfifo files/a-pipe; head -c 8000000 /dev/urandom > files/large");
  const refused = await young.blanket("import", backup);
  expect(refused.err).toMatch(new RegExp(`${id} was refused: .*a-pipe: it is a named pipe`));
  expect(refused.code).not.toBe(0);
  repack("rm files/*; truncate -s 1M files/a; echo end >> files/a; ln files/a files/b");
  expect(await young.output("import", backup)).toBe("1 task imported\n");
  const linked = await nodes[1]?.request("GET", `/results/${id}/b`);
  expect((await linked?.text()) === `${"\0".repeat(2 ** 20)}end\n`).toBe(true);
});
