/**
 * Goal: a script that is queued from a conda environment runs in it, after a logout and a restart.
 * Method: an environment that micromamba creates from conda-forge, and a node with one busy slot.
 */
import { execFile, spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { expect, onTestFinished, test } from "vitest";

import { createCli, launcher } from "../support/cli.ts";
import { needs } from "../support/needs.ts";
import { startTestNode } from "../support/node.ts";

needs("micromamba");

const login = `set -e
micromamba create -q -y -p "$PWD/env" --override-channels -c conda-forge python >&2
eval "$(micromamba shell hook -s bash)"
micromamba activate "$PWD/env"
"$0" run --here -dq -- python train.py`;

test("it has the environment, whose password is nowhere in plain text", async () => {
  const cwd = realpathSync(mkdtempSync(join(tmpdir(), "blanket-conda-")));
  const first = await startTestNode({ args: ["--slots", "1"] });
  let node = first;
  onTestFinished(async () => {
    await node.dispose();
    rmSync(cwd, { recursive: true });
  });
  const cli = createCli(node.url);
  const busy = await cli.sleeping();
  const script = 'import os, sys; print(sys.prefix, len(os.environ["PASSWORD"]))';
  writeFileSync(join(cwd, "train.py"), script);
  const PASSWORD = randomUUID();
  const env = { ...process.env, BLANKET_URL: node.url, PASSWORD };
  const queued = await promisify(execFile)("bash", ["-c", login, launcher], { cwd, env });
  const id = queued.stdout.trim();

  await node.kill("SIGTERM");
  node = await node.restart();
  expect(await node.task(id)).toMatchObject({ state: "WAITING" });
  await cli.output("cancel", busy);
  await node.reaches(id, "SUCCESS");
  expect(await cli.output("logs", id)).toBe(`${cwd}/env 36\n`);

  const views = await Promise.all([cli.output("show", id), cli.output("show", id, "--json")]);
  const exported = await (await node.request("GET", "/task/export")).text();
  expect([...views, exported, first.output(), node.output()].join()).not.toContain(PASSWORD);
  const grep = (word: string) =>
    spawnSync("grep", ["-rlF", "-D", "skip", word, node.dataDirectory]).stdout.toString();
  expect(grep(`${cwd}/env`)).not.toBe("");
  expect(grep(PASSWORD)).toBe("");
}, 600_000);
