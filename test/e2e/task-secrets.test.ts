/**
 * Goal: `--secret` gives a command a value that no reader of the node finds.
 * @module-tag smoke
 */
import { afterAll, beforeAll, expect, test } from "vitest";

import { createClient } from "../../src/client/index.ts";
import { createCli, type Cli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode, type TestNode } from "../support/node.ts";

/** No rule for names or values would hide this one. */
const value = "carrot";
const print = 'echo "$WORD has ${#WORD} letters"';
const printed = "*** has 6 letters\n";

let node: TestNode;
let cli: Cli;

beforeAll(async () => {
  node = await startTestNode();
  cli = createCli(node.url);
});

afterAll(() => node.dispose());

function withWord(WORD: string, ...args: readonly string[]) {
  const { child, ended } = cli.start(args, { WORD });
  child.stdin.end();
  return ended;
}

async function output(...args: readonly string[]): Promise<string> {
  const ended = await withWord(value, ...args);
  expect(ended).toMatchObject({ code: 0 });
  expect(ended.out + ended.err).not.toContain(value);
  return ended.out;
}

test("a submit token passes a secret, which a retry keeps or replaces", async () => {
  const token = (await cli.blanket("token", "create", "--scope", "submit", "--own")).out.trim();
  const run = ["run", "--token", token, "--secret", "WORD", "--name", "mine", "--follow"];
  expect(await output(...run, "--", print)).toBe(printed);
  expect(await output("show", "mine")).toMatch(/^secrets +WORD$/m);
  expect((await withWord("", "retry", "mine", "--follow")).out).toContain(printed);
  const retry = ["retry", "last", "--secret", "WORD", "--follow"];
  expect((await cli.blanket("retry", "last", "-e", "A=1")).code).not.toBe(0);
  expect((await withWord("pea", ...retry, "--token", token)).out).toContain("*** has 3 letters");
  expect(await (await node.request("GET", "/task/export")).text()).not.toContain(value);
  await output("ps", "--json");
});

test.each([
  ["--here", ["--here"]],
  ["--here --detach", ["--here", "--detach", "--follow"]],
  ["a pack", ["--array", "1-2", "--pack", "2", "--follow"]],
])("it reaches the command with %s", async (_name, flags) => {
  const command = flags.includes("--array") ? `${print} # {}` : print;
  expect(await output("run", "--secret", "WORD", ...flags, "--", command)).toContain(printed);
});

test("only the owner's exec gets it", async () => {
  const id = (await output("run", "-q", "--secret", "WORD", "--", "exec sleep 600")).trim();
  await eventually("it runs", async () => (await node.task(id)).state === "RUNNING");
  const token = (await cli.blanket("token", "create", "--scope", "admin", "--user", "bo")).out;
  const count = ["--", "sh", "-c", "echo ${#WORD}"];
  expect(await output("exec", id, ...count)).toBe("6\n");
  expect(await output("exec", id, "--token", token.trim(), ...count)).toBe("0\n");
  await output("cancel", id);
});

test("an external worker does not get the task, and `why` says so", async () => {
  await node.request("POST", "/worker/", { external: true, tags: ["far", "bash", "unix"] });
  const id = (await output("run", "-q", "--secret", "WORD", "-t", "far", "--", "true")).trim();
  expect(await output("why", id)).toContain("external workers, which get no secrets");
  await output("cancel", id);
});

test("a schedule keeps it through an edit, and can get another value or lose it", async () => {
  const run = async () => {
    const id = (await output("schedule", "run", "tick", "-q")).trim();
    await output("wait", id);
    return output("logs", id);
  };
  await output("schedule", "add", "tick", "@yearly", "--secret", "WORD", "--", print);
  await output("schedule", "edit", "tick", "-e", "A=1");
  expect(await output("schedule", "show", "tick")).toMatch(/^secrets +WORD$/m);
  expect(await run()).toBe(printed);
  const { when, task } = JSON.parse(await output("schedule", "show", "tick", "--json"));
  expect((await node.request("PUT", "/schedule/copy", { when, task })).status).toBe(400);
  await withWord("pea", "schedule", "edit", "tick", "--secret", "WORD");
  expect(await run()).toBe("*** has 3 letters\n");
  await output("schedule", "edit", "tick", "--unset", "WORD");
  expect(await run()).toBe(" has 0 letters\n");
});

test.each([
  [value, `WORD=${value}`],
  [value, value],
  ["", "WORD"],
  [value, "NO_SUCH_WORD"],
])("with WORD=%j, --secret %s is refused without the value", async (word, argument) => {
  const { code, err } = await withWord(word, "run", "--secret", argument, "--", "true");
  expect(code).toBe(2);
  expect(err).toContain("--secret");
  expect(err).not.toContain(value);
});

test("the JavaScript client reads the named variables of its process", async () => {
  const client = createClient({ url: node.url });
  const task = { type: "bash_task", environment: { DEFAULT_COMMAND: 'echo "$PATH"' } };
  const { id } = (await client.submit({ ...task, secrets: ["PATH"] })).task;
  await output("wait", id);
  expect(await output("logs", id)).toBe("***\n");
  await expect(client.submit({ ...task, secrets: ["NO_SUCH_WORD"] })).rejects.toMatchObject({
    code: "FIELD_INVALID",
  });
});
