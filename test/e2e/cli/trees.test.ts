import { spawn } from "node:child_process";
/**
 * Goal: a user sends a directory to another node and gets the results back.
 * Method: the real CLI against two real nodes, through a proxy that records what is uploaded.
 * @module-tag smoke
 */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { dirname, join } from "node:path";

import { afterAll, beforeAll, expect, it } from "vitest";

import { launcher } from "../../support/cli.ts";
import { joinTestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { startTestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { startOnTerminal } from "../../support/terminal.ts";

const mib = 1024 * 1024;
let rabbit;
let otter;
let url;
let target;
let sentBytes = 0;

const proxy = createServer((incoming, outgoing) => {
  const { method, headers } = incoming;
  if (method === "PUT") sentBytes += Number(headers["content-length"] ?? 0);
  const forwarded = request(target.url + incoming.url, { method, headers }, (answer) => {
    answer.pipe(outgoing.writeHead(answer.statusCode, answer.headers));
  });
  incoming.pipe(forwarded.on("error", () => outgoing.destroy()));
});

beforeAll(async () => {
  const environment = { BLANKET_NAME: "rabbit", BLANKET_UPLOAD_BYTES_MAX: String(mib) };
  rabbit = await startTestNode({ environment });
  otter = await joinTestCluster(rabbit, { name: "otter" });
  target = rabbit;
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  url = `http://127.0.0.1:${proxy.address().port}`;
  await eventually("rabbit knows otter's workers", async () =>
    (await (await rabbit.request("GET", "/worker/")).text()).includes("otter"),
  );
}, 120_000);

afterAll(async () => {
  proxy.close();
  await Promise.all([rabbit?.dispose(), otter?.dispose()]);
});

/** A directory with these files. Names that end in .sh are executable. */
async function project(files) {
  const cwd = await tempDirectory();
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), content, { mode: path.endsWith(".sh") ? 0o755 : 0o644 });
  }
  async function blanket(...args) {
    sentBytes = 0;
    const child = spawn(launcher, args, { cwd, env: { ...process.env, BLANKET_URL: url } });
    let [out, err] = ["", ""];
    child.stdout.on("data", (chunk) => (out += chunk));
    child.stderr.on("data", (chunk) => (err += chunk));
    const [code] = await once(child, "close");
    return { code, out, err, sentBytes };
  }
  return { cwd, blanket, read: (path) => readFileSync(join(cwd, path), "utf8") };
}

it("runs a script with its data on the other node and brings the results back, twice", async () => {
  const { cwd, blanket, read } = await project({
    "analyse.sh": "#!/bin/sh\ntest -d empty -a -L latest || exit 9\nls\nwc -l < latest > result\n",
    "data/frogs.csv": "a\nb\n",
    "secret.env": "hidden",
    ".blanketignore": "*.env\n",
  });
  mkdirSync(join(cwd, "empty"));
  symlinkSync("data/frogs.csv", join(cwd, "latest"));
  const line = "run -t node:otter -f . --follow --get out -- ./analyse.sh".split(" ");

  const first = await blanket(...line);
  expect(first.code, first.err).toBe(0);
  expect(first.out).toContain("data\n");
  expect(first.out).not.toContain("secret.env");
  expect(read("out/result")).toBe("2\n");
  const [task] = await (await rabbit.request("GET", "/task/")).json();
  expect(task).toMatchObject({ node: "otter", requires: ["file-times", "trees"] });

  const again = await blanket(...line);
  expect(again).toMatchObject({ code: 0, out: first.out });
  // Creating `out` changed the directory's time. Any content would take a tar block.
  expect(again.sentBytes).toBeLessThan(512);
  writeFileSync(join(cwd, "out/result"), "edited by hand");
  writeFileSync(join(cwd, "out/notes"), "mine");
  const second = await blanket(...line);
  expect(second.code, second.err).toBe(0);
  expect(readdirSync(join(cwd, "out/out")).toSorted()).toEqual(["notes", "result"]);
  expect(second.err).toContain("out/result.~1~");
  expect(["out/result", "out/result.~1~", "out/notes"].map(read)).toEqual([
    "2\n",
    "edited by hand",
    "mine",
  ]);
  expect(readdirSync(join(cwd, "out/data"))).toEqual(["frogs.csv"]);

  expect(await blanket("get", task.id, "--file", "result", "-o", "-")).toMatchObject({
    code: 0,
    out: "2\n",
  });
  expect((await blanket("get", task.id, "--file", "./result")).code).toBe(0);
  expect(read("result")).toBe("2\n");
  const existing = await blanket("get", task.id, "--file", "result");
  expect(existing).toMatchObject({ code: 2, err: expect.stringContaining("exists") });
  const directory = await blanket("get", task.id, "--file", "data", "-o", "-");
  expect(directory).toMatchObject({ code: 2, out: "" });
  expect(await blanket("get", task.id, "--file", "nothing")).toMatchObject({
    code: 4,
    err: expect.stringMatching(/no file nothing; .*`blanket get \w{8} - \| tar tz`/),
  });
});

