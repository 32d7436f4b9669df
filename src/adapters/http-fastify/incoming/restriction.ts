import { callbackify } from "node:util";

import type { FastifyInstance, FastifyRequest } from "fastify";

import { restrictionOf } from "../../../core/access/caller.ts";
import { BlanketError } from "../../../core/errors.ts";
import type { RestrictedControl, RestrictionControl } from "../../../ports/control/restricted.ts";
import { taskIdOf } from "./preconditions.ts";

declare module "fastify" {
  interface FastifyRequest {
    /** Set if the caller's token is restricted to some task types. */
    restricted: RestrictedControl | undefined;
  }
}

/**
 * Keeps a restricted token to the routes that declare support for it, and resolves the task in the
 * path among the token's types only. Register it directly after authentication.
 */
export function enforceRestrictions(app: FastifyInstance, control: RestrictionControl): void {
  async function restrict(request: FastifyRequest, types: readonly string[]): Promise<void> {
    const { isForRestricted, isOpen } = request.routeOptions.config.contract ?? {};
    if (request.is404 || isOpen === true) return;
    if (isForRestricted !== true) {
      throw new BlanketError(
        "SCOPE_EXCEEDED",
        `this token is restricted to tasks of the types ${types.join(", ")}; use an unrestricted token for this request.`,
        { types },
      );
    }
    request.restricted = control.restrictedTo(types);
    const idOrPrefix = taskIdOf(request);
    if (idOrPrefix === undefined) return;
    // A full id has no other meaning, so the handler finds the same task.
    const { id } = await request.restricted.find(idOrPrefix);
    Object.assign(request.params as object, { id });
  }

  app.decorateRequest("restricted");
  app.addHook("onRequest", (request, _reply, done) => {
    const types = restrictionOf(request.caller);
    if (types === undefined) done();
    else callbackify(restrict)(request, types, done);
  });
}

/** The API as this request's caller may use it. */
export function controlFor<Api extends object>(
  { callerControl }: FastifyRequest,
  control: Api,
): Api {
  return overlay(control, callerControl);
}

/** `api` with some of its methods replaced. */
export function overlay<Api extends object>(api: Api, methods: object | undefined): Api {
  return methods === undefined ? api : Object.assign(Object.create(api), methods);
}
