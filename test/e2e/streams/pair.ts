import { randomInt } from "node:crypto";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, onTestFinished } from "vitest";

import { type Client, createClient } from "../../../src/client/client.ts";
import type { Link } from "../../../src/core/stream/frames.ts";
import { type Cli, createCli } from "../../support/cli.ts";
import { joinTestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { processesWith } from "../../support/keeper.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";

/** Clients call `entry`, which is named rabbit. Tasks run on `host`, which is named otter. */
interface Pair {
  entry: TestNode;
  host: TestNode;
  cli: Cli;
  client: Client;
  /** For the files of tests. */
  directory: string;
  args: readonly string[];
}

export const onHost = { tags: ["node:otter"] };
export const secret = "correct-horse-battery";

/** Two nodes for the tests of a file, with these task types and the secret PASSWORD. */
export function usePair(types: Readonly<Record<string, string>> = {}, slots = 4) {
  const pair = {} as Pair;
  beforeAll(async () => {
    pair.directory = realpathSync(mkdtempSync(join(tmpdir(), "blanket-streams-")));
    const folder = join(pair.directory, "types");
    mkdirSync(folder);
    for (const [name, text] of Object.entries(types))
      writeFileSync(join(folder, `${name}.toml`), text);
    const args = (pair.args = ["--types", folder, "--slots", String(slots)]);
    pair.entry = await startTestNode({ args, environment: { BLANKET_NAME: "rabbit" } });
    pair.cli = createCli(pair.entry.url);
    pair.client = createClient({ url: pair.entry.url });
    await pair.client.setSecret("PASSWORD", secret);
    pair.host = await joinTestCluster(pair.entry, { name: "otter", args });
  });
  afterAll(async () => {
    await Promise.all([pair.entry?.dispose(), pair.host?.dispose()]);
    rmSync(pair.directory, { recursive: true });
  });

  /** A command on `host`, which is cancelled when the test ends. */
  async function submit(command: string, more: Record<string, unknown> = {}) {
    const environment = { DEFAULT_COMMAND: command, ...(more["environment"] as object) };
    const task = await pair.entry.submit({ type: "bash_task", ...onHost, ...more, environment });
    onTestFinished(async () => {
      await pair.client.cancelTask(task.id).catch(() => undefined);
    });
    return task.id;
  }
  const running = async (command = "exec sleep 600", more: Record<string, unknown> = {}) =>
    pair.entry.reaches(await submit(command, more), "RUNNING");
  const log = async (id: string) => (await pair.entry.request("GET", `/task/${id}/log/raw`)).text();
  const logs = (id: string, text: string) =>
    eventually(`${id} logs ${text}`, async () => (await log(id)).includes(text));
  const exec = async (id: string, command: string, client = pair.client) =>
    readAll(await client.openStream("exec", id, { command }));
  return { pair, submit, running, log, logs, exec };
}

export async function readAll({ frames }: Link) {
  let [out, code]: [string, number | undefined] = ["", undefined];
  for await (const frame of frames) {
    if ("bytes" in frame) out += Buffer.from(frame.bytes).toString();
    if (frame.kind === "exit") code = frame.exitCode;
  }
  return { out, code };
}

/** A long `sleep` whose processes can be told from all others. */
export function markedSleep() {
  const seconds = `600.${randomInt(1e9, 1e10)}`;
  const areGone = () =>
    eventually(`sleep ${seconds} is gone`, () => processesWith(seconds).length === 0);
  return { sleep: `sleep ${seconds}`, areGone };
}
