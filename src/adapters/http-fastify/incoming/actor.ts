import { callbackify } from "node:util";

import type { FastifyInstance, FastifyRequest } from "fastify";

import { type Actor, assertMayChange } from "../../../core/access/owner.ts";
import { sameData } from "../../../core/compare.ts";
import { BlanketError } from "../../../core/errors.ts";
import { isTaskId } from "../../../core/ids.ts";
import type { ActorControl, OwnerControl } from "../../../ports/control/owners.ts";
import type { PeopleControl, PersonControl, TaskUse } from "../../../ports/control/people.ts";
import { isReading, submitterOf } from "../callers.ts";
import { taskIdOf } from "./preconditions.ts";
import { overlay } from "./restriction.ts";

declare module "fastify" {
  interface FastifyRequest {
    actor: Actor;
    /** The methods that differ for this caller. Use `controlFor`. */
    callerControl: ActorControl;
    /** On a route with `isForGuests`: why the caller may not enter the task in the path. */
    refusal: BlanketError | undefined;
  }
}

type Control = OwnerControl & PeopleControl & PersonControl;

/**
 * Sets `actor`, and keeps an `own` token from changing or entering another owner's task in the
 * path, whatever the route. Register it after `enforceRestrictions`.
 */
export function identifyActors(app: FastifyInstance, control: Control): void {
  async function requireOwn(request: FastifyRequest, reference: string): Promise<void> {
    const { id, owner } = await control.find(reference);
    Object.assign(request.params as object, { id });
    try {
      assertMayChange(request.actor, id, owner);
    } catch (error) {
      admitAsGuest(request, error);
    }
  }

  // A submission needs these three times, and most requests come from the same caller.
  let latest: { readonly actor: Actor; readonly methods: ActorControl } | undefined;
  function unrestricted(actor: Actor): ActorControl {
    if (latest === undefined || !sameData(latest.actor, actor))
      latest = { actor, methods: control.actingAs(actor, control) };
    return latest.methods;
  }

  app.decorateRequest("refusal");
  // Getters, because a local caller's Unix user is known only just before the handler.
  app.decorateRequest("actor", {
    getter() {
      return actorOf(control, this);
    },
  });
  app.decorateRequest("callerControl", {
    getter() {
      const { actor, restricted } = this;
      const isPerson = control.checksAccount(actor);
      if (restricted === undefined && !isPerson) return unrestricted(actor);
      const allowed = overlay(control, restricted);
      const personal = isPerson ? control.asPerson(actor, allowed) : undefined;
      return { ...restricted, ...personal, ...control.actingAs(actor, overlay(allowed, personal)) };
    },
  });
  app.addHook("onRequest", (request, _reply, done) => {
    const reference = request.actor.own && !isReading(request) ? taskIdOf(request) : undefined;
    if (reference === undefined) done();
    else callbackify(requireOwn)(request, reference, done);
  });
}

/**
 * Keeps a caller out of another person's task in the path, unless the route has `isForOthers`.
 * Register it before `enforceRestrictions`, which does not know whose keys to look up.
 */
export function keepTasksPrivate(app: FastifyInstance, control: PeopleControl): void {
  async function admit(request: FastifyRequest, reference: string): Promise<void> {
    const { actor, routeOptions } = request;
    const isForGuests = routeOptions.config.contract?.isForGuests === true;
    const id = await control.admitToTask(actor, reference, isForGuests ? "public" : useOf(request));
    Object.assign(request.params as object, { id });
    if (!isForGuests) return;
    await control.admitToTask(actor, id, "any").catch((error) => admitAsGuest(request, error));
  }

  app.addHook("onRequest", (request, _reply, done) => {
    const reference = taskIdOf(request);
    if (reference === undefined || !control.checksAccount(request.actor)) done();
    else callbackify(admit)(request, reference, done);
  });
}

/** Throws the error, unless it is a refusal and the route has `isForGuests`. */
function admitAsGuest(request: FastifyRequest, error: unknown): void {
  const isRefusal = error instanceof BlanketError && error.code === "SCOPE_EXCEEDED";
  if (!isRefusal || request.routeOptions.config.contract?.isForGuests !== true) throw error;
  request.refusal ??= error;
}

function useOf({ routeOptions, query }: FastifyRequest): TaskUse {
  const { isForOthers, isForRestricted } = routeOptions.config.contract ?? {};
  if (isForOthers && !Object.hasOwn(query ?? {}, "item")) return "public";
  return isForRestricted ? "restricted" : "any";
}

/** A task without limits names itself. It has every right anyway, so that needs no proof. */
function actorOf(control: OwnerControl, request: FastifyRequest): Actor {
  const { caller, unixUser, headers } = request;
  const task = String(headers["blanket-task"]);
  const from = isTaskId(task) && { task };
  if (caller?.kind === "token") return { ...from, ...caller };
  const account = caller?.kind === "local" ? caller.account : undefined;
  if (account !== undefined) return { ...from, owner: account, account };
  const inherited = control.ownerOf(task);
  if (inherited !== undefined) return { ...from, owner: inherited };
  return {
    ...from,
    owner: unixUser?.name ?? submitterOf(request),
    isLocal: caller?.kind === "local",
  };
}
