import { Compile } from "typebox/compile";
import { expect, test } from "vitest";

import { callTool, offeredTools } from "../../../src/cli/mcp/offer.ts";
import { submitTools, toolNameOf } from "../../../src/cli/mcp/submit-tools.ts";
import { firstLines } from "../../../src/cli/mcp/tool.ts";
import { limits } from "../../../src/core/limits.ts";
import { shownTask } from "../../support/shown.ts";

test("tool names suit clients that add a prefix, and differ even if a type imitates one", () => {
  const types = ["a.b", "a_b", "a-b", "A.b", "submit", ...[44, 45, 64].map((n) => "x".repeat(n))];
  const imitations = types.map(toolNameOf).flatMap((name) => [name, name.slice(4)]);
  const names = [...new Set([...types, ...imitations])].map(toolNameOf);
  expect(new Set(names).size).toBe(names.length);
  for (const name of names) expect(`mcp__blanket__${name}`).toMatch(/^[\w-]{1,64}$/);
});

test("submit counts the types that get no tool", () => {
  const odd = { name: "odd", valid: true, environment: { optional: [{ name: "X".repeat(65) }] } };
  const many = Array.from({ length: limits.typeToolsMax + 2 }, (_, n) => ({
    name: `t${n}`,
    valid: true,
  }));
  const [submit, ...tools] = submitTools({ types: null }, [
    odd,
    { name: "bad", valid: false },
    ...many,
  ]);
  expect(tools.map(({ name }) => name)).toEqual(many.slice(0, -2).map(({ name }) => `run_${name}`));
  expect(submit.description).toContain("own: 3;");
});

test("a restricted token is not offered the variables that a step passes on", () => {
  const steps = { a: { type: "other", environment: { default: [{ name: "CODE", value: "x" }] } } };
  const type = { name: "flow", valid: true, steps, environment: { required: [{ name: "DAY" }] } };
  const offered = (types) => Object.keys(submitTools({ types }, [type])[1].inputSchema.properties);
  expect([offered(null), offered(["flow"])]).toEqual([["DAY", "CODE"], ["DAY"]]);
});

test("a list advances past a line that is larger than a result", async () => {
  const text = await firstLines(["x".repeat(50_000), "y"], (shown) => `skip ${shown}`);
  expect(text).toMatch(/\[cut from 50000 characters\]\n.*skip 1\]$/);
  expect(text.length).toBeLessThan(limits.toolResultCharactersMax);
});

const optional = ["string", "integer", "number", "boolean"].map((type) => ({ name: type, type }));
const task = { id: "1", name: "job", state: "SUCCESS", attempts: [], createdAt: "2025-01-01" };
const { signal } = new AbortController();
const cluster = {
  whoami: () => ({ scope: "submit" }),
  taskTypes: () => [{ name: "job", valid: true, environment: { optional } }],
  task: () => task,
  tasks: () => [task],
  submit: () => ({ task, warnings: [] }),
  gpus: () => ({ gpus: [], nodes: [], missingNodes: [] }),
  dataSets: () => [],
  readOutput: () => [],
  resultFile: () => undefined,
  resultDirectory: () => ({ entries: [] }),
};

/** The tool's result, and the arguments of each client method that it called. */
async function call(name, given, answers = {}) {
  const sent = {};
  const client = {};
  for (const [method, answer] of Object.entries({ ...cluster, ...answers }))
    client[method] = (...args) => {
      sent[method] = args;
      return answer();
    };
  return { ...(await callTool({ client, signal }, false, { name, arguments: given })), sent };
}

const fillers = { string: "", integer: 0, boolean: false, array: [], object: {} };
const optionalArguments = (await offeredTools({ client: cluster }, false))
  .filter(({ name }) => name !== "run_job")
  .flatMap(({ name, inputSchema: { properties, required } }) =>
    Object.keys(properties)
      .filter((key) => !required.includes(key))
      .map((key) => [name, key, properties[key], required]),
  );

