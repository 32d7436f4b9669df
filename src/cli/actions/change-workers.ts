import type { Client } from "../../client/client.ts";
import { until } from "../../client/retry.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { workerChanges, type WorkerView } from "../../core/worker.ts";
import { shortId } from "../present/short-id.ts";
import { say } from "../terminal/terminal.ts";
import { forEachId } from "./for-each-id.ts";
import { asJson } from "./submit.ts";

const sentences = {
  pause: "is paused",
  resume: "is accepting tasks again",
  restart: "is accepting tasks",
  drain: "is drained: idle and paused",
};

/** The first argument is the action and the rest are worker ids. @throws COMMAND_INVALID */
export async function changeWorkers(
  client: Client,
  [word, ...ids]: readonly string[],
  { json, quiet }: { readonly json?: boolean | undefined; readonly quiet?: boolean | undefined },
): Promise<void> {
  const change = workerChanges.find((known) => known === word);
  if (change === undefined || ids.length === 0) {
    throw new BlanketError(
      "COMMAND_INVALID",
      "`blanket worker` expects pause, resume, restart or drain followed by worker ids; to add workers, pass only flags.",
    );
  }
  const act = async (id: string): Promise<string> => {
    const worker = await (change === "drain" ? drain(client, id) : client.changeWorker(id, change));
    if (json === true) return asJson(worker);
    return quiet === true ? `${worker.id}\n` : `${worker.id} ${outcomeOf(change, worker)}\n`;
  };
  // Run concurrently, so that no worker keeps claiming tasks while another one drains.
  await forEachId(ids, act, ids.length);
}

function outcomeOf(change: keyof typeof sentences, { task }: WorkerView): string {
  if (change === "pause" && task !== null) return `pauses after its task ${shortId(task)}`;
  return sentences[change];
}

async function drain(client: Client, id: string): Promise<WorkerView> {
  // A stopping worker cannot be paused, but takes no tasks either.
  const paused = await client.changeWorker(id, "pause").catch(undefinedIf("TRANSITION_ILLEGAL"));
  let worker = paused ?? (await client.worker(id));
  if (worker.task === null) return worker;
  say(`${worker.id} is still running ${shortId(worker.task)}`);
  await until(async () => {
    worker = await lookAgain(client, worker);
    return worker.task === null;
  });
  return worker;
}

/** An unlisted worker has either exited or is on an unreachable node. Its task shows which. */
async function lookAgain(client: Client, worker: WorkerView): Promise<WorkerView> {
  const listed = (await client.workers()).find(({ id }) => id === worker.id);
  if (listed !== undefined) return listed;
  const open = await client.tasks({ node: worker.node, states: ["CLAIMED", "RUNNING", "HELD"] });
  return open.some(({ id }) => id === worker.task) ? worker : { ...worker, task: null };
}
