/**
 * Goal: alerts with a stale token do not lock the machine out of ntfy, and none of them is lost.
 * Method: ntfy's own server on loopback, which blocks an address after 30 failed logins.
 */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import { expect, onTestFinished, test } from "vitest";

import { createCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { freePort, startTestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { testTool } from "../support/test-tools.ts";

needs("micromamba");

/** Seven messages that each retry on their own reach ntfy's limit within 20 s. */
const watchMs = 40_000;

async function startNtfy(directory: string) {
  const program = join(await testTool("ntfy"), "env/bin/ntfy");
  const address = `127.0.0.1:${await freePort()}`;
  const config = join(directory, "ntfy.yml");
  const users = `auth-file: ${join(directory, "auth.db")}\nauth-default-access: deny-all\n`;
  writeFileSync(config, `listen-http: ${address}\n${users}`);
  const server = spawn(program, ["serve", "-c", config], { stdio: "ignore" });
  const ended = once(server, "exit");
  onTestFinished(async () => {
    server.kill("SIGKILL");
    await ended;
  });
  const url = `http://${address}`;
  await eventually("ntfy answers", async () => (await fetch(`${url}/v1/health`)).ok);
  const env = { ...process.env, NTFY_PASSWORD: "right" };
  const run = (command: string, ...args: string[]) =>
    promisify(execFile)(program, [command, "-c", config, ...args], { env });
  await run("user", "add", "--role=admin", "ada");
  const { stdout, stderr } = await run("token", "add", "ada");
  return { url, token: /tk_\w+/.exec(stdout + stderr)[0] };
}

test("seven alerts with a stale token lock nobody out, and arrive once it is corrected", async () => {
  const directory = await tempDirectory();
  const { url, token } = await startNtfy(directory);
  const config = join(directory, "blanket.toml");
  const configure = (bearer: string) =>
    writeFileSync(
      config,
      `[channels.phone]
kind = "webhook"
format = "ntfy"
url = "${url}/jobs"
headers = { Authorization = "Bearer ${bearer}" }
`,
    );
  configure(`tk_${"0".repeat(29)}`);
  let node = await startTestNode({ args: ["--config", config] });
  onTestFinished(() => node.dispose());
  const cli = createCli(node.url);
  const names = [1, 2, 3, 4, 5, 6, 7].map((number) => `job${number}`);
  for (const name of names)
    await cli.output("run", "--name", name, "--notify", "phone", "--", "false");
  await sleep(watchMs);

  const headers = { authorization: `Basic ${btoa("ada:right")}` };
  const ring = await fetch(`${url}/doorbell`, { method: "POST", headers, body: "ring" });
  expect(ring.status).toBe(200);
  const metrics = await (await node.request("GET", "/metrics")).text();
  expect(metrics).toMatch(/^blanket_notifications_total\{.*result="error".*\} 1$/m);
  expect(await cli.output("notify", "ls")).toMatch(/ 7 [^]*phone is paused until 20.*401/);
  expect(await cli.output("show", "job7")).toMatch(/pending, paused until 20.*401/);
  expect((await cli.blanket("doctor")).out).toMatch(/^bad +notify .*paused until/m);

  await node.kill("SIGTERM");
  configure(token);
  node = await node.restart();
  const titles = async (): Promise<string[]> => {
    const lines = await (await fetch(`${url}/jobs/json?poll=1`, { headers })).text();
    return lines.split("\n").flatMap((line) => (line === "" ? [] : JSON.parse(line).title));
  };
  await eventually("all have arrived", async () => (await titles()).length >= names.length);
  expect((await titles()).toSorted()).toEqual(names.map((name) => `${name} failed: exit code 1`));
  await eventually("the pause is over", async () => {
    return /phone +webhook +\S+ +0 +-\n$/.test(await cli.output("notify", "ls"));
  });
});
