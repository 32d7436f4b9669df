/**
 * Goal: a user can tell which files made a result, and get them back.
 * Method: the real CLI in a Git checkout, against one real node.
 */
import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { utimesSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { createClient } from "../../../src/client/client.ts";
import { launcher, observe } from "../../support/cli.ts";
import { startTestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

let node;

beforeAll(async () => {
  node = await startTestNode();
});

afterAll(() => node.dispose());

async function checkout() {
  const cwd = await tempDirectory();
  const identity = ["-c", "user.name=a", "-c", "user.email=a@example.com"];
  const git = (...words: string[]) =>
    execFileSync("git", [...identity, ...words], { cwd, encoding: "utf8" }).trim();
  function commit(): string {
    git("add", ".");
    git("commit", "-qm", "more", "--allow-empty");
    return git("rev-parse", "HEAD");
  }
  async function blanket(...words: string[]): Promise<string> {
    const env = { ...process.env, BLANKET_URL: node.url, MY_KEY: "hidden-0123456789" };
    const { code, out, err } = await observe(spawn(launcher, words, { cwd, env })).ended;
    expect(code, err).toBe(0);
    return out.trim();
  }
  git("init", "-q");
  mkdirSync(join(cwd, "src"), { mode: 0o700 });
  writeFileSync(join(cwd, "src/data"), "sent", { mode: 0o600 });
  writeFileSync(join(cwd, "run.sh"), "echo changed > src/data", { mode: 0o755 });
  symlinkSync("data", join(cwd, "src/link"));
  for (const path of ["src/data", "run.sh"]) utimesSync(join(cwd, path), 1e9, 1e9);
  return { cwd, commit, blanket, client: createClient({ url: node.url }) };
}

test("an array, its members and its copy have the commit and the files that were sent", async () => {
  const { cwd, commit, blanket, client } = await checkout();
  const first = commit();
  const flags = ["-q", "--key", "once", "-f", "src", "-f", "run.sh", "--secret", "MY_KEY"];
  const run = () => blanket("run", ...flags, "--array", "1-2", "--", "sh run.sh # {}");
  const id = await run();
  const commits = ["run.sh", "src"].map((path) => ({ path, commit: first, isModified: false }));
  expect(await client.wait(id)).toMatchObject({ state: "SUCCESS", commits });
  commit();
  expect(await run()).toBe(id);
  const [member] = await client.tasks({ parent: id });
  expect(await blanket("show", member.id)).toContain(`${first} (run.sh, src)`);

  writeFileSync(join(cwd, "src/data"), "edited");
  const copy = await blanket("retry", id, "--copy", "-q");
  expect(await client.wait(copy)).toMatchObject({ group: { succeeded: 2 }, commits });
  for (const task of [member.id, copy]) {
    const out = await tempDirectory();
    await blanket("get", task, out, "--inputs");
    const paths = readdirSync(out, { recursive: true, encoding: "utf8" }).toSorted();
    expect(paths).toEqual(["run.sh", "src", "src/data", "src/link"]);
    expect(readFileSync(join(out, "src/data"), "utf8")).toBe("sent");
    expect(readlinkSync(join(out, "src/link"))).toBe("data");
    const stats = ["run.sh", "src/data", "src"].map((path) => statSync(join(out, path)));
    expect(stats.map(({ mode }) => mode & 0o744)).toEqual([0o744, 0o600, 0o700]);
    expect(stats.slice(0, 2).map(({ mtimeMs }) => mtimeMs)).toEqual([1e12, 1e12]);
  }
  await client.removeTask(id);
});

test("new files replace or drop the commit, in a retry and in a schedule", async () => {
  const { cwd, commit, blanket, client } = await checkout();
  const first = commit();
  const files = [`${cwd}/src:src`];
  const task = { type: "bash_task", command: "true" };
  const { id } = await client.wait((await client.submit(task, files)).task.id);
  const retried = async (...given: string[]) =>
    (await client.retryWith(id, {}, given)).task.commits;
  const other = await tempDirectory();
  writeFileSync(join(other, "data"), "other");
  const state = { path: "src", commit: first, isModified: false };
  expect(await retried()).toEqual([state]);
  expect(await retried(`${other}:src`)).toBeUndefined();
  expect(await retried(`${other}/data:src/data`)).toEqual([{ ...state, isModified: true }]);

  await blanket("schedule", "add", "yearly", "@yearly", "-f", "src", "--", "true");
  const second = commit();
  expect(await retried(...files)).toEqual([{ ...state, commit: second }]);
  await client.editSchedule("yearly", {}, { files: [`${cwd}/run.sh`] });
  const run = JSON.parse(await blanket("schedule", "run", "yearly", "--json"));
  expect([run].flat()[0].commits).toEqual(
    expect.arrayContaining([state, { ...state, path: "run.sh", commit: second }]),
  );
});

test("steps have the commits of their run, and only the files that they use", async () => {
  const { cwd, commit, blanket, client } = await checkout();
  const steps = `[steps.one]\ncommand = "true"\nuses = ["src/data"]`;
  writeFileSync(join(cwd, "flow.toml"), steps);
  const first = commit();
  const { id } = await client.wait(await blanket("submit", "./flow.toml", "-f", "src", "-q"));
  const [step] = await client.tasks({ parent: id });
  expect(await blanket("show", step.id)).toContain(`${first} (./flow.toml, src)`);
  const out = await tempDirectory();
  expect(await client.downloadInputs(step.id, out)).toMatchObject({ files: 2 });
  expect(readdirSync(join(out, "src"))).toEqual(["data"]);
  expect(readFileSync(join(out, "flow.toml"), "utf8")).toBe(steps);
});

test("--here has the commit until a retry, and its environment is no input", async () => {
  const { cwd, commit, blanket, client } = await checkout();
  const first = commit();
  writeFileSync(join(cwd, "new.py"), "");
  const words = ["--here", "--detach", "-q", "--array", "1-1", "--", "false # {}"];
  const { id } = await client.wait(await blanket("run", ...words));
  const [member] = await client.tasks({ parent: id });
  const commits = [{ commit: first, isModified: true }];
  expect(await client.task(member.id)).toMatchObject({ commits });
  expect(await client.downloadInputs(id, await tempDirectory())).toEqual({ files: 0, bytes: 0 });
  await client.retryTask(id);
  expect((await client.wait(id)).commits).toBeUndefined();
});

test("an export keeps the commit, and says that it lacks the inputs", async () => {
  const { cwd, commit, blanket, client } = await checkout();
  writeFileSync(join(cwd, "own"), "in no schedule");
  const first = commit();
  const other = await startTestNode();
  onTestFinished(() => other.dispose());
  const { id } = await client.wait(await blanket("run", "-q", "-f", "own", "--", "true"));
  const place = join(await tempDirectory(), "export");
  await blanket("schedule", "add", "moved", "@yearly", "-f", "src", "--", "true");
  await blanket("export", place);
  await blanket("import", place, "--url", other.url);
  const there = createClient({ url: other.url });
  expect(await there.task(id)).toMatchObject({ commits: [{ path: "own", commit: first }] });
  expect((await there.schedule("moved")).task.uploads).toMatchObject([{ git: { commit: first } }]);
  await expect(there.inputsArchive(id)).rejects.toMatchObject({ code: "FILES_GONE" });
});
