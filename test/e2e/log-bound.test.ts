/**
 * Goal: a task that never stops talking does not fill the disk, and every reader of a log that was
 * cut or deleted gets no zeros, is told what is missing, and fails.
 * Method: a real node with the smallest bound, and tasks that write several times as much.
 *
 * @module-tag smoke
 */
import { readFileSync, rmSync, statSync, writeFileSync } from "node:fs";

import { afterAll, beforeAll, expect, test } from "vitest";

import { createClient } from "../../src/client/client.ts";
import { createCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { startTestNode } from "../support/node.ts";
import { bashTask } from "../support/tasks.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const bytesMax = 4 * 1024 * 1024;
const chatter = `
echo first
head -c 30000000 /dev/zero | tr '\\0' x | fold -w 1000
echo; echo last; sleep 600
`;
/** All that it writes, with the line breaks. */
const chatterBytes = "first\nlast\n".length + 30_000_000 + 30_000;

const marker = /\n\[cut: \d+ bytes, because the log exceeded its size limit\]\n/;

let node: Awaited<ReturnType<typeof startTestNode>>;
let cli: ReturnType<typeof createCli>;

beforeAll(async () => {
  node = await startTestNode({ environment: { BLANKET_LOG_BYTES_MAX: `${bytesMax}` } });
  cli = createCli(node.url);
});

afterAll(() => node.dispose());

async function fails(why: RegExp, ...args: string[]): Promise<string> {
  const { code, out, err } = await cli.blanket(...args);
  expect({ args, code, err }).toEqual({ args, code: 1, err: expect.stringMatching(why) });
  return out;
}

function expectCut(log: string): void {
  expect(log.length).toBeLessThan(bytesMax);
  expect(log).toMatch(/^first\nx+\n/);
  expect(log).toMatch(marker);
  expect(log.slice(-100)).toMatch(/x\nlast\n$/);
  expect(log.includes("\0")).toBe(false);
}

async function shownLosses(id: string) {
  return JSON.parse(await cli.output("show", id, "--json")).logLosses;
}

const missing = /\d+ bytes of stdout are missing/;

test("the middle of a long log is freed while its task runs, and its readers fail", async () => {
  needs("fallocate");
  const { id } = await node.submit(bashTask(chatter));
  await node.reaches(id, "RUNNING");
  const path = `${node.dataDirectory}/results/.${id}.blanket.stdout.log`;
  await eventually("the log takes no more than it may", () => {
    const { size, blocks } = statSync(path);
    return size >= chatterBytes && blocks * 512 <= bytesMax;
  });
  await cli.output("cancel", id);
  await node.reaches(id, "STOPPED");
  expectCut(await fails(missing, "logs", id));
  expectCut(await fails(missing, "logs", "-f", id));
  expectCut(await fails(missing, "get", id, "--file", "blanket.stdout.log", "-o", "-"));
  const directory = await tempDirectory();
  await fails(missing, "get", id, directory);
  expectCut(readFileSync(`${directory}/blanket.stdout.log`, "utf8"));
  expect(await fails(missing, "logs", id, "--json")).toContain('"loss":{"cause":"size-limit"');
  await fails(/are missing/, "logs", id, "--grep", "last");
  const client = createClient({ url: node.url });
  await expect(client.follow(id, () => undefined)).rejects.toMatchObject({
    code: "LOG_INCOMPLETE",
  });

  expect(await cli.output("logs", id, "--tail", "1")).toBe("last\n");
  await cli.output("logs", id, "--stream", "stderr");
  const losses = [{ cause: "size-limit", stream: "stdout", sizeBytes: expect.any(Number) }];
  expect(await shownLosses(id)).toEqual(losses);
  expect(await cli.output("show", id)).toMatch(missing);
});

test("the readers of a pack fail for an item that was cut", async () => {
  const script = `[ "$BLANKET_ITEM" = 1 ] || { ${chatter.replace("; sleep 600", "")} }`;
  const run = ["run", "--name", "packed", "--array", "1-2", "--pack", "2", "--follow"];
  expectCut(await fails(missing, ...run, "--", script));
  const directory = await tempDirectory();
  await fails(/2\/blanket.stdout.log: \d+ bytes/, "get", "packed", directory);
  expectCut(readFileSync(`${directory}/2/blanket.stdout.log`, "utf8"));
  const { id } = JSON.parse(await cli.output("show", "packed", "--json"));
  const [pack] = await (await fetch(`${node.url}/task/?parent=${id}`)).json();
  expectCut(await (await fetch(`${node.url}/results/${pack.id}/blanket.stdout.log?item=2`)).text());
  await fails(missing, "logs", pack.id);
  rmSync(`${node.dataDirectory}/results/${pack.id}/blanket.stdout.log`);
  await fails(/was deleted/, "logs", "packed");
});

test.each([
  ["blanket.stdout.log", { stream: "stdout" }],
  ["", {}],
])("the readers of a task fail once its %j is deleted", async (name, where) => {
  const { id } = await node.submit(bashTask("echo hello"));
  await node.reaches(id, "SUCCESS");
  expect(await shownLosses(id)).toBeUndefined();
  rmSync(`${node.dataDirectory}/results/${id}/${name}`, { recursive: true });
  for (const flags of [[], ["-f"], ["--tail", "1"], ["--json"], ["--grep", "hello"]])
    await fails(/was deleted/, "logs", id, ...flags);
  await fails(/was deleted/, "get", id, "--file", "blanket.stdout.log", "-o", "-");
  await fails(/was deleted|was removed/, "get", id, await tempDirectory());
  expect(await shownLosses(id)).toEqual([{ cause: "deleted", ...where }]);
});

test("a task that printed nothing or never started has lost no log", async () => {
  const file = `${await tempDirectory()}/quiet.toml`;
  const steps = {
    silent: 'command = "true"',
    cleared: `command = 'rm -rf "$PWD"'`,
    skipped: 'command = "echo hello"\ncreates = "/"',
    failed: 'command = "exit 1"',
  };
  const tables = Object.entries(steps).map(([name, keys]) => `[steps.${name}]\n${keys}\n`);
  writeFileSync(file, tables.join(""));
  const id = (await cli.output("submit", "-q", file)).trim();
  await cli.blanket("wait", id);
  const members = await (await fetch(`${node.url}/task/?parent=${id}`)).json();
  expect(members).toHaveLength(tables.length);
  const waiting = await node.submit({ ...bashTask("echo hello"), tags: ["absent"] });
  await cli.output("cancel", waiting.id);
  for (const task of [...members, waiting]) {
    expect(await cli.blanket("logs", task.id)).toMatchObject({ code: 0, out: "" });
    expect(await shownLosses(task.id)).toBeUndefined();
  }
});
