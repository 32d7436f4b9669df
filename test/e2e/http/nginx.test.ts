/**
 * The CLI and REST work through a real nginx with the configuration from docs/security.md, and a
 * proxy's own responses are explained. Streams also work through a real forward proxy.
 *
 * @module-tag smoke
 */
import { spawn, type ChildProcess } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { createClient } from "../../../src/client/client.ts";
import { createCli, short } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { needs } from "../../support/needs.ts";
import { freePort, startTestNode, type TestNode } from "../../support/node.ts";
import { bashTask } from "../../support/tasks.ts";
import { testTool } from "../../support/test-tools.ts";
import { startTinyproxy } from "../../support/tinyproxy.ts";
import { readAll } from "../streams/pair.ts";

let node: TestNode;
let nginx: ChildProcess;
let directory: string;
let origin: string;
let token: string;

function configuration(port: number): string {
  const page = readFileSync(new URL("../../../docs/security.md", import.meta.url), "utf8");
  const documented = /```nginx\n([^`]+)```/.exec(page)?.[1] ?? "";
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  return `daemon off; master_process off; pid nginx.pid; events {}
    http {
      access_log access.log;
      ${temporary.map((name) => `${name}_temp_path ${name};`).join(" ")}
      server {
        listen 127.0.0.1:${port};
        ${documented.replace("127.0.0.1:8773", `127.0.0.1:${node.port}`)}
        location /default/ { proxy_pass ${node.url}/; }
        location /moved/ { rewrite ^/moved(.*) /blanket$1 permanent; }
        location /login/ {
          auth_basic team; auth_basic_user_file users; proxy_pass ${node.url}/;
          proxy_set_header Authorization "Bearer ${token}";
        }
      }
    }`;
}

beforeAll(async () => {
  const program = join(await testTool("nginx"), "nginx");
  node = await startTestNode();
  const made = await node.request("POST", "/token/", { name: "proxy", scope: "submit" });
  ({ token } = (await made.json()) as { token: string });
  directory = mkdtempSync(join(tmpdir(), "blanket-nginx-"));
  const port = await freePort();
  origin = `http://127.0.0.1:${port}`;
  writeFileSync(join(directory, "nginx.conf"), configuration(port));
  writeFileSync(join(directory, "users"), "ada:{PLAIN}s3cret/x\n");
  writeFileSync(join(directory, "big.bin"), randomBytes(3_000_000));
  const args = ["-p", directory, "-c", "nginx.conf", "-e", "error.log"];
  nginx = spawn(program, args, { stdio: "inherit" });
  await eventually("nginx listens", () => fetch(origin));
}, 300_000);

afterAll(async () => {
  await node.dispose();
  if (nginx.kill("SIGKILL")) await once(nginx, "exit");
  rmSync(directory, { recursive: true });
});

function start(...args: string[]) {
  const started = createCli(`${origin}/blanket`).start(args, { BLANKET_TOKEN: token });
  onTestFinished(() => void started.child.kill("SIGKILL"));
  return started;
}

function request(path: string, init: RequestInit = {}): Promise<Response> {
  return fetch(origin + path, { ...init, headers: { authorization: `Bearer ${token}` } });
}

const accessLog = () => readFileSync(join(directory, "access.log"), "utf8");

test("callers need a token", async () => {
  expect((await fetch(`${origin}/blanket/task/`)).status).toBe(401);
});

test("a 3 MB upload arrives whole, under a name that needs escaping", async () => {
  const name = "a %2F?#é.bin";
  const file = join(directory, name);
  writeFileSync(file, randomBytes(3_000_000));
  const args = ["-q", "bash_task", "-e", "DEFAULT_COMMAND=true", "-f", file];
  const { code, out, err } = await start("submit", ...args).ended;
  expect({ code, err }).toEqual({ code: 0, err: "" });
  const back = await request(`/blanket/task/${out.trim()}/files/${encodeURIComponent(name)}`);
  expect(readFileSync(file).equals(await back.bytes())).toBe(true);
});

test("Location, Link and the OpenAPI document keep the prefix", async () => {
  const body = JSON.stringify(bashTask("true", { tags: ["paged"] }));
  const ids = [];
  for (let count = 0; count < 3; count += 1) {
    const made = await request("/blanket/task/", { method: "POST", body });
    const found = await request(made.headers.get("location") ?? "");
    ids.push(((await found.json()) as { id: string }).id);
  }
  const paged = [];
  for (let next: string | undefined = "/blanket/task/?requiredTags=paged&limit=2"; next;) {
    const page = await request(next);
    paged.push(...((await page.json()) as { id: string }[]).map(({ id }) => id));
    next = /<(.*)>/.exec(page.headers.get("link") ?? "")?.[1];
  }
  expect(paged.toSorted()).toEqual(ids.toSorted());
  const document = await request("/blanket/openapi.json");
  expect(await document.json()).toMatchObject({ servers: [{ url: "/blanket" }] });
});

