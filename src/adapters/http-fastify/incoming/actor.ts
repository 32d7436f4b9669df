import { callbackify } from "node:util";

import type { FastifyInstance, FastifyRequest } from "fastify";

import { type Actor, assertMayChange } from "../../../core/access/owner.ts";
import { isTaskId } from "../../../core/ids.ts";
import type { ActorControl, OwnerControl } from "../../../ports/control/owners.ts";
import type { TaskControl } from "../../../ports/control/tasks.ts";
import { isReading, submitterOf } from "../callers.ts";
import { taskIdOf } from "./preconditions.ts";

declare module "fastify" {
  interface FastifyRequest {
    actor: Actor;
    /** The methods that differ for this caller. Use `controlFor`. */
    callerControl: ActorControl;
  }
}

type Control = OwnerControl & ActorControl & Pick<TaskControl, "find">;

/**
 * Sets `actor`, and keeps an `own` token from changing or entering another owner's task in the
 * path, whatever the route. Register it after `enforceRestrictions`.
 */
export function identifyActors(app: FastifyInstance, control: Control): void {
  async function requireOwn(request: FastifyRequest, reference: string): Promise<void> {
    const { id, owner } = await control.find(reference);
    assertMayChange(request.actor, id, owner);
    Object.assign(request.params as object, { id });
  }

  // Getters, because a local caller's Unix user is known only just before the handler.
  app.decorateRequest("actor", {
    getter() {
      return actorOf(control, this);
    },
  });
  app.decorateRequest("callerControl", {
    getter() {
      const { actor, restricted } = this;
      if (restricted === undefined) return control.actingAs(actor, control);
      return { ...restricted, ...control.actingAs(actor, { ...control, ...restricted }) };
    },
  });
  app.addHook("onRequest", (request, _reply, done) => {
    const reference = request.actor.own && !isReading(request) ? taskIdOf(request) : undefined;
    if (reference === undefined) done();
    else callbackify(requireOwn)(request, reference, done);
  });
}

/** A task without limits names itself. It has every right anyway, so that needs no proof. */
function actorOf(control: OwnerControl, request: FastifyRequest): Actor {
  const { caller, unixUser, headers } = request;
  const task = String(headers["blanket-task"]);
  const from = isTaskId(task) && { task };
  if (caller?.kind === "token") return { ...from, ...caller };
  const inherited = control.ownerOf(task);
  if (inherited !== undefined) return { ...from, owner: inherited };
  return {
    ...from,
    owner: unixUser?.name ?? submitterOf(request),
    isLocal: caller?.kind === "local",
  };
}
