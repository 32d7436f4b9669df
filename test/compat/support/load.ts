import { setTimeout as sleep } from "node:timers/promises";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import { eventually } from "../../support/eventually.ts";
import type { TestNode } from "../../support/node.ts";
import { withinMs } from "./builds.ts";
import { call } from "./requests.ts";

export interface Load {
  /** For each accepted task id, the line that the task must append to the runs file. */
  readonly expected: ReadonlyMap<string, string>;
  /** Waits until every node has accepted each kind of submission for each target from now on. */
  untilFullRound(): Promise<void>;
  /** @throws the first unexpected response */
  stop(): Promise<void>;
}

/** Limits the rate, so that the load leaves CPU time for the nodes that restart. */
const pauseMs = 50;
const farFuture = "2100-01-01T00:00:00Z";

/**
 * Submits tasks through every node until it is stopped. A node keeps its port when it restarts, so
 * `nodes` stays valid. Each task is pinned to one of `names` and appends "ID VALUE" to `runsFile`.
 */
export function startLoad(
  nodes: readonly TestNode[],
  names: readonly string[],
  runsFile: string,
): Load {
  const expected = new Map<string, string>();
  const kinds = [submitPlain, submitKeyed, submitAndEdit];
  const combinations = names.flatMap((name) => kinds.map((submit) => ({ name, submit })));
  const covered = new Set<string>();
  let isStopped = false;
  let failure: Error | undefined;

  async function drive(node: TestNode, index: number): Promise<void> {
    const other = nodes[(index + 1) % nodes.length] as TestNode;
    for (let round = 0; ; round++) {
      for (const { name, submit } of combinations) {
        if (isStopped) return;
        const DEFAULT_COMMAND = `echo "$BLANKET_TASK_ID $VALUE" >> '${runsFile}'`;
        const environment = { DEFAULT_COMMAND, VALUE: "original" };
        const task = { type: "bash_task", tags: [`node:${name}`], environment };
        const label = `${index} ${name} ${submit.name}`;
        const accepted = await submit({ node, other, task, key: `${label} ${round}` });
        if (accepted !== undefined) {
          expected.set(accepted.id, `${accepted.id} ${accepted.value}`);
          covered.add(label);
        }
        await sleep(pauseMs);
      }
    }
  }

  const drivers = nodes.map((node, index) =>
    drive(node, index).catch((error: Error) => (failure ??= error)),
  );
  return {
    expected,
    async untilFullRound() {
      covered.clear();
      const isDone = () =>
        failure !== undefined || covered.size === nodes.length * combinations.length;
      await eventually("every node has accepted every kind of submission", isDone, withinMs);
      if (failure !== undefined) throw failure;
    },
    async stop() {
      isStopped = true;
      await Promise.all(drivers);
      if (failure !== undefined) throw failure;
    },
  };
}

interface Submission {
  readonly node: TestNode;
  /** A second node, which runs the other version during part of the upgrade. */
  readonly other: TestNode;
  readonly task: object;
  readonly key: string;
}

/** Without a key it is not safe to retry, so a submission that fails is dropped. */
async function submitPlain({ node, task }: Submission) {
  const id = await trySubmit(node, task);
  return id === undefined ? undefined : { id, value: "original" };
}

async function submitKeyed({ node, other, task, key }: Submission) {
  const ids = await Promise.all([node, other].map((to) => submitUntilAccepted(to, task, key)));
  const [id = "", otherId] = ids;
  if (id !== otherId) throw new Error(`The key "${key}" created two tasks: ${id} and ${otherId}`);
  return { id, value: "original" };
}

/** The edit also releases the task, so the task can only run with the edited value. */
async function submitAndEdit({ node, other, task, key }: Submission) {
  const id = await submitUntilAccepted(node, { ...task, notBefore: farFuture }, key);
  const edit = async () => {
    // An earlier request may have succeeded although its response was lost.
    if ((await other.task(id)).defaultEnv["VALUE"] === "edited") return true;
    const changes = { environment: { VALUE: "edited" }, notBefore: null };
    return call<TaskView>(other, "PATCH", `/task/${id}`, changes);
  };
  await eventually(`${id} is edited`, edit, withinMs);
  return { id, value: "edited" };
}

async function submitUntilAccepted(node: TestNode, task: object, key: string): Promise<string> {
  const deadline = performance.now() + withinMs;
  // Not `eventually`, which would also retry after an unexpected response.
  while (performance.now() < deadline) {
    const id = await trySubmit(node, { ...task, key });
    if (id !== undefined) return id;
    await sleep(pauseMs);
  }
  throw new Error(`${node.url} did not accept the key "${key}" within ${withinMs} ms`);
}

/** Returns undefined if the node is down or cannot decide yet. @throws for any other failure */
async function trySubmit(node: TestNode, task: object): Promise<string | undefined> {
  const result = await node
    .request("POST", "/task/", task)
    .then(async (response) => ({ status: response.status, body: await response.text() }))
    .catch(() => undefined);
  if (result === undefined || result.status === 202 || result.status === 503) return undefined;
  if (result.status === 200 || result.status === 201) return JSON.parse(result.body).id;
  throw new Error(`${node.url} returned ${result.status} for a submission: ${result.body}`);
}
