import { callbackify } from "node:util";

import type { FastifyInstance, FastifyRequest } from "fastify";

import { restrictionOf } from "../../../core/access/caller.ts";
import type { OwnNameControl } from "../../../ports/control/owners.ts";
import { taskIdOf } from "./preconditions.ts";

/**
 * Replaces a name that several owners use with the id of the task that the caller means, in the
 * path and in the filter `parent`. Register it before any other hook that looks that task up.
 */
export function preferOwnTasks(app: FastifyInstance, control: OwnNameControl): void {
  async function replace(request: FastifyRequest, reference: string): Promise<void> {
    const id = await idFor(control, request, reference);
    if (taskIdOf(request) === undefined) Object.assign(request.query as object, { parent: id });
    else Object.assign(request.params as object, { id });
  }

  app.addHook("onRequest", (request, _reply, done) => {
    const reference = taskIdOf(request) ?? parentOf(request);
    const isShared = reference !== undefined && control.isSharedName(reference);
    if (isShared && !isRefused(request)) callbackify(replace)(request, reference, done);
    else done();
  });
}

/** The same for a reference in a request's body. @throws TASK_UNKNOWN, ID_AMBIGUOUS */
export async function preferOwn(
  control: OwnNameControl,
  request: FastifyRequest,
  reference: string,
): Promise<string> {
  return control.isSharedName(reference) ? idFor(control, request, reference) : reference;
}

async function idFor(control: OwnNameControl, request: FastifyRequest, reference: string) {
  await request.identifyLocalCaller();
  return control.idFor(request.actor, reference);
}

function parentOf({ query, routeOptions }: FastifyRequest): string | undefined {
  const { parent } = (query ?? {}) as { readonly parent?: unknown };
  if (typeof parent !== "string") return undefined;
  const { properties = {} }: { properties?: object } = routeOptions.config.contract?.query ?? {};
  return "parent" in properties ? parent : undefined;
}

/** Such a request must get the same refusal whether or not the name exists. */
function isRefused({ caller, routeOptions }: FastifyRequest): boolean {
  return restrictionOf(caller) !== undefined && !routeOptions.config.contract?.isForRestricted;
}
