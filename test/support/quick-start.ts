import { expect } from "vitest";

import type { TaskView } from "../../src/core/task/task-view.ts";
import { eventually } from "./eventually.ts";
import { printedCommands, quickStart, type Terminal } from "./printed-commands.ts";

/** Returns the body of a GET request to one node. */
export type Get = (path: string) => Promise<string>;

const withinMs = 60_000;

/** Text that the log of each submitted task must contain, in the order of the submissions. */
const expectedLogs = [/CATS=2[^]*PANDAS=four/, /^total /m, /frogs/, /pear/, /frogs[^]*pear/];

/**
 * Types the original Blanket's quick start, and checks the effect of each command on every node.
 * The cluster must have no tasks before, and has none after.
 */
export async function checkQuickStart(terminal: Terminal, nodes: readonly Get[]): Promise<void> {
  const lines = printedCommands(quickStart).map(({ line }) => line);
  const [list = "", ps = "", ...rest] = lines.slice(-11);
  const [removeOne = "", removeNewest = "", removeAll = "", addWorker = ""] = rest.slice(-4);

  for (const line of lines.slice(0, -11)) await terminal.run(line);
  expect(JSON.parse(await terminal.run(list))).toEqual([]);
  expect(await terminal.run(ps)).toContain(`${nodes.length} node`);

  const ids: string[] = [];
  for (const line of rest.slice(0, -4)) ids.push(JSON.parse(await terminal.run(line)).id);
  await allList(nodes, ids);
  for (const get of nodes) await checkResults(get, ids);

  const [first = ""] = ids;
  expect(JSON.parse(await terminal.run(removeOne.replace("<id>", first))).id).toBe(first);
  await terminal.run(removeNewest);
  await allList(nodes, ids.slice(1, -1));
  await terminal.run(removeAll);
  await allList(nodes, []);

  const worker = terminal.start(`exec ${addWorker}`);
  try {
    await allReturn(nodes, "/worker/", (body) => body.includes("python27"));
  } finally {
    worker.child.kill("SIGINT");
  }
  await allReturn(nodes, "/worker/", (body) => !body.includes("python27"));
}

async function checkResults(get: Get, ids: readonly string[]): Promise<void> {
  const logs = await Promise.all(ids.map((id) => get(`/task/${id}/log/tail?n=1000`)));
  expect(logs).toEqual(expectedLogs.map((pattern) => expect.stringMatching(pattern)));
  expect(logs[0]).toContain("Frogs=5");
  for (const id of ids.slice(-2)) {
    const { files } = JSON.parse(await get(`/task/${id}`)) as TaskView;
    expect(files.map(({ path }) => path)).toEqual(["blanket.json"]);
    expect(await get(`/results/${id}/blanket.json`)).toBe('{"fruit": "pear"}\n');
  }
}

/** Waits until every node lists exactly these tasks, and all of them have succeeded. */
function allList(nodes: readonly Get[], ids: readonly string[]): Promise<void> {
  return allReturn(nodes, "/task/", (body) => {
    const tasks = (JSON.parse(body) as TaskView[]).map(({ id, state }) => `${id} ${state}`);
    return tasks.join() === ids.map((id) => `${id} SUCCESS`).join();
  });
}

export async function allReturn(
  nodes: readonly Get[],
  path: string,
  isExpected: (body: string) => boolean,
): Promise<void> {
  for (const [index, get] of nodes.entries()) {
    const what = `node ${index} returns the expected ${path}`;
    await eventually(what, async () => isExpected(await get(path)), withinMs);
  }
}
