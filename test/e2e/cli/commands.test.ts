/**
 * Goal: no command is without a test of its exit codes: used well, wrongly, at the edge of what it
 * takes, and by who may not ask.
 * Method: the table beside this file has the lines, which bash reads; they are put to a real node.
 *
 * @module-tag smoke
 */
import { randomUUID } from "node:crypto";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { commands, subcommands } from "../../../src/cli/command-table.ts";
import { readLine } from "../../../src/cli/complete/read-line.ts";
import { shells } from "../../../src/cli/complete/values.ts";
import { makeOutlines } from "../../../src/cli/outline/make-outlines.ts";
import { createCli, type Ended } from "../../support/cli.ts";
import { joinTestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { needs } from "../../support/needs.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { examples } from "../../support/plugins/plugins.ts";
import { startShell } from "../../support/shell.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { commandCases, type Case } from "./command-cases.ts";

let node: TestNode;
let other: TestNode;
let backup: string;
beforeAll(async () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), "blanket-node-"));
  const config = join(dataDirectory, "blanket.toml");
  writeFileSync(config, 'channels.ops = { kind = "task", type = "bash_task" }\n');
  const args = ["--name", "rabbit", "--slots", "32", "--config", config];
  node = await startTestNode({ dataDirectory, args });
  other = await startTestNode({ args: ["--name", "otter", "--slots", "0"] });
  backup = join(node.dataDirectory, "backup");
  await taskIn("SUCCESS", { DEFAULT_COMMAND: "true" });
  await createCli(node.url).output("export", backup);
});
afterAll(() => Promise.all([node.dispose(), other.dispose()]));

test("every command and subcommand has cases, and nothing else has", async () => {
  const outlines = await makeOutlines();
  // Subcommands are the words that a shell is offered behind a command, but for these.
  const values = new Set<string>(["last", "all", ...shells]);
  const names = Object.keys(commands).flatMap((id) => {
    const { words = [] } = readLine(outlines, `blanket ${id} `).values;
    return [
      id,
      ...words.filter(({ word }) => !values.has(word)).map(({ word }) => `${id} ${word}`),
    ];
  });
  expect(Object.keys(commandCases).toSorted()).toEqual(names.toSorted());
});

test.each(Object.entries(commandCases))(
  "%s ends with the codes of the contract",
  async (name, { asking, ...cases }) => {
    const [id = ""] = name.split(" ");
    const flags = (await (subcommands[name] ?? commands[id])?.())?.flags ?? {};
    const asksNode = "url" in flags;
    const [line] = cases.right;
    if (line.includes("python3")) needs("python3");
    const all: readonly Case[] = [
      ...Object.values<Case>({ ...cases }),
      // A token that is wrong is refused on the node's own machine, too.
      ...(asksNode ? [[`export BLANKET_TOKEN=guessed; ${asking ?? line}`, 5] as const] : []),
    ];
    const ends = await Promise.all(all.map(run));
    expect(
      ends.map(({ code }, index) => [all[index]?.[0], code]),
      JSON.stringify(ends),
    ).toEqual(all.map(([typed, exitCode]) => [typed, exitCode]));
    for (const { code, err } of ends) {
      if (code !== 0 && code !== 130) expect(err).toMatch(/^blanket: .+[.?]\n$/);
    }
  },
);

async function run([line, , until]: Case): Promise<Ended> {
  const directory = await tempDirectory();
  const names = Object.keys(makers).filter((name) => line.includes(`$${name}`));
  const ids = await Promise.all(names.map(async (name) => [name, await makers[name]?.()]));
  const environment = {
    ...Object.fromEntries(ids),
    BACKUP: backup,
    PLUGIN: `${examples}/local_driver.py`,
    OTHER: other.url,
    BLANKET_URL: node.url,
  };
  const { child, ended, out } = startShell(`cd '${directory}'; ${line}`, environment);
  onTestFinished(() => void child.kill());
  if (until !== undefined) {
    const isSaid = async () => {
      // For who waits for something to happen.
      await node.submit({ type: "echo_task" });
      return out().includes(until) || child.exitCode !== null;
    };
    await eventually(`${line} says ${until}`, isSaid, 50_000);
    child.kill("SIGINT");
  }
  return ended;
}

/** Make what a variable stands for, and say its id or name. */
const makers: Readonly<Record<string, () => Promise<string>>> = {
  SUCCESS: () => taskIn("SUCCESS", { DEFAULT_COMMAND: "true" }),
  RUNNING: () => taskIn("RUNNING", { DEFAULT_COMMAND: "exec sleep 600" }),
  TERMINAL: () => runningWith("read -r line", { tty: true }),
  SERVING: () => runningWith("exec sleep 600", { ports: ["web"] }),
  WAITING: () => taskIn("WAITING", {}, ["nowhere"]),
  async PAUSED() {
    const id = await taskIn("WAITING", {}, ["nowhere"]);
    await node.request("PUT", `/task/${id}/pause`);
    return id;
  },
  async ASKING() {
    const steps = { deploy: { approve: "Go?", command: "true" } };
    const type = `t-${randomUUID()}`;
    await node.request("PUT", `/task_type/${type}`, { steps });
    const { id } = await node.submit({ type });
    const asks = async () =>
      (await (await node.request("GET", `/task/${id}`)).text()).includes("Go?");
    await eventually("it asks", asks);
    return id;
  },
  WORKER: addWorker,
  async RESTING() {
    const id = await addWorker();
    await node.request("PUT", `/worker/${id}/pause`);
    return id;
  },
  async TOKEN() {
    return ((await post("/token/", { scope: "read" })) as { name: string }).name;
  },
  async SCHEDULE() {
    const name = `s-${randomUUID()}`;
    const body = JSON.stringify({ when: "@daily", task: { type: "echo_task" } });
    await fetch(`${node.url}/schedule/${name}`, { method: "PUT", body });
    return name;
  },
  async GONE() {
    const name = randomUUID();
    const gone = await joinTestCluster(other, { name });
    onTestFinished(() => gone.dispose());
    const isThere = async () => {
      const answer = await other.request("GET", `/node/${name}`);
      return /"state":"(?:alive|suspect)"/.test(await answer.text());
    };
    await eventually("it has joined", isThere);
    await gone.kill("SIGTERM");
    await eventually("it has left", async () => !(await isThere()));
    return name;
  },
};

async function runningWith(DEFAULT_COMMAND: string, options: object): Promise<string> {
  const task = { type: "bash_task", environment: { DEFAULT_COMMAND }, ...options };
  return (await node.reaches((await node.submit(task)).id, "RUNNING")).id;
}

async function addWorker(): Promise<string> {
  const [{ id }] = (await post("/worker/", { tags: "spare" })) as [{ id: string }];
  return id;
}

async function post(path: string, body: object): Promise<unknown> {
  return (await fetch(node.url + path, { method: "POST", body: JSON.stringify(body) })).json();
}

async function taskIn(
  state: string,
  environment: Readonly<Record<string, string>>,
  tags: readonly string[] = [],
): Promise<string> {
  const { id } = await node.submit({ type: "bash_task", environment, tags });
  return (await node.reaches(id, state)).id;
}
