import { setTimeout as sleep } from "node:timers/promises";

import type { Client } from "../../client/client.ts";
import { BlanketError } from "../../core/errors.ts";
import { workerChanges, type WorkerView } from "../../core/worker.ts";
import { shortId } from "../present/short-id.ts";
import { outliveReaders, say } from "../terminal/terminal.ts";
import { forEachId } from "./for-each-id.ts";
import { asJson } from "./submit.ts";

/** Between looks at a worker whose task is waited for. */
const pauseMs = 1_000;

const sentences = {
  pause: "takes no more tasks",
  resume: "takes tasks again",
  restart: "takes tasks",
  drain: "runs nothing and takes no more tasks",
};

/** Does what the first word says to the workers behind it. @throws COMMAND_INVALID */
export async function changeWorkers(
  client: Client,
  [word, ...ids]: readonly string[],
  { json, quiet }: { readonly json?: boolean | undefined; readonly quiet?: boolean | undefined },
): Promise<void> {
  const change = workerChanges.find((known) => known === word);
  if (change === undefined || ids.length === 0) {
    throw new BlanketError(
      "COMMAND_INVALID",
      "`blanket worker` takes pause, resume, restart or drain with ids of workers, or flags alone to add some.",
    );
  }
  const act = async (id: string): Promise<string> => {
    const worker = await (change === "drain" ? drain(client, id) : client.changeWorker(id, change));
    if (json === true) return asJson(worker);
    return quiet === true ? `${worker.id}\n` : `${worker.id} ${sentences[change]}\n`;
  };
  outliveReaders();
  // All at once: none may go on taking tasks while others are waited for.
  await forEachId(ids, act, ids.length);
}

async function drain(client: Client, id: string): Promise<WorkerView> {
  let worker = await client.changeWorker(id, "pause").catch((error: unknown) => {
    const takesNone = error instanceof BlanketError && error.code === "TRANSITION_ILLEGAL";
    if (takesNone) return client.worker(id);
    throw error;
  });
  if (worker.task !== null) say(`${worker.id} still runs ${shortId(worker.task)}`);
  while (worker.task !== null) {
    await sleep(pauseMs);
    worker = await lookAgain(client, worker);
  }
  return worker;
}

/** One that is not listed has ended, or its node does not answer: its task tells which. */
async function lookAgain(client: Client, worker: WorkerView): Promise<WorkerView> {
  const listed = (await client.workers()).find(({ id }) => id === worker.id);
  if (listed !== undefined) return listed;
  const open = await client.tasks({ node: worker.node, states: ["CLAIMED", "RUNNING", "HELD"] });
  return open.some(({ id }) => id === worker.task) ? worker : { ...worker, task: null };
}
