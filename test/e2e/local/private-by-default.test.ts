/**
 * Goal: with the default settings, another Unix user gets nothing from a node: not through its API,
 * a plain proxy, a data directory that already existed, or an export.
 * Method: a real node, and curl, grep and nginx under numeric user ids.
 *
 * @module-tag smoke
 */
import * as fs from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { execa } from "execa";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { createCli, launcher } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { needs, needsRoot } from "../../support/needs.ts";
import { freePort, startTestNode, type TestNode } from "../../support/node.ts";
import { testTool } from "../../support/test-tools.ts";

needsRoot();
needs("curl");

const users = { owner: 0, colleague: 54_321, proxy: 54_322 };
const marker = "hf_private_marker_123456";
let base: string;
let node: TestNode;

const inData = (path: string) => join(node.dataDirectory, path);
const modeOf = (path: string) => fs.statSync(path).mode & 0o777;

function runAs(uid: number, program: string, ...args: string[]) {
  return execa(program, args, { uid, gid: uid, cwd: "/", reject: false });
}

async function curlAs(uid: number, url: string, ...more: string[]) {
  const { stdout } = await runAs(uid, "curl", "-sS", "--noproxy", "*", ...more, url);
  return JSON.parse(stdout);
}

/** The files below `path` that the colleague can read or change. */
async function openFiles(path: string): Promise<readonly string[]> {
  const all = fs.readdirSync(path, { recursive: true, withFileTypes: true });
  const files = all.filter((one) => one.isFile()).map((one) => join(one.parentPath, one.name));
  const script = 'for p; do if [ -r "$p" ] || [ -w "$p" ]; then echo "$p"; fi; done';
  const { stdout } = await runAs(users.colleague, "sh", "-c", script, "sh", ...files);
  return stdout.split("\n").filter(Boolean);
}

async function newToken(scope: string): Promise<string> {
  return (await (await node.request("POST", "/token/", { scope })).json()).token;
}

beforeAll(async () => {
  base = fs.mkdtempSync(join(tmpdir(), "blanket-private-"));
  const dataDirectory = join(base, "scratch");
  fs.mkdirSync(dataDirectory);
  fs.writeFileSync(join(dataDirectory, "notes"), "not Blanket's");
  fs.writeFileSync(join(base, "input"), marker);
  for (const path of [base, dataDirectory, join(dataDirectory, "notes")]) fs.chmodSync(path, 0o755);
  node = await startTestNode({ dataDirectory, cwd: base });
  const flags = ["--name", "first", "-e", `HF_TOKEN=${marker}`, "-f", join(base, "input")];
  const ended = await createCli(node.url).blanket("run", ...flags, "--wait", "--", "cp input out");
  if (ended.code !== 0) throw new Error(ended.err);
});

afterAll(async () => {
  await node?.dispose();
  fs.rmSync(base, { recursive: true, force: true });
});

test("the node's user and their tasks need no token", async () => {
  const task = await curlAs(users.owner, `${node.url}/task/`, "-d", '{"type": "echo_task"}');
  expect(task).toMatchObject({ submittedBy: "local" });
  const nested = await createCli(node.url).blanket("run", "--follow", "--", launcher, "ps", "-a");
  expect(nested).toMatchObject({ code: 0, out: expect.stringContaining("first") });
});

test("a client that half-closes gets its response", async () => {
  const socket = connect(node.port, "127.0.0.1");
  socket.end("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n");
  expect(await text(socket)).toMatch(/^HTTP\/1.1 200/);
});

test("a colleague learns whom to ask for what, and that token works", async () => {
  const { code, error } = await curlAs(users.colleague, `${node.url}/task/`);
  expect(code).toBe("TOKEN_REQUIRED");
  expect(error).toMatch(/belongs to root.*`blanket node --http/);
  const [, command] = /`blanket (token create [^`]+)`/.exec(error);
  const { out } = await createCli(node.url).blanket(...command.split(" "));
  const header = ["-H", `Authorization: Bearer ${out.trim()}`];
  const who = await curlAs(users.colleague, `${node.url}/whoami`, ...header);
  expect(who).toMatchObject({ scope: "submit", owner: String(users.colleague) });
});

test("the token in the data directory admits a caller whom the node does not recognize", async () => {
  const token = fs.readFileSync(inData("local.token"), "utf8").trim();
  const header = ["-H", `Authorization: Bearer ${token}`];
  const who = await curlAs(users.colleague, `${node.url}/whoami`, ...header);
  expect(who).toMatchObject({ scope: "admin" });
});

test.each([
  ["another user", users.proxy, "proxy_http_version 1.1;"],
  ["another user", users.proxy, ""],
  ["the node's user", users.owner, ""],
])(
  "clients of a plain nginx that runs as %s need a token (%i, %j)",
  async (_name, uid, setting) => {
    const directory = fs.mkdtempSync(join(base, "nginx-"));
    fs.chownSync(directory, uid, uid);
    // The user may be unable to read the checkout.
    const program = join(directory, "nginx");
    fs.copyFileSync(join(await testTool("nginx"), "nginx"), program);
    const origin = `127.0.0.1:${await freePort()}`;
    const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
    fs.writeFileSync(
      join(directory, "nginx.conf"),
      `daemon off; master_process off; pid nginx.pid; events {}
      http {
        access_log off; ${paths.map((name) => `${name}_temp_path ${name};`).join(" ")}
        server { listen ${origin}; location / { proxy_pass ${node.url}; ${setting} } }
      }`,
    );
    const nginx = runAs(uid, program, "-p", directory, "-c", "nginx.conf", "-e", "error.log");
    onTestFinished(async () => {
      nginx.kill("SIGKILL");
      await nginx;
    });
    await eventually("nginx listens", () => fetch(`http://${origin}`));
    const ask = (path: string, ...more: string[]) =>
      curlAs(users.colleague, `http://${origin}${path}`, ...more);
    expect(await ask("/task/")).toMatchObject({ code: "TOKEN_REQUIRED" });
    expect(await ask("/cluster/join-token", "-X", "POST")).toMatchObject({
      code: "TOKEN_REQUIRED",
    });
    const header = ["-H", `Authorization: Bearer ${await newToken("read")}`];
    expect(await ask("/whoami", ...header)).toMatchObject({ scope: "read" });
  },
  300_000,
);

test("an export is private, and downloaded results are not", async () => {
  const [folder, file, got] = ["export", "export.jsonl", "got"].map((name) => join(base, name));
  const script = `umask 022; "$0" export ${folder} --all && "$0" export - > ${file} && "$0" get first ${got}`;
  await execa("sh", ["-c", script, launcher], { env: { BLANKET_URL: node.url } });
  const names = fs.readdirSync(folder, { recursive: true, encoding: "utf8" });
  expect(names.length).toBeGreaterThan(1);
  expect(names.filter((name) => modeOf(join(folder, name)) & 0o077)).toEqual([]);
  expect([folder, file, got].map(modeOf)).toEqual([0o700, 0o600, 0o755]);
});

test("the node closes its own entries at each start, and nothing else", async () => {
  expect(await openFiles(node.dataDirectory)).toEqual([inData("notes")]);
  await node.kill("SIGTERM");
  const shared = join(base, "shared-results");
  fs.renameSync(inData("results"), shared);
  fs.symlinkSync(shared, inData("results"));
  await execa("chmod", ["-R", "go+rX", node.dataDirectory, shared]);
  node = await node.restart();
  expect(await openFiles(node.dataDirectory)).toEqual([inData("notes")]);
  expect([node.dataDirectory, shared].map(modeOf)).toEqual([0o755, 0o700]);
});