test("wait, logs -f and events continue across a restart of the node", async () => {
  const gate = join(directory, "gate");
  const { id } = await node.submit(
    bashTask(`echo before; until [ -e ${gate} ]; do sleep 0.1; done; echo after`),
  );
  const [wait, logs, events] = [
    // The short id tells its first request from those of `logs`.
    start("wait", short(id)),
    start("logs", "-f", id),
    start("events", "--json"),
  ];
  await eventually("the first line is followed", () => logs.out() === "before\n", 30_000);
  await eventually("wait has seen it", () => accessLog().includes(`${short(id)} HTTP/1.1" 200`));
  await eventually("events arrive", async () => {
    await node.submit(bashTask("true", { tags: ["nobody"] }));
    return events.out() !== "";
  });

  await node.kill("SIGKILL");
  await eventually("all three got a 502", () =>
    [`/task/${id}\\?wait=`, `/task/${id}/log`, "/events"].every((path) =>
      new RegExp(`${path}[^"]*" 502`).test(accessLog()),
    ),
  );
  const lost = await start("submit", "echo_task").ended;
  expect(lost).toMatchObject({
    code: 3,
    err: expect.stringMatching(/502 Bad Gateway.*blanket ps/s),
  });
  node = await node.restart();

  await eventually(
    "events arrive again",
    async () => {
      const later = await node.submit(bashTask("true"));
      await node.reaches(later.id, "SUCCESS");
      return events.out().includes(later.id);
    },
    30_000,
  );
  writeFileSync(gate, "");
  expect(await wait.ended).toMatchObject({ code: 0 });
  expect(await logs.ended).toMatchObject({ code: 0, out: "before\nafter\n" });
  // Checked last, because nginx logs a request only after it has sent the response.
  expect(accessLog().match(/"POST [^"]*" 502/g)).toHaveLength(1);
}, 120_000);

test("nginx's own refusals are named", async () => {
  const blanket = (path: string, ...args: string[]) => createCli(origin + path).blanket(...args);
  const [large, moved, login] = await Promise.all([
    blanket("/default", "submit", "echo_task", "-f", join(directory, "big.bin"), "--token", token),
    blanket("/moved", "ps"),
    blanket("/login", "ps"),
  ]);
  expect(large.err).toMatch(/413 .*client_max_body_size/s);
  expect(moved.err).toMatch(/301 .*\/blanket\/(?:task|node)/s);
  expect(login.err).toMatch(/401 .*USER:PASSWORD@/s);
});

test("a password in the URL logs in to nginx and is never printed", async () => {
  const withPassword = (password: string) =>
    createCli(`${origin.replace("//", `//ada:${password}@`)}/login`);
  expect(await withPassword("s3cret%2Fx").blanket("ps")).toMatchObject({ code: 0, err: "" });
  const results = await Promise.all([
    withPassword("s3cret%2Fx").blanket("doctor", "--json"),
    withPassword("s3cret").blanket("ps", "--json"),
    withPassword("s3cret/x").blanket("ps", "--json"),
  ]);
  expect(results.slice(1).map(({ code }) => code)).not.toContain(0);
  expect(JSON.stringify(results)).not.toContain("s3cret");
});

async function endedTask(): Promise<string> {
  return (await node.reaches((await node.submit(bashTask("true"))).id, "SUCCESS")).id;
}

// hashicorp/nomad#6545.
test("`exec` works as documented, and names a proxy that removes the upgrade", async () => {
  const exec = ["exec", await endedTask(), "--", "echo hello"];
  expect(await start(...exec).ended).toMatchObject({ code: 0, out: "hello\n" });
  const { err } = await createCli(`${origin}/default`).blanket(
    "exec",
    "--token",
    token,
    ...exec.slice(1),
  );
  expect(err).toMatch(/a proxy .*proxy_set_header Upgrade/s);
});

// tinyproxy/tinyproxy#211. The CLI uses no proxy for loopback, so this calls the client.
test("a stream asks tinyproxy for a tunnel, and its refusals are named", async () => {
  needs("tinyproxy");
  const [id, port] = await Promise.all([endedTask(), freePort()]);
  const rules = ["BasicAuth ada s3cret", `ConnectPort ${node.port}`];
  await startTinyproxy(["Listen 127.0.0.1", `Port ${port}`, ...rules]);
  const exec = (url: string, login: string) =>
    createClient({ url, token, proxy: `http://${login}127.0.0.1:${port}` })
      .openStream("exec", id, { command: "echo hello" })
      .then(readAll);
  expect(await exec(node.url, "ada:s3%63ret@")).toEqual({ code: 0, out: "hello\n" });
  for (const login of ["", "ada:wrong@"])
    await expect(exec(node.url, login)).rejects.toThrow(/your proxy wants a login/);
  await expect(exec(origin, "ada:s3cret@")).rejects.toMatchObject({
    code: "CALLER_FOREIGN",
    message: expect.stringMatching(/^the proxy http:\/\/127.*ConnectPort/),
  });
});
