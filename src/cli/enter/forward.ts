import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";

import { freeBuffers } from "../../archive/free-buffers.ts";
import type { Client } from "../../client/client.ts";
import { BlanketError, errnoOf, errorKinds } from "../../core/errors.ts";
import { alwaysFeature } from "../../core/features.ts";
import type { Link } from "../../core/stream/frames.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { waitForTask } from "../actions/wait-for-task.ts";
import { taskSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";
import { createProgress } from "../terminal/progress.ts";
import { print, say, stopSignal } from "../terminal/terminal.ts";
import { notingSilence } from "./notices.ts";

const checkEveryMs = 2_000;

/** Serves a task's port on this machine's loopback, until the task has ended for good. */
export async function forward(client: Client, found: TaskView, given?: string, localPort?: number) {
  const name = portOf(found, given);
  let { id } = found;
  const isUp = ({ addresses }: TaskView): boolean => Object.hasOwn(addresses, name);
  if (!isUp(found) && !isFinal(found.state)) say(taskSentence(found, Date.now()));
  const task = await waitForTask(client, id, isUp, { progress: createProgress() });
  const over = Promise.withResolvers<TaskView | undefined>();
  stopSignal().addEventListener("abort", () => over.resolve(undefined));
  const stop = new AbortController();
  let said = "";
  function failed(error: unknown): void {
    if (!(error instanceof BlanketError) || stop.signal.aborted) return;
    if (["forbidden", "unauthenticated", "unknown"].includes(errorKinds[error.code]))
      over.reject(error);
    else if (error.message !== said) say(`blanket: ${harmless((said = error.message))}`);
  }
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    carry(client, { id, port: name }, socket, stop.signal).then(() => (said = ""), failed);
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
      const port = await listen(server, localPort, Number(task.addresses[name]?.split(":").at(-1)));
      await print(
        `http://127.0.0.1:${port} leads to the port ${name} of ${shortId(id)}; press Ctrl-C to stop.\n`,
      );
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
async function successorOf(client: Client, { schedule, requires }: TaskView) {
  if (schedule === null || !requires.includes(alwaysFeature)) return undefined;
  await client.schedule(schedule);
  return (await client.tasks({ schedule, limit: 1, reverseSort: true }))[0];
}

function portOf(
  { id, ports = [] }: Partial<TaskView> & Pick<TaskView, "id">,
  given?: string,
): string {
  const names = ports.map((port) => port.split("=")[0] ?? "");
  const name = given ?? (names.length === 1 ? names[0] : undefined);
  if (name !== undefined && names.includes(name)) return name;
  const message =
    names.length === 0
      ? `${shortId(id)} has no ports; start it with --expose NAME.`
      : `name one of the ports of ${shortId(id)}: ${names.join(", ")}.`;
  throw new BlanketError("COMMAND_INVALID", message);
}

/** Prefers the task's own number, because servers print links with it. */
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
