/**
 * Goal: the client package is all that a laptop needs, with the oldest Node.js that it supports.
 * Method: npm installs the real package. Its commands call a node of this checkout.
 *
 * @module-tag smoke
 */
import { spawn } from "node:child_process";
import { globSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { observe } from "../support/cli.ts";
import { runTool } from "../support/fault-tree.ts";
import { needs } from "../support/needs.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { buildClientPackage } from "../support/release.ts";

needs("tar");

let directory: string;
let archive: string;
let installed: string;
let PATH: string;
let node: TestNode;
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "blanket-client-"));
  installed = join(directory, "npm/lib/node_modules/blanket-cli");
  PATH = `${directory}/npm/bin:${dirname(process.execPath)}:/usr/bin:/bin`;
  archive = await buildClientPackage(directory);
  const install = ["install", "--global", "--offline", "--prefix", "npm", archive];
  const { code, stderr } = await runTool(directory, "npm", install);
  if (code !== 0) throw new Error(stderr);
  node = await startTestNode();
});
afterAll(async () => {
  await node?.dispose();
  rmSync(directory, { recursive: true, force: true });
});

function run(script: string) {
  const env = { PATH, HOME: directory, BLANKET_URL: node.url };
  const { child, ended } = observe(spawn("sh", ["-ec", script], { cwd: directory, env }));
  child.stdin?.end();
  return ended;
}

test("it is small, and needs no other package, no compiler and no script", async () => {
  expect(statSync(archive).size).toBeLessThan(3_000_000);
  const manifest = JSON.parse(readFileSync(join(installed, "package.json"), "utf8"));
  expect(Object.keys(manifest).filter((key) => /scripts|dependencies/i.test(key))).toEqual([]);
  expect(globSync("**/{*.node,node_modules}", { cwd: installed })).toEqual([]);
  expect((await run("blanket version")).out).toContain(`Node ${process.version}`);
});

test("it sends a project, follows its log and fetches its results", async () => {
  const script = `mkdir project; cd project; echo sent >in; echo BLANKET_URL=nowhere >task.env
    blanket run -q -f . --env-file task.env --get out --follow -- 'tee result <in'; cat out/result`;
  expect(await run(script)).toMatchObject({ code: 0, out: expect.stringMatching(/sent\nsent\n$/) });
});

test("the other client commands work, and print no warning of Node.js", async () => {
  writeFileSync(join(directory, "t.toml"), 'command = "ls"\nfiles_to_include = [["t.*", "."]]\n');
  const script = `blanket validate t.toml; blanket apply t.toml; blanket submit t --follow
    blanket run --array 1-2 --get array -- echo {}; echo hi | blanket run -i -- cat
    blanket schedule add night '30 2 * * *' -- true; blanket schedule next @daily
    blanket ps; blanket show last; blanket why last; blanket logs last; blanket ls nodes
    blanket backup all.gz; blanket export tasks; blanket config; blanket schema type
    blanket --help; blanket completion bash; blanket completion --line 'blanket r'`;
  const { code, err } = await run(script);
  expect(code, err).toBe(0);
  expect(err).not.toMatch(/Warning|Error/);
});

test("mcp and the JavaScript client reach the node", async () => {
  const ping = `echo '{"jsonrpc":"2.0","id":1,"method":"ping"}'; until [ -s pong ]; do sleep 0.1; done`;
  const { out } = await run(`(${ping}) | blanket mcp >pong 2>&1; cat pong`);
  expect(JSON.parse(out)).toMatchObject({ id: 1, result: {} });

  const program = `import { BlanketError, createClient } from "blanket-cli";
    const client = createClient({});
    const { task } = await client.submit({ type: "echo_task" });
    console.log((await client.wait(task.id)).state);
    console.log(await client.task("ffffffff").catch((error) => error instanceof BlanketError));
    client.close();`;
  writeFileSync(join(directory, "npm/lib/main.mjs"), program);
  expect(await run("node npm/lib/main.mjs")).toEqual({ code: 0, out: "SUCCESS\ntrue\n", err: "" });
});

test.each(["", "node", "dev", "service install", "web install"])(
  "`blanket %s` says what to install",
  async (line) => {
    expect(await run(`blanket ${line}`)).toMatchObject({
      code: 2,
      err: expect.stringMatching(/only the client package; install blanket-.*\.tar\.gz/),
    });
  },
);
