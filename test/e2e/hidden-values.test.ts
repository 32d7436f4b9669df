/**
 * Goal: a key that `show` hides is in no log, and no route gives it to a token that may only read.
 * Method: tasks of every kind print a key. The test then calls every GET route of the OpenAPI
 * document, with each id, name, hash and path that any response has named.
 * @module-tag smoke
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

import { afterAll, beforeAll, expect, test } from "vitest";

import { type Cli, createCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode, type TestNode } from "../support/node.ts";

const key = "hf_0123456789abcdef";
const env = ["-e", `HF_TOKEN=${key}`];
const noisy = 'set -x; test -z "$HF_TOKEN"';
const types = {
  templated: `command = "echo {{.HF_TOKEN}} {{.BLANKET_ITEM}}"`,
  defaulted: `command = 'echo "$API_KEY $NODE_KEY"'
[[environment.default]]
name = "API_KEY"
value = "${key}"`,
  flow: `[steps.one]
command = 'echo "$HF_TOKEN"'
[steps.many]
needs = ["one"]
each = ["a", "b"]
command = 'echo "$HF_TOKEN"'
[steps.last]
needs = ["many"]
command = '${noisy}'`,
};

let directory: string;
let node: TestNode;
let cli: Cli;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "blanket-hidden-"));
  for (const [name, text] of Object.entries(types))
    writeFileSync(join(directory, `${name}.toml`), text);
  const environment = { NODE_KEY: `${key}0`, BLANKET_PASS_ENVIRONMENT: "NODE_KEY" };
  node = await startTestNode({ args: ["--types", directory], environment });
  cli = createCli(node.url);
});

afterAll(async () => {
  await node.dispose();
  rmSync(directory, { recursive: true });
});

async function followed(args: readonly string[], environment = {}): Promise<string> {
  const { child, ended } = cli.start(args, environment);
  child.stdin?.end();
  return (await ended).out;
}

test("a key is masked wherever it comes from, and ordinary values are not", async () => {
  const plain = ["MAX_TOKENS=4096", "SORT_KEY=validation_loss", `URL=db://ada:${key}1@db`];
  const flags = [...env, ...plain.flatMap((each) => ["-e", each])];
  const echo = ["--", "echo $HF_TOKEN $MAX_TOKENS $SORT_KEY $URL"];
  expect(await followed(["run", ...flags, "--follow", ...echo])).toBe(
    "*** 4096 validation_loss db://ada:***@db\n",
  );
  expect(await followed(["submit", "defaulted", "--follow"])).toBe("*** ***\n");
  for (const here of [["--here"], ["--here", "-d", "--follow"]])
    expect(await followed(["run", ...here, ...echo], { HF_TOKEN: key })).toBe("***\n");
  const pack = ["run", "--array", "1-2", "--pack", "2", ...env, "--follow"];
  expect(await followed([...pack, "--", "echo {} $HF_TOKEN"])).toMatch(/1 \*{3}\n.*2 \*{3}\n/);
});

test("a result and a checkpoint keep the key, and views mask it, also after a restart", async () => {
  const go = join(directory, "go");
  const command = `blanket checkpoint "at $HF_TOKEN"; until [ -e ${go} ]; do sleep 0.1; done
    echo "5 with $HF_TOKEN" > "$BLANKET_PROGRESS_FILE"; until [ ! -e ${go} ]; do sleep 0.1; done
    : > "$BLANKET_PROGRESS_FILE"; echo "COPY=$HF_TOKEN" > "$BLANKET_OUTPUT"`;
  const id = (await cli.output("run", "-q", ...env, "--", command)).trim();
  await eventually("it has saved", async () => (await node.task(id)).checkpoint === "at ***");
  await node.kill("SIGTERM");
  node = await node.restart();
  writeFileSync(go, "");
  await eventually("it reports", async () => (await node.task(id)).progressNote === "with ***");
  rmSync(go);
  expect((await node.reaches(id, "SUCCESS")).result).toEqual({ COPY: "***" });
  const after = await followed([
    "run",
    "--after",
    id,
    "--follow",
    "--",
    "env | grep -c ^[A-Z_]*COPY=h[f]_",
  ]);
  expect(after).toBe("1\n");
  // The file of a result is the task's own, and is not masked.
  const all = (await (await node.request("GET", "/task/?reverseSort=1")).json()) as {
    id: string;
  }[];
  await cli.output("rm", all[0].id, id);
});

test("no route gives the key to a token that may only read", { timeout: 240_000 }, async () => {
  const rows = join(directory, "rows.csv");
  writeFileSync(rows, `ROW_TOKEN,N\n${key}2,1\n${key}3,2\n`);
  const submissions = [
    ["run", "-f", join(directory, "flow.toml"), "--", noisy],
    ["run", "--array", "1-2", "--", `${noisy} {}`],
    ["run", "--each", rows, "--pack", "2", "--", "echo $ROW_TOKEN"],
    ["submit", "templated", "--array", "1-2", "--pack", "2"],
    ["submit", "flow"],
    ["submit", join(directory, "flow.toml")],
  ];
  for (const [command, ...rest] of submissions) {
    const { out } = await cli.blanket(command, "--follow", ...env, ...rest);
    expect(out, rest.join(" ")).not.toContain(key);
  }
  await cli.blanket("schedule", "add", "nightly", "@daily", ...env, "--", noisy);
  await cli.blanket("schedule", "run", "nightly", "--wait");
  await cli.blanket("run", "-t", "absent", ...env, "--", noisy);
  // As if a pack had been cancelled before its runner read this.
  const { resultDir } = await node.reaches(
    (await cli.output("run", "-q", "--", "true")).trim(),
    "SUCCESS",
  );
  writeFileSync(join(resultDir, "blanket.manifest.0123"), key);
  const token = (await cli.blanket("token", "create", "--scope", "read")).out.trim();

  const bodies = await readEverything(token);
  expect([...bodies].filter(([, body]) => body.includes(key)).map(([path]) => path)).toEqual([]);
  expect(
    [...bodies.values()].filter((body) => body.includes("test -z ***")).length,
  ).toBeGreaterThan(9);
  expect(await read(token, `/task/?search=${key.slice(0, 9)}`)).toBe("[]");
});

/** An endless stream is read for a moment. */
async function read(token: string, path: string): Promise<string> {
  const headers = { authorization: `Bearer ${token}`, accept: "application/json" };
  const stop = new AbortController();
  const response = await fetch(node.url + path, { headers, signal: stop.signal });
  const isEndless = response.headers.get("content-type")?.includes("event-stream");
  const timer = isEndless ? setTimeout(() => stop.abort(), 200) : undefined;
  const chunks: Uint8Array[] = [];
  try {
    for await (const chunk of response.body ?? []) chunks.push(chunk);
  } catch (error) {
    if (!stop.signal.aborted) throw error;
  }
  clearTimeout(timer);
  const bytes = Buffer.concat(chunks);
  return (bytes[0] === 0x1f && bytes[1] === 0x8b ? gunzipSync(bytes) : bytes).toString();
}

