/**
 * Goal: what `npm pack` makes can be installed with `npm i -g` on a machine that has Node 24, where
 * it runs tasks; on an older Node it says so.
 * Method: a copy of the checkout, in a repository of its own, is packed; npm installs the package
 * from a registry of what the checkout has installed, so that no network is needed. The older Node
 * is this one under another version.
 *
 * @module-tag smoke
 */
import { spawnSync } from "node:child_process";
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { checkout, runTool } from "../support/fault-tree.ts";
import { startTestNode } from "../support/node.ts";
import { startRegistry } from "../support/registry.ts";

const parts = [".gitignore", ".npmrc", "LICENSE", "README.md", "package.json", "tsconfig.json"];
const folders = ["bin", "docs", "scripts", "src", "task-types"];

let place: string;
let tree: string;
let program: string;

beforeAll(async () => {
  place = mkdtempSync(join(tmpdir(), "blanket-package-"));
  tree = join(place, "tree");
  symlinkSync(join(checkout, "node_modules"), join(place, "node_modules"));
  for (const part of [...parts, ...folders]) {
    cpSync(join(checkout, part), join(tree, part), { recursive: true });
  }
  await git("init", "-q");
  await git("add", ".");
  await git("-c", "user.name=a", "-c", "user.email=a@b", "commit", "-qm", "all");
  await run("npm", "pack", "--pack-destination", place);
  const registry = await startRegistry(checkout);
  try {
    const prefix = join(place, "global");
    const options = ["--registry", registry.url, "--cache", join(place, "cache"), "--no-audit"];
    const archive = readdirSync(place).find((name) => name.endsWith(".tgz")) ?? "";
    await run("npm", "install", "--global", "--prefix", prefix, ...options, join(place, archive));
    program = join(prefix, "bin/blanket");
  } finally {
    registry.stop();
  }
});
afterAll(() => rmSync(place, { recursive: true, force: true }));

/** What a tool prints that ends well. */
async function run(command: string, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runTool(tree, command, args);
  expect(`${command} ${args[0]}: ${code}${code === 0 ? "" : stdout + stderr}`).toBe(
    `${command} ${args[0]}: 0`,
  );
  return stdout;
}

const git = (...args: readonly string[]) => run("git", ...args);

test("packing leaves the checkout as it was", async () => {
  expect(await git("status", "--short")).toBe("");
});

test("the package has no Node with it, and says which commit it is", async () => {
  const packages = join(place, "global/lib/node_modules/@blanket-project/blanket/node_modules");
  expect(readdirSync(packages).filter((name) => name.startsWith("node-linux"))).toEqual([]);
  const { version } = JSON.parse(readFileSync(join(checkout, "package.json"), "utf8"));
  const commit = (await git("rev-parse", "--short", "HEAD")).trim();
  const said = await run(program, "version");
  expect(said).toMatch(new RegExp(`^blanket ${version} \\(Node .*, commit ${commit}\\)\n$`));
});

test("a node runs a task", async () => {
  const node = await startTestNode({ program: [program] });
  onTestFinished(() => node.dispose());
  const { id } = await node.submit({ type: "bash_task", environment: { DEFAULT_COMMAND: "pwd" } });
  await node.reaches(id, "SUCCESS");
  expect(await (await node.request("GET", "/version")).json()).toMatchObject({
    commit: expect.stringMatching(/^[0-9a-f]{7,}$/),
  });
});

test("an older Node is told in one sentence", () => {
  const fake = join(place, "older.cjs");
  const versions = JSON.stringify({ ...process.versions, node: "20.1.0" });
  writeFileSync(fake, `Object.defineProperty(process, "versions", { value: ${versions} });`);
  const { status, stdout, stderr } = spawnSync(program, ["version"], {
    env: { ...process.env, NODE_OPTIONS: `--require ${fake}` },
    encoding: "utf8",
  });
  expect({ status, stdout }).toEqual({ status: 1, stdout: "" });
  expect(stderr).toMatch(
    /^blanket requires Node 24 or newer, but found .+\. Install Node 24, or .+\.\n$/,
  );
});
