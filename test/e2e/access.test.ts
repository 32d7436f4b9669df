/**
 * Goal: another machine gets from a node what its token is for, and nothing without; a task speaks
 * of itself with its own token; all of it works over HTTPS, too.
 * Method: real nodes that listen everywhere, asked by the command line at an address of this
 * machine that is not loopback.
 *
 * @module-tag smoke
 */
import { networkInterfaces } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";

import { makeCertificate } from "../support/certificate.ts";
import { createCli, type Cli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { needs, skipUnless } from "../support/needs.ts";
import { freePort, removeAll, startTestNode, type TestNode } from "../support/node.ts";
import { expectFailed } from "../support/refusal.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const outside = Object.values(networkInterfaces())
  .flatMap((addresses) => addresses ?? [])
  .find(({ internal, family }) => !internal && family === "IPv4")?.address;

let node: TestNode;
let here: Cli;
beforeAll(async () => {
  node = await startTestNode({ host: "0.0.0.0" });
  here = createCli(node.url);
});
afterAll(() => node.dispose());

async function tokenFor(scope: string, ...more: readonly string[]): Promise<string> {
  const made = await here.blanket("token", "create", "--scope", scope, ...more);
  expect(made).toMatchObject({ code: 0, err: expect.stringContaining("not be shown again") });
  return made.out.trim();
}

it("`token rm` names the work of the token, and --stop stops it", async () => {
  const leaked = await tokenFor("submit", "--name", "leaked");
  const id = (await here.blanket("submit", "echo_task", "--tags", "nowhere", "-q")).out.trim();
  await here.blanket("edit", id, "--token", leaked, "--priority", "1");
  await here.blanket("schedule", "add", "--token", leaked, "mine", "@every 1h", "--", "true");
  const { out, err } = await here.blanket("token", "rm", "leaked");
  expect(out).toBe("leaked was revoked\n");
  expect(err).toContain("1 schedule: mine.");
  expect(err).toContain(`1 unfinished task: ${id.slice(0, 8)}.`);
  expect((await node.task(id)).state).toBe("WAITING");
  await here.blanket(...(/token rm \w+ --stop/.exec(err)?.[0].split(" ") ?? []));
  expect((await node.task(id)).state).toBe("STOPPED");
  expect(JSON.parse(await here.output("schedule", "show", "mine", "--json")).paused).toBe(true);
  expectFailed(await here.blanket("token", "ls", "--stop"), 2, "--stop");
});

describe("from another machine", () => {
  skipUnless(outside !== undefined, "needs a network interface besides loopback");
  const url = () => `http://${outside}:${node.port}`;
  const there = (token: string, ...args: readonly string[]) =>
    here.blanket(...args, "-u", url(), "--token", token);

  it("nothing is answered without a token, and the advice works", async () => {
    const refused = await here.blanket("ps", "-u", url());
    expectFailed(refused, 5, "`blanket token create`, and pass it with --token or BLANKET_TOKEN");
    expect((await there(await tokenFor("read"), "ps", "-q")).code).toBe(0);
  });

  it("each does what the token is for, under its name, until it is removed", async () => {
    const reader = await tokenFor("read", "--name", "ann");
    expectFailed(await there(reader, "submit", "echo_task"), 5, "ann has scope read");
    const submitter = await tokenFor("submit", "--name", "ci", "--expires", "30d");
    const submitted = await there(submitter, "submit", "echo_task", "-q");
    const { submittedBy } = await node.task(submitted.out.trim());
    expect(submittedBy).toBe("ci");
    expectFailed(await there(submitter, "token"), 5, "--scope admin");
    expect(await here.output("token", "ls")).toMatch(/ci +submit +\S+ ago by local +in 29d/);
    expect(await here.output("token", "rm", "ci")).toBe("ci was revoked\n");
    expectFailed(await there(submitter, "ps"), 5, "invalid, expired or revoked");
    expect((await there(await tokenFor("admin"), "token")).out).toMatch(/^blanket1_\S+\n$/);
    expect(node.output()).toMatch(/"kind":"audit","who":"ci","what":"POST \/task\/"/);
    expect(node.output()).not.toContain(submitter);
  });
});

describe("a task", () => {
  it("tells its progress with its own token, and can do nothing else with it", async () => {
    needs("curl");
    const other = await here.submitted("echo_task");
    const ask = (method: string, path: string) =>
      `curl -s -o /dev/null -w '%{http_code}\n' -X ${method} -H "Authorization: Bearer $BLANKET_TASK_TOKEN" "$BLANKET_URL${path}"`;
    const command = [
      ask("PUT", "/task/$BLANKET_TASK_ID/progress?progress=40"),
      ask("GET", "/task/$BLANKET_TASK_ID"),
      ask("GET", `/task/${other}`),
      ask("DELETE", "/task/$BLANKET_TASK_ID"),
      ask("POST", "/task/"),
      "echo $BLANKET_TASK_TOKEN | tee token",
    ].join("\n");
    const { id } = await node.submit({
      type: "bash_task",
      environment: { DEFAULT_COMMAND: command },
    });
    await node.reaches(id, "SUCCESS");
    const log = await here.output("logs", id);
    const [printed, ...statuses] = log.trim().split("\n").toReversed();
    expect(printed).toBe(`blanket_task_${id}_1_${"*".repeat(64)}`);
    const token = (await here.output("get", id, "--file", "token", "-o", "-")).trim();
    expect(statuses.toReversed()).toEqual(["200", "200", "403", "403", "403"]);
    const late = await here.blanket("show", id, "--token", token);
    expectFailed(late, 5, "invalid, expired or revoked");
  });
});

describe("a node with a certificate", () => {
  it("is asked over HTTPS by whoever believes it", async () => {
    const directory = await tempDirectory();
    const { certificate, key } = makeCertificate(directory);
    const [port, data] = [await freePort(), join(directory, "data")];
    const flags = ["--http", String(port), "--data", data, "--tls-cert", certificate];
    const { child, out } = here.start([
      "node",
      ...flags,
      "--tls-key",
      key,
      "--listen",
      "127.0.0.1:0",
    ]);
    onTestFinished(async () => {
      child.kill("SIGKILL");
      await removeAll(data);
    });
    const url = `https://127.0.0.1:${port}`;
    await eventually("it serves", () => out().includes(`REST   ${url}`));
    expect(await here.output("ls", "nodes", "-q", "-u", url, "--ca", certificate)).not.toBe("");
    expect((await here.blanket("ps", "-u", url, "--ca", certificate)).code).toBe(0);
    expectFailed(await here.blanket("ps", "-u", url), 3, "--ca FILE or BLANKET_CA");
    const nowhere = await here.blanket("ps", "-u", url, "--ca", "/nowhere");
    expectFailed(nowhere, 2, "pass a readable PEM file with --ca or BLANKET_CA");
  });
});
