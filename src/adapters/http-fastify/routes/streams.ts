import { type IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";

import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import type { WebSocket } from "ws";

import { freeBuffers } from "../../../archive/free-buffers.ts";
import {
  attachTask,
  execInTask,
  forwardToTask,
  listNodeCommands,
  listTaskCommands,
  signalTask,
} from "../../../contract/routes/streams.ts";
import { BlanketError } from "../../../core/errors.ts";
import { limits } from "../../../core/limits.ts";
import { decodeFrame, encodeFrame, type Frame } from "../../../core/stream/frames.ts";
import type { AccessControl } from "../../../ports/control/access.ts";
import type { CommandControl, StreamControl } from "../../../ports/control/streams.ts";
import { audit } from "../audit.ts";
import { isAdmin, isRevoked, limitsOf, submitterOf } from "../callers.ts";
import type { Hold } from "../hold.ts";
import { controlFor } from "../incoming/restriction.ts";
import { type RouteDeps, serve } from "../serve.ts";

type Deps = RouteDeps<
  StreamControl & CommandControl & Pick<AccessControl, "bearerOf" | "bearerOfTask">
>;
type Connect = Awaited<ReturnType<StreamControl["openStream"]>>;

const routes = [
  ["attach", attachTask],
  ["exec", execInTask],
  ["forward", forwardToTask],
] as const;
const tokenCheckMs = 1_000;

/** Other requests keep their bodies, such as those with curl's `Upgrade: h2c`. */
export function isWebSocket({ method, headers }: IncomingMessage): boolean {
  return method === "GET" && headers.upgrade?.toLowerCase() === "websocket";
}

export function serveStreams(app: FastifyInstance, deps: Deps): void {
  const upgrades = new WeakSet<IncomingMessage>();
  // An upgrade goes through the same hooks as any request, which check its origin and its token.
  app.server.on("upgrade", (request, socket: Socket, head) => {
    const response = new ServerResponse(request);
    socket.on("error", () => undefined).unshift(head);
    response.shouldKeepAlive = false;
    response.once("finish", () => socket.destroySoon()).assignSocket(socket);
    upgrades.add(request);
    app.routing(request, response);
  });
  for (const [verb, route] of routes) {
    serve(app, route, async (request, reply) => {
      const hold = deps.holds.hold(reply);
      try {
        const connect = await deps.control.openStream({ ...callOf(request, hold), verb });
        if (!upgrades.has(request.raw))
          throw new BlanketError(
            "BODY_MALFORMED",
            `this route needs a WebSocket; use \`blanket ${verb}\`.`,
          );
        await relay(deps, request, reply, hold, connect);
        return reply;
      } finally {
        hold.abort();
        hold.release();
      }
    });
  }
  serve(app, listTaskCommands, ({ params }) => deps.control.commandsInTask(params.id));
  serve(app, listNodeCommands, (request) =>
    controlFor(request, deps.control).commandsOnNode(request.params.id),
  );
  serve(app, signalTask, async (request, reply) => {
    const hold = deps.holds.hold(reply);
    try {
      return await deps.control.signalTask(callOf(request, hold), request.body.signal);
    } finally {
      hold.abort();
      hold.release();
    }
  });
}

function callOf(request: FastifyRequest<{ Params: { id: string } }>, { signal }: Hold) {
  return {
    idOrPrefix: request.params.id,
    by: submitterOf(request),
    owner: request.actor.owner,
    isAdmin: isAdmin(request),
    limits: limitsOf(request),
    refusal: request.refusal,
    signal,
  };
}

async function relay(
  deps: Deps,
  request: FastifyRequest,
  reply: FastifyReply,
  hold: Hold,
  connect: Connect,
): Promise<void> {
  const { createWebSocketStream, WebSocketServer } = await import("ws");
  audit(deps.log, request, reply.code(101));
  reply.hijack();
  const options = { noServer: true, clientTracking: false, maxPayload: limits.streamFrameBytesMax };
  const socket = await new Promise<WebSocket | undefined>((resolve) => {
    request.raw.socket.once("close", () => resolve(undefined));
    if (hold.signal.aborted) return resolve(void request.raw.socket.destroy());
    new WebSocketServer(options).handleUpgrade(
      request.raw,
      request.raw.socket,
      Buffer.alloc(0),
      resolve,
    );
  });
  if (socket === undefined) return;
  const messages = createWebSocketStream(socket, { readableObjectMode: true }).on(
    "error",
    hold.abort,
  );
  const send = (frame: Frame): Promise<unknown> =>
    new Promise((resolve) => socket.send(encodeFrame(frame), resolve));
  function fail({ code, message }: BlanketError): void {
    void send({ kind: "error", code, message });
    hold.abort();
  }
  async function* input(): AsyncGenerator<Frame> {
    try {
      for await (const message of messages.iterator({ destroyOnReturn: false })) {
        // A text message is a control frame without its first byte.
        const bytes = typeof message === "string" ? Buffer.from(`\0${message}`) : message;
        freeBuffers(bytes);
        yield decodeFrame(bytes);
      }
    } catch (error) {
      if (error instanceof BlanketError) fail(error);
    }
    hold.abort();
  }
  const watch = setInterval(() => {
    if (isRevoked(deps.control, request))
      fail(new BlanketError("TOKEN_INVALID", "the access token has expired or was revoked."));
  }, tokenCheckMs);
  const over = new Promise((resolve) => hold.signal.addEventListener("abort", resolve));
  async function output(): Promise<void> {
    for await (const frame of connect(input())) if (!hold.signal.aborted) await send(frame);
  }
  // A stream that breaks off ends without its last frame, which tells the client to try again.
  await Promise.race([output().catch(() => undefined), over]);
  clearInterval(watch);
  socket.close();
}
