import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { hostname } from "node:os";

import { freeBuffers } from "../../archive/free-buffers.ts";
import type { Client } from "../../client/client.ts";
import { isBatchDriver } from "../../core/driver/choice.ts";
import { BlanketError, errnoOf, undefinedIf } from "../../core/errors.ts";
import { portNumberOf } from "../../core/resources/ports.ts";
import { isService } from "../../core/spec/kinds.ts";
import type { ExitFrame, Link } from "../../core/stream/frames.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { waitForTask } from "../actions/wait-for-task.ts";
import { taskSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";
import { createProgress } from "../terminal/progress.ts";
import { print, say, stopSignal } from "../terminal/terminal.ts";
import { isForGood, type PortChoice, probePort } from "./forward-port.ts";
import { notingSilence } from "./notices.ts";

const checkEveryMs = 2_000;

/** Serves a task's port on this machine's loopback, until the task has ended for good. */
export async function forward(client: Client, found: TaskView, choice: PortChoice) {
  const { port } = choice;
  let { id } = found;
  const task = await untilStarted(client, found, port);
  const answer = isFinal(task.state) ? undefined : await probePort(client, id, port);
  if (answer !== undefined && choice.isLocalPortAlone) await warnOfSameNumber(client, task, choice);
  const over = Promise.withResolvers<TaskView | undefined>();
  stopSignal().addEventListener("abort", () => over.resolve(undefined));
  const stop = new AbortController();
  let said = "";
  function failed(error: unknown): void {
    if (!(error instanceof BlanketError) || stop.signal.aborted) return;
    if (isForGood(error)) over.reject(error);
    else if (error.message !== said) say(`blanket: ${harmless((said = error.message))}`);
  }
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    carry(client, { id, port }, socket, stop.signal).then(() => (said = ""), failed);
  });
  async function check(): Promise<void> {
    const now = await client.task(id);
    const next = isFinal(now.state) ? await successorOf(client, now) : now;
    if (next === undefined) over.resolve(now);
    else ({ id } = next);
  }
  const timer = setInterval(notingSilence(check, failed), checkEveryMs);
  try {
    if (isFinal(task.state)) over.resolve(task);
    else {
      const local = await listen(server, choice.localPort, preferredPort(task, port, answer));
      await print(
        `http://127.0.0.1:${local} leads to the port ${port} of ${shortId(id)}; press Ctrl-C to stop.\n`,
      );
      if (answer?.reason) say(`blanket: ${harmless((said = answer.reason))}`);
    }
    const ended = await over.promise;
    if (ended === undefined) return;
    const sentence = taskSentence(ended, Date.now()).replace(/\.$/, "");
    throw new BlanketError("TRANSITION_ILLEGAL", `${sentence}, so its port is closed.`, { id });
  } finally {
    clearInterval(timer);
    server.close();
    stop.abort();
    client.close();
  }
}

/** The newest run of the task's `@always` schedule. @throws SCHEDULE_UNKNOWN */
async function successorOf(client: Client, task: TaskView) {
  const { schedule } = task;
  if (schedule === null || !isService(task)) return undefined;
  await client.schedule(schedule);
  return (await client.tasks({ schedule, limit: 1, reverseSort: true }))[0];
}

/** A caller who may not enter the task does not wait for it. */
async function untilStarted(client: Client, task: TaskView, port: string): Promise<TaskView> {
  if (isBatchDriver(task.driver ?? undefined)) {
    const message = `forward is not supported with the driver ${task.driver}, whose tasks do not run on the node.`;
    throw new BlanketError("FEATURE_UNSUPPORTED", message);
  }
  const isUp = ({ state, addresses }: TaskView): boolean =>
    portNumberOf(port) === undefined ? Object.hasOwn(addresses, port) : state === "RUNNING";
  if (isFinal(task.state) || isUp(task)) return task;
  say(taskSentence(task, Date.now()));
  await probePort(client, task.id, port);
  return waitForTask(client, task.id, isUp, { progress: createProgress() });
}

/** Warns if the task also listens on the number that was read as the local port. */
async function warnOfSameNumber(client: Client, task: TaskView, { port, localPort }: PortChoice) {
  const { id, addresses } = task;
  if (!localPort || addresses[port]?.endsWith(`:${localPort}`)) return;
  // A refusal here says only that the task's port of that number is out of reach.
  const answer = await probePort(client, id, String(localPort)).catch(
    undefinedIf("STREAM_REFUSED", "FEATURE_UNSUPPORTED"),
  );
  if (answer?.exitCode !== 0) return;
  say(
    `blanket: warning: ${localPort} is taken as the local port for ${port}; to reach the task's own port ${localPort}, run \`blanket forward ${shortId(id)} ${localPort} 0\`.`,
  );
}

/**
 * The task's own number, because servers print links with it. On the task's machine, though, taking
 * that number would keep its server from starting.
 */
function preferredPort({ addresses }: TaskView, port: string, answer: ExitFrame | undefined) {
  if (answer?.exitCode === 1 && answer.host === hostname()) return 0;
  return portNumberOf(port) ?? Number(addresses[port]?.split(":").at(-1));
}

async function listen(server: Server, wanted: number | undefined, own: number): Promise<number> {
  try {
    await once(server.listen(wanted ?? own, "127.0.0.1"), "listening");
  } catch (error) {
    if (wanted === undefined) return listen(server, 0, own);
    const message = `cannot listen on port ${wanted} of this machine (${errnoOf(error)}); choose another.`;
    throw new BlanketError("PORT_TAKEN", message, { port: wanted });
  }
  return (server.address() as AddressInfo).port;
}

/** A connection that breaks off is reset, so that a cut response does not look complete. */
async function carry(
  client: Client,
  { id, port }: { readonly id: string; readonly port: string },
  socket: Socket,
  stop: AbortSignal,
): Promise<void> {
  const gone = new AbortController();
  socket.on("error", () => gone.abort());
  try {
    const link = await client.openStream(
      "forward",
      id,
      { port },
      AbortSignal.any([stop, gone.signal]),
    );
    sendAll(socket, link).catch(() => gone.abort());
    for await (const frame of link.frames) {
      if (frame.kind === "end") socket.end();
      if (frame.kind !== "data") continue;
      freeBuffers(frame.bytes);
      if (!socket.write(frame.bytes)) await once(socket, "drain", { signal: stop });
    }
  } catch (error) {
    if (!socket.destroyed) socket.resetAndDestroy();
    if (!gone.signal.aborted) throw error;
  }
}

async function sendAll(socket: Socket, link: Link): Promise<void> {
  for await (const bytes of socket.iterator({ destroyOnReturn: false })) {
    freeBuffers(bytes);
    await link.send({ kind: "data", bytes });
  }
  await link.send({ kind: "end" });
}