test.each(optionalArguments)("%s ignores a filler in %s", async (name, key, schema, required) => {
  const needed = Object.fromEntries(required.map((one) => [one, "1"]));
  if (name === "submit") needed[key === "type" ? "command" : "type"] = "job";
  const without = await call(name, needed);
  expect(without).toMatchObject({ isError: false });
  for (const filler of [fillers[schema.type], null, "", [], [""], {}])
    expect(await call(name, { ...needed, [key]: filler })).toEqual(without);
  // A list of choices includes the default, so it needs no empty one.
  expect(Compile(schema).Check(fillers[schema.type])).toBe(schema.enum === undefined);
});

test("a variable keeps each empty value that its type has", async () => {
  const variables = { string: "", integer: 0, number: 0, boolean: false };
  const submitted = async (...args) => (await call(...args)).sent.submit[0].environment;
  expect(await submitted("run_job", variables)).toEqual(variables);
  expect(await submitted("submit", { type: "job", variables })).toEqual(variables);
  expect(await submitted("run_job", { string: [], integer: "", number: {}, boolean: "" })).toEqual(
    {},
  );
});

test.each([
  ["cancel", { id: "" }],
  ["submit", { command: "", type: "" }],
  ["list", { limit: -1 }],
  ["list", { search: 0 }],
  ["run_job", { string: 0 }],
  ["run_job", { strnig: "" }],
])("%s refuses %j", async (name, given) => {
  expect((await call(name, given)).text).toMatch(/^FIELD_INVALID/);
});

const bar = Array.from({ length: 20_001 }, (_, n) => `\r${n}/20000 |████|`).join("");

test.each([
  ["a long bar", `warning\n${bar}\ndone\n`, "warning\n20000/20000 |████|\ndone\n"],
  ["an unfinished bar", "warning\n1%\r2%\r", "warning\n2%"],
  ["CRLF", "a\r\n\r\nb\r\r\nc\r\u001B[m\n", "a\n\nb\nc\n"],
])("logs shows the last frame of each line in %s", async (_name, output, shown) => {
  const bytes = Buffer.from(output);
  const size = Math.ceil(bytes.length / 100);
  function* readOutput() {
    for (let at = 0; at < bytes.length; at += size)
      yield { kind: "bytes", stream: "stderr", bytes: bytes.subarray(at, at + size) };
  }
  expect((await call("logs", { id: "1" }, { readOutput })).text).toBe(shown);
});

test("a bar stays one line while the other stream prints", async () => {
  const readOutput = () =>
    ["a\n", "\r1%", "b\n", "\r2%", "c\n"].map((text, n) => ({
      kind: "bytes",
      stream: n % 2 ? "stderr" : "stdout",
      bytes: Buffer.from(text),
    }));
  expect((await call("logs", { id: "1", lines: 4 }, { readOutput })).text).toBe("a\nb\n2%\nc\n");
});

test("a search shows one frame that matches", async () => {
  const searchLog = () => [{ kind: "match", stream: "stderr", line: 1, text: "1%\r2%\rdone\r" }];
  expect((await call("logs", { id: "1", grep: "%" }, { searchLog })).text).toMatch(/:1:2%\n$/);
});

test("a hook's undeclared variables are arguments, except for a restricted token", async () => {
  const hook = [{ name: "ping" }, { name: "push", variables: { COMMIT: "/after", N: "/size" } }];
  const environment = { optional: [{ name: "N", type: "integer" }] };
  const taskTypes = () => [{ name: "build", valid: true, hook, environment }];
  const { sent } = await call("run_build", { COMMIT: "abc", N: 1 }, { taskTypes });
  expect(sent.submit[0]).toEqual({ type: "build", environment: { COMMIT: "abc", N: 1 } });
  const [, restricted] = submitTools({ types: ["build"] }, taskTypes());
  expect(Object.keys(restricted.inputSchema.properties)).toEqual(["N"]);
});

test("a matrix names its variables as --matrix does", async () => {
  const submit = () => ({ task: shownTask({}), created: true, warnings: [] });
  const sweep = (matrix) => call("submit", { command: "echo {batch-size}", matrix }, { submit });
  const { sent } = await sweep({ "batch-size": [2, 4] });
  expect(sent.submit[0].array.matrix).toEqual({ batch_size: [2, 4] });
  expect((await sweep({ "a-b": [1], "a.b": [2] })).sent).not.toHaveProperty("submit");
});
