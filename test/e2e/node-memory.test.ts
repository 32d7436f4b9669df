/**
 * Goal: an idle node and a command do not pay for code that they never use.
 * Method: the built bundles, and V8's record of the scripts and functions that a real process ran.
 *
 * @module-tag smoke
 */
import { isAscii } from "node:buffer";
import { execFile } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { join } from "node:path";
import { promisify } from "node:util";

import { expect, it, onTestFinished } from "vitest";

import { checkout } from "../support/fault-tree.ts";
import { startTestNode } from "../support/node.ts";
import { bashTask } from "../support/tasks.ts";
import { tempDirectory } from "../support/temp-directory.ts";

it.each([
  "cli/modules.image",
  "node/start.js",
  "keeper/main.js",
  "adapters/network-libp2p/libp2p-node.js",
])("dist/%s is ASCII, which V8 stores with one byte per character", (name) => {
  expect(isAscii(readFileSync(join(checkout, `dist/${name}`)))).toBe(true);
});

it("an idle node has not loaded unused libraries or compiled most schemas", async () => {
  const directory = await tempDirectory();
  const node = await startTestNode({
    environment: { NODE_V8_COVERAGE: directory },
  });
  onTestFinished(() => node.dispose());
  await node.kill("SIGTERM");
  const ran = functionsRun(readCoverage(directory, `-${node.process.pid}-`));
  // In a bundle, the function that loads a module is named after the module's path.
  const loaded = ran.map(({ functionName }) => functionName).join("\n");
  expect(loaded).toContain("node_modules/fastify/");
  expect(
    loaded.match(/node_modules\/(ajv\/|fast-json-stringify\/index|nodemailer\/).*/g),
  ).toBeNull();
  const compile = ran.find(({ functionName }) => functionName === "Compile");
  expect(compile?.ranges[0]?.count).toBeLessThanOrEqual(25);
});

it("tasks do not inherit the node's malloc setting", async () => {
  const node = await startTestNode({ environment: { BLANKET_PASS_ENVIRONMENT: "MALLOC_*" } });
  onTestFinished(() => node.dispose());
  const { id } = await node.submit(bashTask('[ -z "$MALLOC_MMAP_THRESHOLD_" ]'));
  expect(await node.reaches(id, "SUCCESS", "ERROR")).toMatchObject({ state: "SUCCESS" });
});

it("`run --wait` loads no large library, and of oclif only the parser", async () => {
  const directory = await tempDirectory();
  const node = await startTestNode();
  onTestFinished(() => node.dispose());
  const argv = ["run", "-u", node.url, "--wait", "--", "true"];
  await promisify(execFile)(join(checkout, "bin/blanket"), argv, {
    env: { PATH: process.env["PATH"], NODE_V8_COVERAGE: directory },
  });
  // Without a cache, each module is a script.
  const loaded = readCoverage(directory, ".json")
    .map(({ url }) => url)
    .join("\n");
  expect(loaded.match(/node_modules\/(?!@oclif\/core\/).*/g)).toBeNull();
  expect(loaded).toContain("@oclif/core/lib/parser/");
  expect(loaded.match(/@oclif\/core\/lib\/(config|errors|help|ux)\/.*/g)).toBeNull();
});

function readCoverage(directory: string, namePart: string): Profiler.ScriptCoverage[] {
  const file = readdirSync(directory).find((name) => name.includes(namePart));
  const text = readFileSync(join(directory, `${file}`), "utf8");
  return (JSON.parse(text) as { result: Profiler.ScriptCoverage[] }).result;
}

function functionsRun(scripts: readonly Profiler.ScriptCoverage[]): Profiler.FunctionCoverage[] {
  return scripts.flatMap(({ functions }) => functions).filter(({ ranges }) => ranges[0]?.count);
}
