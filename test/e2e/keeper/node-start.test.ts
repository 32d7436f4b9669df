/**
 * Goal: a node runs tasks wherever and however it is started, or else says why it cannot.
 * Method: real nodes, started from a copy of the build, under nohup, on a terminal that closes, and
 * from shells with different limits.
 *
 * @module-tag smoke
 */
import { spawnSync } from "node:child_process";
import { cpSync, readFileSync, renameSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { expect, it, onTestFinished } from "vitest";

import { createCli, launcher } from "../../support/cli.ts";
import { joinTestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { isAlive } from "../../support/keeper.ts";
import { needs } from "../../support/needs.ts";
import { keeperPid, killKeeper, startTestNode, type TestNode } from "../../support/node.ts";
import { bashTask } from "../../support/tasks.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const root = fileURLToPath(new URL("../../..", import.meta.url));

async function disposed(starting: Promise<TestNode>): Promise<TestNode> {
  const node = await starting;
  onTestFinished(() => node.dispose());
  return node;
}

async function outputOf(node: TestNode, script: string): Promise<string> {
  const { id } = await node.submit(bashTask(script));
  await node.reaches(id, "SUCCESS");
  return (await node.request("GET", `/task/${id}/log/raw`)).text();
}

async function sleeper(node: TestNode) {
  return node.reaches((await node.submit(bashTask("exec sleep 600"))).id, "RUNNING");
}

it("runs from an unusual path, and reports on every node while its keeper cannot start", async () => {
  const copy = join(await tempDirectory(), "my prögrams 100%");
  for (const name of ["bin", "dist", "task-types", "package.json"]) {
    cpSync(join(root, name), join(copy, name), { recursive: true });
  }
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
  const program = [join(copy, "bin/blanket")];
  const node = await disposed(startTestNode({ program, args: ["--name", "rabbit"] }));
  const other = await disposed(joinTestCluster(node, { name: "otter", args: ["--slots", "0"] }));
  expect(await outputOf(node, "echo hello")).toBe("hello\n");

  const entry = join(copy, "dist/keeper/main.js");
  renameSync(entry, `${entry}.away`);
  await killKeeper(node.dataDirectory);
  const ready = await eventually("it is not ready", async () => {
    const answer = await node.request("GET", "/health/ready");
    return answer.status === 503 && answer.text();
  });
  expect(ready).toMatch(/KEEPER_UNAVAILABLE/);
  const { id } = await node.submit(bashTask("exit 0"));
  for (const { url } of [node, other]) {
    const cli = createCli(url);
    await eventually("the node knows the cause", async () => {
      const why = await (await fetch(`${url}/task/${id}/why`)).text();
      return /cannot start tasks.*Cannot find module/.test(why);
    });
    expect(await cli.output("why", id)).toMatch(/rabbit.*Cannot find module/);
    const doctor = await cli.blanket("doctor");
    expect(doctor.out).toMatch(/bad +keeper .*Cannot find module/);
  }
  expect(await node.task(id)).toMatchObject({
    state: "WAITING",
    reason: expect.stringMatching(/keeper on rabbit cannot start/),
  });

  renameSync(`${entry}.away`, entry);
  expect(await node.reaches(id, "SUCCESS")).toMatchObject({ attempt: 1 });
  expect((await node.request("GET", "/health/ready")).status).toBe(200);
});

const after = (settings: string) => ["sh", "-c", `${settings}; exec "$0" "$@"`, launcher];

it("gives new tasks the limits and the umask of the restarted node", async () => {
  const args = ["--slots", "2"];
  const first = await disposed(startTestNode({ args, program: after("ulimit -n 500; umask 022") }));
  const running = await sleeper(first);
  await first.kill("SIGTERM");
  const second = await disposed(first.restart(args, after("ulimit -n 900; umask 022")));
  expect(await outputOf(second, "ulimit -n; umask")).toBe("900\n0022\n");
  await second.kill("SIGKILL");
  const third = await disposed(first.restart(args, after("ulimit -n 900; umask 027")));
  expect(await outputOf(third, "ulimit -n; umask")).toBe("900\n0027\n");
  expect(await third.task(running.id)).toMatchObject({ state: "RUNNING", pid: running.pid });
  await third.request("PUT", `/task/${running.id}/cancel`);
  expect(await third.task(running.id)).toMatchObject({ state: "STOPPED", attempt: 1 });
});

it("survives SIGHUP under nohup, and passes on LD_LIBRARY_PATH", async () => {
  const environment = { LD_LIBRARY_PATH: "/opt/my libs", SECRET: "1" };
  const node = await disposed(startTestNode({ program: ["nohup", launcher], environment }));
  node.process.kill("SIGHUP");
  expect(await outputOf(node, 'echo "$LD_LIBRARY_PATH"')).toBe("/opt/my libs\n");
  expect((await node.request("GET", "/health/ready")).status).toBe(200);
  expect(node.output()).not.toMatch(/Stopping/);
  const variables = readFileSync(`/proc/${keeperPid(node.dataDirectory)}/environ`, "utf8");
  expect(variables).toBe("LD_LIBRARY_PATH=/opt/my libs\0");
});

/** Runs its arguments on a terminal, closes that on SIGUSR1, and exits with the child's code. */
const onTerminal = `
import os, pty, signal, sys
pid, terminal = pty.fork()
if pid == 0: os.execv(sys.argv[1], sys.argv[1:])
def close(*_): raise OSError()
signal.signal(signal.SIGUSR1, close)
try:
    while os.read(terminal, 4096): pass
except OSError: os.close(terminal)
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
`;

it.each([
  ["SIGHUP", "SIGHUP", [launcher]],
  ["a closing terminal", "SIGUSR1", ["python3", "-c", onTerminal, launcher]],
] as const)("stops in order on %s", async (_what, signal, program) => {
  if (program[0] === "python3") needs("python3");
  const node = await disposed(startTestNode({ program, args: ["--stop-tasks"] }));
  const { pid } = await sleeper(node);
  await node.kill(signal);
  expect(node.process.exitCode).toBe(0);
  expect(isAlive(pid)).toBe(false);
});

it("refuses to start on macOS, in one sentence", async () => {
  const pretend = 'data:text/javascript,Object.defineProperty(process,"platform",{value:"darwin"})';
  const data = join(await tempDirectory(), "data");
  const words = ["--import", pretend, join(root, "dist/cli/entry.cjs"), "node", "--data", data];
  const { status, stderr } = spawnSync(process.execPath, [...words, "--http", "0"], {
    encoding: "utf8",
    timeout: 30_000,
  });
  expect(stderr).toMatch(/^blanket: a node runs only on Linux, and this is macOS;[^\n]*\n$/);
  expect(status).toBe(2);
});
