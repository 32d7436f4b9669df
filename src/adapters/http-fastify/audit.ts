import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { callerName } from "../../core/access/caller.ts";
import type { Log } from "../../ports/log.ts";

declare module "fastify" {
  interface FastifyRequest {
    isAudited: boolean;
  }
}

/**
 * Logs each mutating request with its caller, address and status. Skips unauthenticated requests,
 * which changed nothing, and the routes on which tasks report about themselves. Runs before the
 * response is sent, so that a caller cannot avoid the log by disconnecting.
 */
export function auditChanges(app: FastifyInstance, log: Log): void {
  app.decorateRequest("isAudited", false);
  app.addHook("onSend", (request, reply, _payload, done) => {
    audit(log, request, reply);
    done();
  });
}

/**
 * Logs a request once. Call it early if the response may take hours, since the node may die first.
 */
export function audit(log: Log, request: FastifyRequest, reply: FastifyReply): void {
  const { caller, callerAddress, unixUser, method, url, routeOptions } = request;
  const { isWebSocket, isForTasks, isOpen, isReading } = routeOptions.config.contract ?? {};
  const isChange = isWebSocket ?? ["POST", "PUT", "PATCH", "DELETE"].includes(method);
  if (!isChange || request.isAudited || caller === undefined) return;
  if (isForTasks === true || isReading === true) return;
  // Or anyone who can reach the port could fill the log.
  if (isOpen && reply.statusCode >= 400) return;
  request.isAudited = true;
  log.info("audit", {
    kind: "audit",
    who: callerName(caller),
    ...(caller.kind === "token" && caller.task && { task: caller.task }),
    ...(unixUser === undefined ? {} : { user: unixUser.name, uid: unixUser.userId }),
    what: `${method} ${url.split("?", 1)[0] ?? ""}`,
    from: callerAddress,
    status: reply.statusCode,
    ...madeBy(reply.getHeader("location")),
  });
}

function madeBy(location: unknown): { readonly made?: string } {
  return typeof location === "string" ? { made: location } : {};
}
