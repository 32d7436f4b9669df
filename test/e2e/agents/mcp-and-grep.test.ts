/**
 * Goal: an agent and `logs --grep` reach what their token allows, and learn what was left out.
 * Method: two real nodes. Requests go to rabbit, and the tasks run on otter.
 * @module-tag smoke
 */
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";

import { execa } from "execa";
import { afterAll, beforeAll, expect, test } from "vitest";

import { toolNameOf } from "../../../src/cli/mcp/submit-tools.ts";
import { limits } from "../../../src/core/limits.ts";
import { createCli, launcher, short } from "../../support/cli.ts";
import { joinTestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { needs } from "../../support/needs.ts";
import { startTestNode } from "../../support/node.ts";
import { testTool } from "../../support/test-tools.ts";

let rabbit, otter, cli, restricted, sweep, odd;

const token = async (body) => (await (await rabbit.request("POST", "/token/", body)).json()).token;
const bash = (DEFAULT_COMMAND) => ({ type: "bash_task", environment: { DEFAULT_COMMAND } });

async function run(body) {
  const { id } = await rabbit.submit(body);
  await rabbit.reaches(id, "SUCCESS", "ERROR");
  return id;
}

beforeAll(async () => {
  rabbit = await startTestNode({ args: ["--name", "rabbit", "--slots", "0"] });
  cli = createCli(rabbit.url);
  await rabbit.request("PUT", "/task_type/count.frogs", {
    environment: { required: [{ name: "N", type: "integer", description: "How many." }] },
    steps: { count: { command: 'echo "frog $N"' } },
  });
  restricted = await token({ scope: "submit", types: ["count.frogs"] });
  const program = ["env", `BLANKET_LOG_BYTES_MAX=${limits.logBytesMaxMin}`, launcher];
  otter = await joinTestCluster(rabbit, { name: "otter", program });
  const member = bash('echo "frog $BLANKET_ITEM"; test $BLANKET_ITEM != 2');
  sweep = await run({ ...member, name: "sweep", array: { range: "1-10" } });
  const output = String.raw`head -c 2000000 /dev/zero; printf '\377a.*é\n'; echo abé >&2`;
  odd = await run(bash(`${output}; { printf x; yes é | head -n 15000 | tr -d '\n'; } >é.txt`));
  await run({ type: "count.frogs", environment: { N: 77 } });
  await rabbit.submit({ type: "echo_task", name: "stuck", tags: ["nowhere"] });
});
afterAll(() => Promise.all([rabbit.dispose(), otter?.dispose()]));

test("--grep searches each selected member once", async () => {
  const grep = async (...args) =>
    (await cli.output("logs", "--grep", "frog", "--json", ...args))
      .trim()
      .split("\n")
      .map((line) => Number(JSON.parse(line).text.slice(5)));
  const items = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];
  expect(await grep("--node", "otter")).toHaveLength(11);
  expect(await grep("--name", "sweep")).toEqual(items);
  expect(await grep("-s", "failed")).toEqual([2]);
  expect(await grep(sweep, "--failed")).toEqual([2]);
  expect(await grep("--token", restricted)).toEqual([77]);
  const headers = { authorization: `Bearer ${restricted}` };
  for (const route of ["search", "find"]) {
    const answer = await fetch(`${rabbit.url}/task/${odd}/log/${route}?text=a`, { headers });
    expect(answer.status).toBe(404);
  }
});

test("--grep takes literal text, and only an excerpt of a binary line leaves the node", async () => {
  const received = () =>
    Number(/rchar: (\d+)/.exec(readFileSync(`/proc/${rabbit.process.pid}/io`, "utf8"))[1]);
  const before = received();
  expect(await cli.output("logs", "--grep", "a.*é")).toBe(
    `${short(odd)}:stdout:1:${"\0".repeat(999)}\ufffda.*é [cut from a longer line]\n`,
  );
  expect(before).toBeGreaterThan(0);
  expect(received() - before).toBeLessThan(1_000_000);
});