it("resends only the changed part of a large tree, and nothing through another node", async () => {
  const files = Array.from({ length: 100 }, (_, n) => [`big/${n}`, randomBytes(40_000)]);
  const { cwd, blanket } = await project({ ...Object.fromEntries(files), "big/7": "seven" });
  const submit = ["run", "-q", "-t", "nobody", "-f", "big/", "--", "true"];
  const first = await blanket(...submit);
  expect(first.sentBytes, first.err).toBeGreaterThan(3.5 * mib);
  writeFileSync(join(cwd, "big/7"), "SEVEN");
  const second = await blanket(...submit);
  expect(second.sentBytes).toBeGreaterThan(0);
  expect(second.sentBytes).toBeLessThanOrEqual(mib);

  const id = second.out.trim();
  await otter.reaches(id, "WAITING");
  expect(await (await otter.request("GET", `/task/${id}/files/big/7`)).text()).toBe("SEVEN");
  expect((await otter.request("GET", `/task/${id}/files/big`)).status).toBe(404);
  expect((await blanket("show", id)).out.match(/big\/ \(directory/g)).toHaveLength(1);
  const edited = await blanket("edit", id, "--rm-file", "big/", "--json");
  expect(JSON.parse(edited.out)).toMatchObject({ files: [], requires: [] });

  // Only rabbit has this file, but otter knows the task that uses it.
  writeFileSync(join(cwd, "single"), randomBytes(1_000));
  const single = ["run", "-q", "-t", "nobody", "-f", "single", "--", "true"];
  await otter.reaches((await blanket(...single)).out.trim(), "WAITING");
  target = otter;
  const again = await blanket(...single).finally(() => (target = rabbit));
  expect(again).toMatchObject({ code: 0, sentBytes: 0 });
  expect((await otter.task(again.out.trim())).requires).toEqual(["file-times"]);

  writeFileSync(join(cwd, "big/huge"), randomBytes(mib + 1));
  const refused = await blanket(...submit);
  expect(refused).toMatchObject({ code: 2, sentBytes: 0 });
  expect(refused.err).toContain("big/huge");
});

it("sends single files under any name, and fetches the results of a failed task", async () => {
  const { blanket, read } = await project({
    data: "1",
    'say "hi"': "2",
    "fail.sh": "#!/bin/sh\ncat data say* > both\nexit 7\n",
  });
  const flags = ["-f", "data", "-f", 'say "hi"', "-f", "fail.sh", "--get", "a/b", "--exit-code"];
  expect((await blanket("run", ...flags, "--", "./fail.sh")).code).toBe(7);
  expect(read("a/b/both")).toBe("12");
  expect((await blanket("run", "--get", "data/out", "--", "true")).code).toBe(2);
});

it("accepts a multipart file named data", async () => {
  const body = new FormData();
  body.set("data", JSON.stringify({ type: "bash_task", tags: "nobody" }));
  body.set("./data", new Blob(["frogs"]));
  const task = await (await fetch(`${rabbit.url}/task/`, { method: "POST", body })).json();
  expect(task.files).toMatchObject([{ path: "data", sizeBytes: 5 }]);
});

it("says how to send a script that the task did not find", async () => {
  const { blanket } = await project({ "analyse.sh": "" });
  const ended = await blanket("run", "--wait", "--", "./analyse.sh");
  expect(ended).toMatchObject({ code: 1, err: expect.stringMatching(/were not sent.*-f \./) });
});

it("shows a progress bar on a terminal", async () => {
  const { cwd } = await project({ file: "content" });
  const command = [launcher, "run", "-t", "nobody", "-f", cwd, "--", "true"];
  const terminal = startOnTerminal(command, { BLANKET_URL: url });
  expect(await terminal.ended).toBe(0);
  expect(terminal.out()).toMatch(/\[[#-]{20}\].*reading/);
});
