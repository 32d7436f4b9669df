/**
 * Goal: `local_access` admits exactly the documented Unix users, and tasks of a `task_user` reach
 * neither the node's files nor more of its API than their own work.
 * Method: a real root node, and curl run as real users. The test creates one user and deletes it.
 *
 * @module-tag smoke
 */
import { execFile, execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { createCli, launcher } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { needs, needsRoot } from "../../support/needs.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";

needs("curl");

const taskUser = `blanket-test-${process.pid}`;
let base: string;
let node: TestNode;

const inData = (path: string) => join(node.dataDirectory, path);
const modeOf = (path: string) => fs.statSync(path).mode & 0o777;

function configure(text: string) {
  fs.writeFileSync(join(base, "config.toml"), text);
  return ["--config", join(base, "config.toml")];
}

async function restart(config: string) {
  await node.kill("SIGTERM");
  node = await node.restart(configure(config));
}

/** The HTTP status that this user gets. */
async function statusFor(user: string, path: string, ...more: string[]) {
  const curl = ["curl", "-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", ...more];
  const args = ["-u", user, "--", ...curl, node.url + path];
  return Number((await promisify(execFile)("runuser", args, { cwd: "/" })).stdout);
}

const bearer = (token: string) => ["-H", `Authorization: Bearer ${token}`];
const newToken = ["--json", '{"scope":"read"}'];

function audited(what: string, fields: object) {
  return eventually(`${what} is audited`, () => {
    const lines = node.output().split("\n");
    const entries = lines.filter((line) => line.includes('"audit"')).map((l) => JSON.parse(l));
    expect(entries).toContainEqual(expect.objectContaining({ what, ...fields }));
    return true;
  });
}

/** Runs a script as a task, and returns its id and stdout. */
async function run(script: string, ...flags: string[]) {
  const cli = createCli(node.url);
  const id = (await cli.blanket("run", "-q", ...flags, "--", "sh", "-c", script)).out.trim();
  const { state } = await node.reaches(id, "SUCCESS", "ERROR");
  const [out, err] = ["stdout", "stderr"].map((name) =>
    fs.readFileSync(inData(`results/${id}/blanket.${name}.log`), "utf8"),
  );
  return { id, state, out, err };
}

describe("a node that runs as root", () => {
  needsRoot();
  needs("useradd", "userdel", "runuser");
  beforeAll(async () => {
    execFileSync("useradd", ["--system", "-U", "-G", "daemon", "-d", "/nonexistent", taskUser]);
    base = fs.mkdtempSync(join(tmpdir(), "blanket-local-"));
    fs.chmodSync(base, 0o755);
    node = await startTestNode({
      dataDirectory: join(base, "data"),
      cwd: base,
      args: configure('local_access = "all"'),
    });
  });

  afterAll(async () => {
    await node?.dispose();
    fs.rmSync(base, { recursive: true, force: true });
    execFileSync("userdel", ["-f", taskUser], { stdio: "ignore" });
  });

  it("with all, admits everyone, which doctor and the audit log show", async () => {
    expect(await statusFor("nobody", "/token/", ...newToken)).toBe(201);
    await audited("POST /token/", { who: "local", user: "nobody", uid: 65_534 });
    expect((await createCli(node.url).blanket("doctor")).out).toMatch(/note +access .*every user/);
    fs.writeFileSync(join(base, "early"), "early");
    expect(await run("id -u", "-f", join(base, "early"))).toMatchObject({ out: "0\n" });
  });

  it.each([
    ['task_user = "root"', /task_user .* unprivileged/],
    ['local_access = "owners"', /local_access .* all, owner or token/],
    ['task_user = "nobody"', /task_user .* cannot enter .*private/],
  ])("refuses to start with %s", (config, message) => {
    fs.mkdirSync(join(base, "private"), { recursive: true, mode: 0o700 });
    const places = ["--data", join(base, "private/data"), "--http", "127.0.0.1:0"];
    const args = ["node", ...places, ...configure(config)];
    const { status, stderr } = spawnSync(launcher, args, { encoding: "utf8", timeout: 30_000 });
    expect({ status, stderr }).toEqual({ status: 2, stderr: expect.stringMatching(message) });
  });

  describe("with owner and a task user", () => {
    beforeAll(() => restart(`local_group = "daemon"\ntask_user = "${taskUser}"`));

    it("admits root and the group, and others only with a token or to health checks", async () => {
      const users = ["root", "daemon", "nobody", taskUser];
      const statuses = await Promise.all(users.map((user) => statusFor(user, "/task/")));
      expect(statuses).toEqual([200, 200, 401, 401]);
      expect(await statusFor("root", "/task/", "-H", "X-Forwarded-For: 127.0.0.1")).toBe(401);
      expect(await statusFor("nobody", "/health/ready")).toBe(200);
      const made = await node.request("POST", "/token/", { scope: "read", name: "guest" });
      const { token } = await made.json();
      expect(await statusFor("nobody", "/task/", ...bearer(token))).toBe(200);
      expect(await statusFor("nobody", "/token/", ...bearer(token), ...newToken)).toBe(403);
      await audited("POST /token/", { who: "guest", user: "nobody", status: 403 });
      expect((await createCli(node.url).blanket("doctor")).out).not.toContain("local_access");
    });

    it("names that user and the node if the user cannot enter the task's cwd", async () => {
      const closed = join(base, "closed");
      fs.mkdirSync(closed, { mode: 0o700 });
      const args = ["run", "--follow", "--cwd", closed, "--", "true"];
      const { err } = await createCli(node.url).blanket(...args);
      expect(err).toMatch(new RegExp(`node \\S+ .* user ${taskUser}, who cannot enter ${closed}`));
    });

    it("runs a task as that user, with its uploads, variables and streams", async () => {
      fs.mkdirSync(join(base, "tree/deep"), { recursive: true });
      fs.writeFileSync(join(base, "tree/deep/file"), "up\n");
      const odd = "a  'b' \\n ${V0} #\nc";
      const script = `set -e; id; echo $HOME $USER $LOGNAME; umask; echo more >> tree/deep/file
        touch tree/deep/new; cat "$PWD/tree/deep/file"; echo "$BLANKET_ATTEMPT" > /dev/stdout
        printf %s "$ODD" > /dev/stderr; grep CapEff /proc/self/status; env | grep -c '^V0=' || :`;
      const id = execFileSync("id", [taskUser], { encoding: "utf8" });
      const umask = execFileSync("sh", ["-c", "umask"], { encoding: "utf8" });
      expect(await run(script, "-f", join(base, "tree"), "-e", `ODD=${odd}`)).toMatchObject({
        state: "SUCCESS",
        out: `${id}/nonexistent ${taskUser} ${taskUser}\n${umask}up\nmore\n1\nCapEff:\t0000000000000000\n0\n`,
        err: odd,
      });
    });

    it("runs the items of a pack as that user", async ({ skip }) => {
      const { state } = await run(`test -r "${launcher}"`);
      skip(state !== "SUCCESS", "other users cannot read this checkout");
      const flags = ["--array", "1-2", "--pack", "2", "-f", `${join(base, "tree")}:tree`];
      const line = "id -un >> tree/deep/file; cat tree/deep/file";
      const ended = await createCli(node.url).blanket("run", ...flags, "--follow", "--", line);
      expect(ended).toMatchObject({ code: 0, out: `up\n${taskUser}\n`.repeat(2) });
    });

    it("applies the loader's variables only after it has changed the user", async () => {
      const { out } = await run("true", "-e", "LD_SHOW_AUXV=1");
      expect(out).toMatch(/AT_EUID: +[1-9]/);
      expect(out).not.toMatch(/AT_EUID: +0/);
    });

    it("limits a task to its own token", async () => {
      const curl = `curl -s -o /dev/null -w '%{http_code} '`;
      const own = `${curl} -H "Authorization: Bearer $BLANKET_TASK_TOKEN"`;
      const create = `--json '{"scope":"admin"}' $BLANKET_URL/token/`;
      const script = `${curl} ${create}; ${own} ${create}; ${own} $BLANKET_URL/task/$BLANKET_TASK_ID`;
      expect(await run(script)).toMatchObject({ out: "401 403 200 " });
    });

    it("lets a task submit its own work, and no more", async () => {
      const { id: foreign } = await node.submit({ type: "echo_task", tags: ["nowhere"] });
      const created = await node.request("POST", "/token/", { scope: "admin", name: "ada" });
      const curl = `curl -s -o /dev/null -w '%{http_code} ' -H "Authorization: Bearer $BLANKET_SUBMITTER_TOKEN"`;
      const script = `${curl} --json '{"type":"echo_task"}' $BLANKET_URL/task/
        ${curl} -X PUT $BLANKET_URL/task/${foreign}/cancel; ${curl} $BLANKET_URL/token/`;
      const { token } = await created.json();
      expect(await run(script, "--token", token)).toMatchObject({ out: "201 403 403 " });
    });

    it("keeps every file of the node from a task, old or new", async () => {
      const paths = fs.readdirSync(node.dataDirectory, { recursive: true, encoding: "utf8" });
      const own = paths.filter((path) => !path.startsWith("results/")).map(inData);
      expect(own).toEqual(
        expect.arrayContaining(
          ["node.key", "cluster.json", "store/CURRENT", "keeper/socket", "keeper/log", "blobs"].map(
            inData,
          ),
        ),
      );
      const script = `for p in ${node.dataDirectory} ${own.join(" ")}; do
        if [ -r $p ] || [ -w $p ]; then echo $p; fi; done`;
      expect(await run(script)).toMatchObject({ state: "SUCCESS", out: "" });
    });

    it("does not serve, change or delete the targets of a task's links", async () => {
      const [outside, file] = [join(base, "outside"), join(base, "outside/file")];
      fs.mkdirSync(outside);
      fs.writeFileSync(file, "private", { mode: 0o600 });
      const names = "soft blanket.order blanket.progress blanket.stdout.log";
      // With output on both streams, the keeper would replace the link with the real blanket.order.
      const { id, out } = await run(`exec 2>/dev/null
        for n in ${names}; do ln -s ${file} $n; done; ln -s ${outside} dir
        ln ${file} hard || echo refused; mv "$PWD" "$PWD.x" || echo refused; echo own > own`);
      expect(out).toBe("refused\nrefused\n");
      const get = (path: string) => node.request("GET", `/results/${id}/${path}`);
      expect(await (await get("own")).text()).toBe("own\n");
      for (const path of ["soft", "dir/", "dir/file", "blanket.order", "blanket.stdout.log.1"]) {
        expect((await get(path)).status).toBe(404);
      }
      await node.request("DELETE", `/task/${id}`);
      await eventually("it is deleted", () => !fs.existsSync(inData(`results/${id}`)));
      expect(fs.readFileSync(file, "utf8")).toBe("private");
    });

    it("stops a task, and does not take a program's name for a variable", async () => {
      const cli = createCli(node.url);
      const id = await cli.sleeping();
      await cli.blanket("cancel", id);
      await node.reaches(id, "STOPPED");
      fs.writeFileSync(join(base, "a=b"), "#!/bin/sh\necho ran\n", { mode: 0o755 });
      expect((await cli.blanket("run", "--follow", "--", join(base, "a=b"))).out).toBe("ran\n");
    });
  });

  it("with token, admits nobody without one, and keeps a first token in a private file", async () => {
    await restart('local_access = "token"');
    const first = fs.readFileSync(inData("local.token"), "utf8").trim();
    expect([node.dataDirectory, inData("local.token")].map(modeOf)).toEqual([0o700, 0o600]);
    const cli = createCli(node.url);
    expect(await cli.blanket("ps")).toMatchObject({
      code: 5,
      err: expect.stringContaining(inData("local.token")),
    });
    expect(await cli.blanket("token", "create", "--scope", "read", "--token", first)).toMatchObject(
      { code: 0 },
    );
    expect(await statusFor("root", "/task/", ...bearer(first), "-H", "Via: proxy")).toBe(401);
    expect(await statusFor("root", "/task/", ...bearer(`${first}0`))).toBe(401);
    await restart('local_access = "token"');
    expect(await statusFor("nobody", "/task/", ...bearer(first))).toBe(200);
    await restart('local_access = "all"');
    expect(await statusFor("nobody", "/task/", ...bearer(first))).toBe(401);
    expect(fs.existsSync(inData("local.token"))).toBe(false);
  });
});

it("refuses a task user on a node that is not root", () => {
  const module = new URL("../../../dist/node/local/local-users.js", import.meta.url);
  const script = `const { findLocalUsers } = await import("${module.href}");
    if (process.getuid() === 0) process.setuid("nobody");
    await findLocalUsers({ taskUser: "daemon", accounts: [] })
      .catch((e) => console.log(e.code, e.message));`;
  const out = execFileSync(process.execPath, ["--input-type=module", "-e", script]);
  expect(String(out)).toMatch(/^CONFIG_INVALID task_user .* runs as root/);
});