test("the reference MCP client gets the tools of its token, and bounded results", async () => {
  needs("python3");
  const frogs = toolNameOf("count.frogs");
  const submission = { command: "seq 200", name: "mine", key: "once", tags: null };
  const refused = [
    ["submit", { command: "true" }, /^ERROR /],
    ["cancel", { id: "stuck" }, /^ERROR /],
  ];
  const sessions = [
    { flags: ["--read-only"], calls: refused },
    { flags: ["--token", await token({ scope: "read" })], calls: refused, mode: "legacy" },
    {
      flags: ["--token", restricted],
      calls: [
        ...refused,
        ["submit", { type: "bash_task" }, /^ERROR SCOPE_EXCEEDED/],
        ["files", { id: odd }, /^ERROR TASK_UNKNOWN/],
        ["types", {}, /^{"name":"count.frogs".*\n$/],
        [frogs, {}, /^ERROR .*N is missing/],
        [frogs, { N: "many" }, /^ERROR .*N must/],
        [frogs, { N: "3" }, /"created":true/],
      ],
    },
    {
      flags: [],
      calls: [
        ["submit", submission, /"created":true/],
        ["submit", submission, /"created":false/],
        ["show", { id: "mine", wait: 50 }, /"state":"SUCCESS"/],
        ["logs", { id: "mine", lines: 2 }, /^\[cut: .*\n199\n200\n$/],
        ["logs", { id: "mine", lines: 200 }, /^1\n2\n/],
        ["logs", { id: odd }, /^\[cut: [^]*a\.\*é\n/],
        ["logs", { id: sweep, grep: "frog", lines: 1 }, /^\w+ \d:stdout:1:frog 1\n\[cut: /],
        ["list", { limit: 1 }, /"name":"mine".*\n\[cut: .* cursor \d+-/],
        ["list", { group: sweep, states: ["failed"] }, /^{.*"item":"2".*\n$/],
        ["list", { limt: 1 }, /^ERROR .*limit/],
        ["files", { id: odd }, /"name":"é.txt"/],
        ["files", { id: odd, path: "é.txt" }, /^xé{9749}\n\[cut: .* 19499\]$/],
        ["files", { id: odd, path: "./é.txt", offset: 19_499 }, /^é{5251}$/],
        ["files", { id: odd, path: "blanket.stdout.log" }, /^ERROR .*binary/],
        ["files", { id: odd, path: "../x" }, /^ERROR FIELD_INVALID/],
        ["why", { id: "stuck" }, /nowhere/],
        ["cancel", { id: "stuck" }, /"state":"STOPPED"/],
      ],
    },
  ];
  const input = JSON.stringify(sessions, (key, value) =>
    key === "calls" ? value.map((call) => call.slice(0, 2)) : value,
  );
  const python = join(await testTool("mcp"), "bin/python");
  const script = join(import.meta.dirname, "mcp_client.py");
  const { stdout, stderr } = await execa(python, [script, launcher, rabbit.url], { input });
  expect(stderr).toBe("");
  const answers = JSON.parse(stdout);
  const results = answers.flatMap((answer) => answer.results);
  for (const [index, [name, , pattern]] of sessions.flatMap(({ calls }) => calls).entries()) {
    expect.soft(results[index], name).toMatch(pattern);
    expect(results[index].length).toBeLessThanOrEqual(limits.toolResultCharactersMax);
  }
  const read = ["list", "show", "why", "logs", "files", "types"];
  expect(answers.map(({ tools }) => Object.keys(tools))).toEqual([
    [...read, "cluster"],
    [...read, "cluster"],
    [...read, "cancel", "submit", frogs],
    [...read, "cluster", "cancel", "submit", frogs],
  ]);
  expect(answers[2].tools[frogs]).toMatchObject({
    properties: { N: { type: "integer", description: "How many." } },
    required: ["N"],
  });
});

test("mcp writes only protocol, survives bad lines, and ends with stdin during a call", async () => {
  const { id: waiting } = await rabbit.submit({ type: "echo_task", tags: ["nowhere"] });
  const { child, out, ended } = cli.start(["mcp"]);
  const send = (id, method, params) =>
    child.stdin.write(`\nnot JSON\n${JSON.stringify({ jsonrpc: "2.0", id, method, params })}\r\n`);
  const clientInfo = { name: "test", version: "1" };
  send(1, "initialize", { protocolVersion: "2024-11-05", capabilities: {}, clientInfo });
  send(2, "tools/call", { name: "show", arguments: { id: waiting, wait: 50 } });
  send(3, "tools/call", { name: "list" });
  await eventually("the list arrives", () => out().includes(waiting));
  child.stdin.end();
  expect((await ended).code).toBe(0);
  expect(
    out()
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line).id),
  ).toEqual([1, 3]);
});

test("--grep fails, and names the tasks whose logs are cut, removed or out of reach", async () => {
  const long = await run(bash("echo toad; seq 1500000; echo toad"));
  await eventually("the log is trimmed", async () => {
    const answer = await otter.request("GET", `/task/${long}/log/search?text=toad`);
    return (await answer.text()).includes("event: cut");
  });
  const cut = await cli.blanket("logs", "--grep", "toad", long);
  expect(cut).toMatchObject({ code: 1, err: expect.stringContaining(`all of ${short(long)}`) });
  expect(cut.out.match(/:toad\n/g)).toHaveLength(2);
  const silent = await run(bash("true"));
  const search = async () =>
    (await rabbit.request("GET", `/task/${silent}/log/search?text=a`)).text();
  expect(await search()).toContain("event: end");
  rmSync(join(otter.dataDirectory, "results", silent), { recursive: true });
  expect(await search()).toContain("FILE_UNKNOWN");
  await otter.kill("SIGTERM");
  const { code, err } = await cli.blanket("logs", "--grep", "toad");
  expect(code).toBe(1);
  for (const id of [odd, long]) expect(err).toContain(`could not search ${short(id)}`);
});
