/**
 * The CLI and the JavaScript client send the same files of a directory. Uses real Git.
 * @module-tag smoke
 */
import { execFile, execFileSync } from "node:child_process";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";

import { launcher } from "../../support/cli.ts";
import { needs } from "../../support/needs.ts";
import { startTestNode } from "../../support/node.ts";
import { createProject } from "../../support/project.ts";
import { filesAt } from "../../support/round-trip.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { prepare, uploadScenarios, withoutIgnoreFiles } from "../../support/upload-scenarios.ts";

needs("git");

let node;
beforeAll(async () => {
  node = await startTestNode();
  const env = { ...process.env, BLANKET_URL: node.url };
  execFileSync(launcher, ["data", "put", "cats", import.meta.filename], { env, stdio: "pipe" });
});
afterAll(() => node.dispose());

const list = String.raw`find . -type f ! -name 'blanket.*' -printf '%P\0'`;
const program = `
  import { createClient } from "${new URL("../../../src/client/index.ts", import.meta.url).href}";
  const [command, files, gitignore, declared] = JSON.parse(process.argv[1]);
  const client = createClient({ url: process.env.BLANKET_URL });
  const task = { type: "bash_task", environment: { DEFAULT_COMMAND: command }, ...declared };
  const submitted = await client.submit(task, files, { gitignore: gitignore ?? undefined });
  console.error(submitted.warnings.join("\\n"));
  await client.follow(submitted.task.id, ({ bytes }) => process.stdout.write(bytes));
  client.close();`;

interface Scenario {
  readonly files: readonly string[];
  readonly gitignore?: boolean;
  readonly checkpoints?: readonly string[];
  readonly outputs?: readonly string[];
  readonly data?: readonly string[];
}

const clients = {
  CLI: ({ files, gitignore, checkpoints = [], outputs = [], data = [] }: Scenario) => [
    launcher,
    "run",
    ...files.flatMap((path) => ["-f", path]),
    ...(gitignore === undefined ? [] : [gitignore ? "--gitignore" : "--no-gitignore"]),
    ...checkpoints.flatMap((path) => ["--checkpoint", path]),
    ...outputs.flatMap((path) => ["--output", path]),
    ...data.flatMap((use) => ["--data", use]),
    "--follow",
    "--",
    list,
  ],
  JavaScript: ({ files, gitignore, checkpoints, outputs, data }: Scenario) => [
    process.execPath,
    "--input-type=module",
    "--eval",
    program,
    JSON.stringify([list, files, gitignore, { checkpointPaths: checkpoints, outputs, data }]),
  ],
};

describe.each(Object.keys(clients))("%s", (client) => {
  test.each(uploadScenarios)("$name", async (scenario) => {
    const { home, env: ofGit } = await prepare(scenario);
    const cwd = join(home, scenario.cwd);
    const PATH = scenario.without_git ? home : process.env["PATH"];
    const env = { ...process.env, ...ofGit, ...scenario.env, PATH, BLANKET_URL: node.url };
    const [file, ...args] = clients[client](scenario);
    const { error, out, err } = await new Promise((resolve) => {
      execFile(file, args, { cwd, env }, (failure, stdout, stderr) =>
        resolve({ error: failure, out: stdout, err: stderr }),
      );
    });
    expect(error !== null, err).toBe(scenario.refused === true);
    expect(withoutIgnoreFiles(out.split("\0"))).toEqual(scenario.sent ?? []);
    for (const words of scenario.told) expect(err).toContain(words);
  });
});

test.each(uploadScenarios.filter((one) => one.as_git))("Git agrees: $name", async (scenario) => {
  const { home, env } = await prepare(scenario);
  const listed = execFileSync("git", ["ls-files", "-zco", "--exclude-standard"], {
    cwd: join(home, scenario.cwd),
    env: { PATH: process.env["PATH"], ...env },
    encoding: "utf8",
  });
  expect(withoutIgnoreFiles(listed.split("\0"))).toEqual(scenario.sent);
});

test("edit, retry and schedules follow the rule, and a key survives a change of ignored files", async () => {
  const { write, start, blanket } = await createProject(node.url, {
    ".gitignore": "key\n*.pyc",
    ".env": "",
    key: "",
    a: "",
  });
  const first = await blanket("run -f . --key same --name later --in 1h -q", "ls -A; false");
  write({ key: "changed", ".git/HEAD": "", "cache/a.pyc": "" });
  const again = await blanket("run -f . --key same --name later --in 1h -q", "ls -A; false");
  expect(again.out).toBe(first.out);
  expect((await blanket("edit later -f . --no-gitignore --in 0s")).err).toContain(".env, .git/;");
  expect((await start("logs later --follow").ended).out).toMatch(/^key$/m);
  expect((await start("retry later -f . --follow").ended).out).not.toMatch(/^(key|\.env|\.git)$/m);
  expect((await blanket("schedule add nightly @daily -f .", "true")).err).toContain("cache/, key;");
  expect((await start("run -f . --gitignore --no-gitignore", "true").ended).code).toBe(2);
});

