import type { IncomingMessage, ServerResponse } from "node:http";
import { callbackify } from "node:util";

import type { FastifyInstance, FastifyRequest } from "fastify";

import type { Control } from "../../../ports/control/control.ts";
import { taskIdOf } from "./preconditions.ts";

/** The responses to requests whose client still waits for `100 Continue`. */
const waiting = new WeakMap<IncomingMessage, ServerResponse>();

/**
 * Sends `100 Continue` only when something starts to read the body, so a client does not upload
 * for a request that its headers already decide (RFC 9110, 10.1.1). Node.js would send it at once.
 */
export function deferContinue(
  app: FastifyInstance,
  control: Pick<Control, "find" | "worker">,
): void {
  app.server.on("checkContinue", (request: IncomingMessage, response: ServerResponse) => {
    waiting.set(request, response);
    request.on("newListener", (event) => {
      if (event !== "data" && event !== "readable") return;
      waiting.get(request)?.writeContinue();
      waiting.delete(request);
    });
    app.server.emit("request", request, response);
  });

  /** Handlers look up the id in the path only after they have read the body. */
  async function findTarget(request: FastifyRequest): Promise<void> {
    const taskId = taskIdOf(request);
    if (taskId !== undefined) await control.find(taskId);
    const { id, workerid } = request.params as { readonly id?: string; readonly workerid?: string };
    const workerId = request.routeOptions.url?.startsWith("/worker/") === true ? id : workerid;
    if (workerId !== undefined) await control.worker(workerId);
  }

  app.addHook("preParsing", (request, _reply, _payload, done) => {
    if (waiting.has(request.raw)) callbackify(findTarget)(request, done);
    else done();
  });
}

/** Call this before a rejected body is discarded, so that the client is not asked to send it. */
export function cancelContinue(request: IncomingMessage): void {
  waiting.delete(request);
}