const queries = [
  "",
  "?items=true&results=true",
  "?item=1",
  "?step=many&items=true",
  "?members=true",
  "?text=hf_",
  "?stream=stderr",
];
const ownFiles = ["", "blanket.pack", ".blanket/items", ".blanket/plans", "blanket.manifest.0123"];

async function readEverything(token: string): Promise<ReadonlyMap<string, string>> {
  const { paths } = JSON.parse(await read(token, "/openapi.json"));
  const routes = Object.keys(paths).filter((path) => paths[path].get);
  const tasks = JSON.parse(await read(token, "/task/?members=true")) as { id: string }[];
  const names = [...Object.keys(types), "bash_task", "nightly"];
  const bodies = new Map<string, string>();
  async function visit(route: string, values: readonly (readonly string[])[]): Promise<void> {
    const [own, ...rest] = values;
    if (route.includes("{")) {
      for (const value of own) await visit(route.replace(/\{.*?\}/, value), rest);
      return;
    }
    await Promise.all(
      queries.map(async (query) => bodies.set(route + query, await read(token, route + query))),
    );
  }
  for (const route of routes.filter((each) => !/^\/(task|results)\/\{/.test(each)))
    await visit(route, [names, names]);
  for (const { id } of tasks) {
    const view = await read(token, `/task/${id}`);
    const hashes = [...new Set(view.match(/\b[\da-f]{64}\b/g))];
    const plans = hashes.map((hash) => `.blanket/plans/${hash}`);
    for (const route of routes.filter((each) => /^\/(task|results)\/\{/.test(each)))
      await visit(route, [[id], route.includes("sha256") ? hashes : [...ownFiles, ...plans]]);
  }
  return bodies;
}
