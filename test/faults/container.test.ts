/**
 * Goal: a node works as the first process of a container that has no init process: it exits on
 * SIGTERM and leaves no zombie processes.
 * Method: the Containerfile's command and variables, in a process namespace.
 *
 * @module-tag smoke
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";

import { expect, onTestFinished, test } from "vitest";

import { createCli, launcher } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { needsNamespaces } from "../support/needs.ts";
import { freePort } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";

test("a node is the first process of a container", async () => {
  needsNamespaces();
  const data = await tempDirectory();
  const port = await freePort();
  // Killing `unshare` kills the namespace's first process, and with it all the others.
  const flags = ["--pid", "--fork", "--mount-proc", "--kill-child"];
  const container = spawn("unshare", [...flags, launcher, "node"], {
    cwd: data,
    env: { ...process.env, BLANKET_DATA: data, BLANKET_HTTP: `0.0.0.0:${port}` },
    stdio: "ignore",
  });
  const ended = once(container, "exit");
  onTestFinished(async () => {
    container.kill("SIGKILL");
    await ended;
  });
  const url = `http://127.0.0.1:${port}`;
  await eventually("it is ready", async () => (await fetch(`${url}/health/ready`)).ok);
  const { pid } = (await (await fetch(`${url}/ops/status/`)).json()) as { readonly pid: number };
  expect(pid).toBe(1);

  const { output } = createCli(url);
  await output("run", "--wait", "--", "(setsid sleep 0.1 &); (sleep 600 &)");
  await output(
    "run",
    "--wait",
    "--",
    "while grep -qs '^State:.Z' /proc/*/status; do sleep 0.1; done",
  );

  const children = `/proc/${container.pid}/task/${container.pid}/children`;
  process.kill(Number(readFileSync(children, "utf8")), "SIGTERM");
  expect(await ended).toEqual([0, null]);
});
