/**
 * Goal: an agent sends files and sweeps within its directory and its token, and can act on every
 * answer. Method: the tools are called in this process, against a real node.
 */
import { mkdirSync, mkdtempSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { callTool, offeredTools } from "../../../src/cli/mcp/offer.ts";
import { createClient } from "../../../src/client/client.ts";
import { limits } from "../../../src/core/limits.ts";
import { createCli, short } from "../../support/cli.ts";
import { removeAll, startTestNode } from "../../support/node.ts";

const { signal } = new AbortController();
const jobScript = "#!/bin/sh\n#SBATCH --job-name=from-script\necho ran\n";
let node, client, top, directory;

function write(path: string, content: string | Buffer = "text\n"): void {
  mkdirSync(dirname(join(top, path)), { recursive: true });
  writeFileSync(join(top, path), content);
}

beforeAll(async () => {
  node = await startTestNode({ args: ["--slots", "4"] });
  client = createClient({ url: node.url });
  top = realpathSync(mkdtempSync(join(tmpdir(), "blanket-mcp-")));
  directory = join(top, "project");
  for (const path of ["src/a.txt", "src/.env", "keys/.ssh/id", "linked/a"])
    write(`project/${path}`);
  write("outside/notes");
  write("outside/job.sh", jobScript);
  write("project/job.sh", jobScript);
  write("project/rows.csv", "A,B\n1,2\n3,4\n");
  symlinkSync("../outside", join(directory, "away"));
  symlinkSync("../../outside/notes", join(directory, "linked/notes"));
  symlinkSync("src/.env", join(directory, "alias"));
  symlinkSync("src/a.txt", join(directory, "inner"));
});
afterAll(async () => {
  await node.dispose();
  await removeAll(top);
});

const result = (name: string, given: object, call = {}) =>
  callTool({ client, signal, directory, ...call }, false, { name, arguments: given });
const text = async (...args: Parameters<typeof result>) => (await result(...args)).text;

async function run(given: object, call = {}) {
  const answer = await text("submit", given, call);
  expect(answer).toMatch(/^{/);
  const submitted = JSON.parse(answer);
  await node.reaches(submitted.id, "SUCCESS", "ERROR");
  return submitted;
}

async function restrictedTo(...types: string[]) {
  const answer = await node.request("POST", "/token/", { scope: "submit", types });
  return { client: createClient({ url: node.url, token: (await answer.json()).token }) };
}

test("files keep their paths, and the agent learns what was left out", async () => {
  const files = ["./src/", "inner", "src/a.txt:b.txt"];
  const { id, warnings } = await run({ command: "ls -A src; cat inner b.txt", files });
  expect(await text("logs", { id })).toBe("a.txt\ntext\ntext\n");
  expect(warnings).toEqual([expect.stringMatching(/src\/\.env; name a path in files/)]);
});

test("nothing from outside the directory, and no key, reaches the cluster", async () => {
  const before = (await client.tasks({})).length;
  const paths = ["..", "../outside/notes", "src/../inner", join(top, "outside/notes"), "C:\\a"];
  const links = ["away", "away/notes", "away/notes:a", "away/missing", "linked", "."];
  const keys = ["src/.env", "alias", "keys", "keys/.ssh", "keys/.ssh/id"];
  const calls = [
    ...[...paths, ...links, ...keys, "missing", "inner:../a"].map((path) => ({ files: [path] })),
    ...["../outside/notes", "away/notes", "src/.env", "src"].map((each) => ({ each })),
    { command: `sh ${top}/outside/job.sh` },
    { command: "sh job.sh", cwd: join(top, "outside") },
    { command: "sh away/job.sh", cwd: directory },
    { command: "cd ../outside; sh job.sh", cwd: directory },
    { command: "", type: "bash_task", variables: { DEFAULT_COMMAND: `${top}/outside/job.sh` } },
  ];
  for (const given of calls) {
    const answer = await text("submit", { command: "true", ...given });
    expect.soft(answer, JSON.stringify(given)).toMatch(/^(?:FIELD|UPLOAD)_INVALID(?!.* -f)/);
  }
  const nowhere = { directory: undefined };
  expect(await text("submit", { command: "true", files: ["a"] }, nowhere)).toContain("--directory");
  expect(await client.tasks({})).toHaveLength(before);
});

test("a job script's directives count inside the directory, and can be ignored outside", async () => {
  expect(await run({ command: "sh job.sh", files: ["job.sh"] })).toMatchObject({
    name: "from-script",
  });
  const variables = { BLANKET_JOB_SCRIPT: "none" };
  const { id } = await run({ command: "sh job.sh", cwd: join(top, "outside"), variables });
  expect(await text("logs", { id })).toBe("ran\n");
});

test.each([
  [{ items: ["7", "a b", "10"] }, "{}", [{ item: "10" }, { item: "7" }, { item: "a b" }]],
  [{ range: "1-2", maxParallel: 1 }, "{}", [{ item: "2" }, { item: "1" }]],
  [{ each: "rows.csv" }, "{B}", [{ parameters: { A: "3", B: "4" } }, { result: { score: "2" } }]],
])("the members of %j are sorted by their result", async (items, score, rows) => {
  const { id } = await run({ command: `echo score=${score} >>"$BLANKET_OUTPUT"`, ...items });
  const lines = (await text("list", { group: id, sort: "score:desc" })).trim().split("\n");
  expect(lines.map((line) => JSON.parse(line))).toMatchObject(rows);
  expect(await text("list", { group: id, sort: "loss" })).toMatch(
    /^COMMAND_INVALID(?!.*--).*score/,
  );
});

test("a sweep's member is read by its index, and a sweep without items is refused", async () => {
  const { id } = await run({ command: "echo {}", items: ["a", "b", "c"], batch: 2 });
  expect(await text("logs", { id, index: "2" })).toBe("c\n");
  expect(await text("logs", { id, index: "3" })).toMatch(/^FIELD_INVALID/);
  expect(await text("submit", { command: "echo got {}", items: [] })).toMatch(/^FIELD_INVALID/);
  await run({ command: "find . -exec true {} +", items: [] });
});

test("an image comes whole, up to the limit", async () => {
  const png = (size: number) =>
    Buffer.concat([Buffer.from("89504e470d0a1a0a", "hex"), Buffer.alloc(size - 8, "frog!")]);
  const bytesMax = limits.toolImageBytesMax;
  write("project/plots/fits", png(bytesMax));
  write("project/plots/large.png", png(bytesMax + 1));
  const { id } = await run({ command: "true", files: ["plots"] });
  const { image } = await result("files", { id, path: "plots/fits" });
  expect(image?.mimeType).toBe("image/png");
  expect(image?.data === png(bytesMax).toString("base64")).toBe(true);
  expect(await text("files", { id, path: "plots/large.png" })).toMatch(/^FIELD_INVALID.*700000/);
});

test("the example types are listed only for a token that is restricted to them", async () => {
  const listed = async (call) =>
    (await offeredTools(call, false)).filter(({ isUnlisted }) => !isUnlisted);
  const names = async (call) => (await listed(call)).map(({ name }) => name);
  expect((await names({ client })).filter((name) => name.startsWith("run"))).toEqual([]);
  const greeter = await restrictedTo("echo_task");
  expect(await names(greeter)).toContain("run_echo_task");
  for (const call of [greeter, {}])
    expect(await text("run_echo_task", { MESSAGE: "hi" }, call)).toContain('"created":true');
  const { properties } = (await listed(greeter)).find(({ name }) => name === "submit").inputSchema;
  for (const name of ["command", "files", "each", "data"])
    expect(properties).not.toHaveProperty(name);
});

test("a restricted token sweeps over its type, with the uploads that the type allows", async () => {
  await node.request("PUT", "/task_type/count", {
    command: 'echo "n=$N$(cat in/a.txt)" >>"$BLANKET_OUTPUT"',
    allow_uploads: ["in"],
    environment: { required: [{ name: "N" }] },
  });
  const counter = await restrictedTo("count");
  const sweep = { type: "count", matrix: { N: [2, 1] }, files: ["src:in"] };
  const { id } = await run(sweep, counter);
  expect(await text("list", { group: id, sort: "n" }, counter)).toMatch(/^.*"n":"1text"/);
  for (const change of [{ files: ["src"] }, { matrix: { N: [1], PATH: ["a"] } }])
    expect(await text("submit", { ...sweep, ...change }, counter)).toMatch(/^SCOPE_EXCEEDED/);
});

test("errors and explanations name arguments and tools", async () => {
  for (const kib of [60, 2_000]) {
    const answer = await text("submit", { command: `: ${"x".repeat(kib * 1_024)}` });
    expect(answer).toMatch(/^\w+_TOO_LARGE.*pass it in files or data\.$/);
  }
  expect(await text("submit", { type: "nothing" })).toContain("the tool types");
  expect(await text("submit", { command: "true", data: ["nothing"] })).toContain("call cluster");
  const { id } = JSON.parse(await text("submit", { command: "true", cwd: join(top, "missing") }));
  await node.reaches(id, "ERROR");
  expect(await text("why", { id })).toMatch(/missing does not exist.* another cwd/);
  expect(JSON.parse(await text("show", { id })).reason).not.toContain("--cwd");
  expect(await text("submit", { type: "inbox_example" })).toContain("set INBOX in variables");
  expect(await text("submit", { command: "true", matrix: { N: [] } })).toMatch(/^FIELD_INVALID/);
});

test("`wait --any` and `show` with others return the first task that ends", async () => {
  const cli = createCli(node.url);
  const stuck = (await node.submit({ type: "echo_task", tags: ["nowhere"] })).id;
  const later = (await node.submit({ type: "echo_task", tags: ["nowhere"] })).id;
  expect(await text("show", { id: stuck, others: [later] })).toMatch(/^\[none/);
  const timedOut = await cli.blanket("wait", "--any", stuck, later, "--timeout", "1ms");
  expect(timedOut).toMatchObject({ code: 1, out: "", err: expect.stringContaining("one of 2") });

  const shown = text("show", { id: stuck, others: [later], wait: 50 });
  const waited = cli.blanket("wait", "--any", stuck, later, "--json");
  await client.cancelTask(later);
  expect(JSON.parse(await shown).id).toBe(later);
  const { code, out, err } = await waited;
  expect([code, JSON.parse(out).id]).toEqual([1, later]);
  expect(err).toContain(short(later));

  const first = (await run({ command: "true" })).id;
  const second = (await run({ command: "false" })).id;
  expect(await cli.output("wait", "--any", second, stuck, first)).toContain(short(first));
});
