import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { hostname } from "node:os";

import { freeBuffers } from "../../archive/free-buffers.ts";
import type { Client } from "../../client/client.ts";
import { hasCode } from "../../client/failures.ts";
import { isBatchDriver } from "../../core/driver/choice.ts";
import { BlanketError, errnoOf, undefinedIf } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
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
import type { CallerCheck } from "./forward-callers.ts";
import { isForGood, type PortChoice, probePort } from "./forward-port.ts";
import { type Follower, followSchedule } from "./forward-schedule.ts";
import { notingSilence } from "./notices.ts";

const checkEveryMs = 2_000;

interface ForwardOptions {
  readonly schedule: string | undefined;
  /** Without it, every user of this machine may connect. */
  readonly checkCaller: CallerCheck | undefined;
}

/**
 * Serves a task's port on this machine's loopback, until the task has ended for good. With
 * `schedule`, and for a run of an `@always` schedule, it goes on with the later runs.
 */
export async function forward(
  client: Client,
  found: TaskView,
  choice: PortChoice,
  { schedule, checkCaller }: ForwardOptions,
) {
  const { port } = choice;
  const { id } = found;
  const task = await untilStarted(client, found, port);
  const answer = isFinal(task.state) ? undefined : await probePort(client, id, port);
  if (answer !== undefined && choice.isLocalPortAlone) await warnOfSameNumber(client, task, choice);
  const over = Promise.withResolvers<TaskView | undefined>();
  stopSignal().addEventListener("abort", () => over.resolve(undefined));
  const stop = new AbortController();
  let said = "";
  function tell(text: string): void {
    if (text !== said && !stop.signal.aborted) say(harmless((said = text)));
  }
  function failed(error: unknown): void {
    if (!(error instanceof BlanketError) || stop.signal.aborted) return;
    if (isForGood(error) || error.details["isOver"] === true) over.reject(error);
    else tell(`blanket: ${error.message}`);
  }
  const follower = followerOf(client, task, { schedule, port }, tell);
  const connect: Connect = follower
    ? (signal) => connectToRun(client, follower, port, signal)
    : (signal) => client.openStream("forward", id, { port }, signal);
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    const connectCaller: Connect = async (signal) => {
      await checkCaller?.(socket);
      return connect(signal);
    };
    carry(connectCaller, socket, stop.signal).then(() => (said = ""), failed);
  });
  async function checkTask(): Promise<void> {
    const now = await client.task(id);
    if (isFinal(now.state)) over.resolve(now);
  }
  const timer = setInterval(notingSilence(follower?.check ?? checkTask, failed), checkEveryMs);
  try {
    if (isFinal(task.state)) over.resolve(task);
    else {
      const local = await listen(server, choice.localPort, preferredPort(task, port, answer));
      await print(
        `http://127.0.0.1:${local} leads to the port ${port} of ${schedule ?? shortId(id)}; press Ctrl-C to stop.\n`,
      );
      if (answer?.reason) tell(follower?.notListening ?? `blanket: ${answer.reason}`);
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

function followerOf(
  client: Client,
  task: TaskView,
  { schedule, port }: { readonly schedule: string | undefined; readonly port: string },
  tell: (text: string) => void,
): Follower | undefined {
  const name = schedule ?? (isService(task) ? task.schedule : null);
  return name === null ? undefined : followSchedule(client, { name, first: task.id, port }, tell);
}

type Connect = (signal: AbortSignal) => Promise<Link>;

/** The run has ended, its node is away, or its server does not listen yet. */
const passingRefusals = [
  "TRANSITION_ILLEGAL",
  "TASK_UNKNOWN",
  "STREAM_REFUSED",
  "NODE_AWAY",
  "NODE_UNREACHABLE",
] as const;

/** No byte is sent before the server has accepted, so trying another run repeats no request. */
async function connectToRun(client: Client, follower: Follower, port: string, signal: AbortSignal) {
  const deadline = performance.now() + limits.forwardWaitMsMax;
  for (;;) {
    try {
      const link = await client.openStream("forward", follower.id(), { port }, signal);
      const frames = link.frames[Symbol.asyncIterator]();
      // The first frame is `ready`.
      await frames.next();
      return { send: link.send, frames: { [Symbol.asyncIterator]: () => frames } };
    } catch (error) {
      if (!hasCode(error, ...passingRefusals)) throw error;
    }
    await follower.untilListening(deadline, signal);
  }
}

/** A caller who may not enter the task does not wait for it. */
async function untilStarted(client: Client, task: TaskView, port: string): Promise<TaskView> {
  if (isBatchDriver(task.driver ?? undefined)) {
    const message = `forward is not supported with the driver ${task.driver}, whose tasks do not run on the node.`;
    throw new BlanketError("FEATURE_UNSUPPORTED", message);
  }
  const hasAddress = portNumberOf(port) === undefined && !task.private;
  const isUp = ({ state, addresses }: TaskView): boolean =>
    hasAddress ? Object.hasOwn(addresses, port) : state === "RUNNING";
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
    undefinedIf("STREAM_REFUSED", "FEATURE_UNSUPPORTED", "SCOPE_EXCEEDED"),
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
  return portNumberOf(port) ?? Number(addresses[port]?.split(":").at(-1) ?? 0);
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
async function carry(connect: Connect, socket: Socket, stop: AbortSignal): Promise<void> {
  const gone = new AbortController();
  socket.on("error", () => gone.abort());
  try {
    const link = await connect(AbortSignal.any([stop, gone.signal]));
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