test("edit, retry and schedules send the checkpoint that the task declares", async () => {
  const { write, start, blanket } = await createProject(node.url, { ".gitignore": "ckpt", a: "" });
  await blanket("run --checkpoint ckpt --name trainer --in 1h", "cat ckpt; false");
  write({ ckpt: "edited" });
  await blanket("edit trainer -f . --in 0s");
  expect((await start("logs trainer --follow").ended).out).toBe("edited");
  write({ ckpt: "retried" });
  expect((await start("retry trainer -f . --follow").ended).out).toBe("retried");
  await blanket("schedule add training @daily --checkpoint ckpt -f .", "cat ckpt");
  expect((await blanket("schedule edit training -f .")).err).not.toContain("not sending");
  expect((await blanket("schedule run training --follow")).out).toContain("retried");
});

test("an upload leaves out the data that a type names, but not beside --cwd or --data ''", async () => {
  const { blanket } = await createProject(node.url, {
    "job.toml": 'steps.a = { command = "true", data = ["cats"] }',
    "cats/local": "",
  });
  const told = async (flags) => (await blanket(`submit ./job.toml -f . --dry-run ${flags}`)).err;
  expect(await told("--name a")).toContain("not sending cats, because");
  for (const flags of ["--cwd /tmp", "--data="]) expect(await told(flags)).not.toContain("cats");
});

test("an old output that Git ignores does not stand in for a new one", async () => {
  const files = { ".gitignore": "model", model: "old", a: "" };
  const { start, blanket, read } = await createProject(node.url, files);
  const codeOf = async (flags, command) => (await start(`run -f . ${flags}`, command).ended).code;
  expect(await codeOf("--output model --wait", "true")).toBe(1);
  // The task has not seen the local file, so its own does not replace that.
  expect(await codeOf("--output model --get .", "echo new > model")).toBe(1);
  expect(read("model")).toBe("old");
  await blanket("run -f . --output model --checkpoint model --wait", "grep old model");
});

test("an output that an earlier download wrote is still up to date", async () => {
  const { blanket, read } = await createProject(node.url, { ".gitignore": "app", a: "" });
  await blanket("run -f . --output app --get .", "test -e app || echo first > app");
  await blanket("run -f . --output app --get .", "test -e app || echo second > app");
  expect(read("app")).toBe("first\n");
});

test("a node's own type includes no .git or dotenv file that it does not name", async () => {
  const paths = ["a", ".env", ".env.named", ".git/config"].map((name) => `lib/${name}`);
  const types = filesAt(await tempDirectory());
  const includes = 'files_to_include = [["lib"], ["lib/.env.named"]]';
  types.write({
    ...Object.fromEntries(paths.map((path) => [path, ""])),
    "own.toml": `command = ${JSON.stringify(list)}\n${includes}`,
    "flow.toml": `${includes}\nsteps.list = { command = ${JSON.stringify(list)}, uses = ["lib/", ".env.named"] }`,
  });
  const own = await startTestNode({ args: ["--types", types.root] });
  onTestFinished(() => own.dispose());
  const { blanket } = await createProject(own.url);
  for (const type of ["own", "flow"]) {
    const { out } = await blanket(`submit ${type} --follow`);
    expect(out.match(/\.(?:env|git)[\w.]*/g)).toEqual([".env.named"]);
  }
});

test("an applied type includes no .git or dotenv file that it does not name", async () => {
  const { blanket } = await createProject(node.url, {
    "listing.toml": `command = ${JSON.stringify(list)}\nfiles_to_include = [["lib"], ["lib/.env.named"]]`,
    ...Object.fromEntries(["a", ".env", ".env.named", ".git/config"].map((n) => [`lib/${n}`, ""])),
  });
  expect((await blanket("apply listing.toml")).err).toContain("leaving out lib/.env, lib/.git;");
  const { out } = await blanket("submit listing --follow");
  expect(out.split("\0").filter((path) => /env|git/.test(path))).toEqual([
    expect.stringContaining(".env.named"),
  ]);
});
