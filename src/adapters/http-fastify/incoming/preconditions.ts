import { callbackify } from "node:util";

import type { FastifyInstance, FastifyRequest } from "fastify";

import { parseIfMatch } from "../../../contract/rest/edit.ts";
import { assertRevision, type Revisions } from "../../../core/register/revision.ts";
import type { TaskControl } from "../../../ports/control/tasks.ts";

/** The revisions that the request's `If-Match` accepts. */
export function revisionsOf({ headers }: FastifyRequest): Revisions {
  return parseIfMatch(headers["if-match"]);
}

/** The task that the request's path names, if any. */
export function taskIdOf({ routeOptions, params }: FastifyRequest): string | undefined {
  const isForTask = /^\/(?:task|results)\/:id(?:\/|$)/.test(routeOptions.url ?? "");
  return isForTask ? (params as { readonly id: string }).id : undefined;
}

/**
 * Checks `If-Match` for the reports of an attempt: progress, checkpoints, logs, results and the
 * outcome. These need no check in their decision, because a claimed task cannot be edited. Routes
 * that declare the header pass it to the engine instead.
 */
export function checkAttemptRevisions(
  app: FastifyInstance,
  control: Pick<TaskControl, "find">,
): void {
  async function check(request: FastifyRequest): Promise<void> {
    const { method = "GET", headers } = request.routeOptions.config.contract ?? {};
    const { properties = {} }: { readonly properties?: object } = headers ?? {};
    const idOrPrefix = taskIdOf(request);
    if (method === "GET" || "If-Match" in properties || idOrPrefix === undefined) return;
    const { id, revision } = await control.find(idOrPrefix);
    assertRevision(id, revision, revisionsOf(request));
  }

  app.addHook("preParsing", (request, _reply, _payload, done) => {
    if (request.headers["if-match"] === undefined) done();
    else callbackify(check)(request, done);
  });
}
