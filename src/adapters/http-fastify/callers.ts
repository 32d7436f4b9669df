import type { FastifyInstance, FastifyRequest } from "fastify";

import { callerName, type Caller } from "../../core/access/caller.ts";
import { createRateLimit, type RateLimit } from "../../core/access/rate-limit.ts";
import { covers } from "../../core/access/scope.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import type { Clock } from "../../ports/clock.ts";
import type { AccessControl } from "../../ports/control/access.ts";
import type { Log } from "../../ports/log.ts";
import { networkOf, originOf, type Origin } from "./caller-address.ts";

declare module "fastify" {
  interface FastifyRequest {
    /** Undefined where it was refused before that was known. */
    caller: Caller | undefined;
    /** Kept, since a connection that has closed has none. */
    callerAddress: string;
  }
}

export interface CallerOptions {
  /** Let callers from other machines in without a token. */
  readonly insecure: boolean;
  /** Change nothing for anybody. */
  readonly readOnly: boolean;
  /** Requests a second from one address of another machine; 0 is no limit. */
  readonly requestsPerSecondMax: number;
}

interface Deps {
  readonly control: Pick<AccessControl, "bearerOf">;
  readonly clock: Clock;
  readonly log: Log;
}

interface Door extends Deps, CallerOptions {
  readonly wrongTokens: RateLimit;
  readonly requests: RateLimit;
}

/** Finds out of each request who asks, and refuses those who may not. */
export function admitCallers(app: FastifyInstance, deps: Deps, options: CallerOptions): void {
  const { requestsPerSecondMax: countMax } = options;
  const door: Door = {
    ...deps,
    ...options,
    wrongTokens: createRateLimit(wrongTokens, limits.callersCountedMax),
    requests: createRateLimit({ countMax, windowMs: 1_000 }, limits.callersCountedMax),
  };
  app.decorateRequest("caller");
  app.decorateRequest("callerAddress", "");
  app.addHook("onRequest", (request, reply, done) => {
    try {
      admit(door, request);
    } catch (error) {
      if (error instanceof BlanketError && error.code.startsWith("TOKEN_")) {
        reply.header("www-authenticate", "Bearer");
      }
      done(error as Error);
      return;
    }
    done();
  });
}

/** Who submits, in tasks. */
export function submitterOf({ caller }: FastifyRequest): string {
  return caller === undefined ? "" : callerName(caller);
}

/**
 * Keeps from those whom `--insecure` alone lets in what would outlast it: who may join, and ask.
 * @throws CALLER_FOREIGN
 */
export function refuseAnybody({ caller }: FastifyRequest): void {
  if (caller?.kind !== "anybody") return;
  throw new BlanketError(
    "CALLER_FOREIGN",
    "who may join or ask is decided only on the node's own machine, or with an admin token; ask there, or make one there with `blanket token create --scope admin`.",
  );
}

function admit(door: Door, request: FastifyRequest): void {
  const origin = originOf(request.raw);
  const { address, isLocal } = origin;
  if (!isLocal && door.requestsPerSecondMax > 0) countRequest(door, address);
  const word = wordOf(request.headers.authorization);
  const caller =
    word === undefined ? withoutToken(door, request, isLocal) : withToken(door, word, origin);
  request.caller = caller;
  request.callerAddress = address;
  refuseOutOfScope(caller, request);
  if (door.readOnly && !isReading(request) && caller.kind !== "task") throw readOnly();
}

function countRequest({ requests, clock }: Door, address: string): void {
  const [place, now] = [networkOf(address), clock.monotonic()];
  const waitMs = requests.waitMs(place, now);
  if (waitMs > 0) throw tooMany("this address sends more requests than are taken", waitMs);
  requests.count(place, now);
}

/** The word of `Authorization: Bearer WORD`; other schemes are for a proxy in front of the node. */
function wordOf(header: string | undefined): string | undefined {
  return /^bearer +(\S+) *$/i.exec(header ?? "")?.[1];
}

function withoutToken(
  { insecure }: Door,
  { routeOptions }: FastifyRequest,
  isLocal: boolean,
): Caller {
  if (isLocal) return { kind: "local" };
  if (insecure || routeOptions.config.contract?.isOpen === true) return { kind: "anybody" };
  throw new BlanketError(
    "TOKEN_REQUIRED",
    "from another machine this node takes requests with an access token only; make one there with `blanket token create`, and give it with --token or BLANKET_TOKEN.",
  );
}

/** Ten a minute: nobody types more, and to guess 32 random bytes takes for ever anyway. */
const wrongTokens = { countMax: 10, windowMs: 60_000 };

/**
 * Callers on this machine neither count nor wait: they need no token, and so have none to guess. A
 * proxy that does not say for whom it asks has everybody behind it at their address.
 */
function withToken(door: Door, word: string, { address, isLocal }: Origin): Caller {
  const { control, clock, log, wrongTokens: wrong } = door;
  const [place, now] = [networkOf(address), clock.monotonic()];
  const waitMs = isLocal ? 0 : wrong.waitMs(place, now);
  // Also for good ones: or whoever guesses would see that one is.
  if (waitMs > 0) throw tooMany("too many wrong access tokens came from this address", waitMs);
  const bearer = control.bearerOf(word);
  if (bearer !== undefined) return bearer;
  if (!isLocal) {
    wrong.count(place, now);
    if (wrong.waitMs(place, now) > 0) {
      log.warn("too many wrong access tokens from an address; it has to wait", { from: address });
    }
  }
  throw new BlanketError(
    "TOKEN_INVALID",
    "this access token is not good, or no longer; `blanket token ls` on the node's own machine lists those that are.",
  );
}

/** A route that says nothing takes `admin`: whoever forgets it opens nothing. */
function refuseOutOfScope(caller: Caller, { routeOptions, params, is404 }: FastifyRequest): void {
  const { scope = "admin", isForTasks, isOpen } = routeOptions.config.contract ?? {};
  if (isOpen === true) return;
  switch (caller.kind) {
    case "local":
    case "anybody":
      return;
    case "task":
      if (isForTasks === true && (params as { readonly id?: string }).id === caller.id) return;
      throw new BlanketError(
        "SCOPE_EXCEEDED",
        "the token of a task is for what that task says of itself; use an access token for all else.",
      );
    case "token":
      if (is404 || covers(caller.scope, scope)) return;
      throw new BlanketError(
        "SCOPE_EXCEEDED",
        `this takes an access token of scope ${scope}, and ${caller.name} has ${caller.scope}; make one with \`blanket token create --scope ${scope}\`.`,
        { scope },
      );
  }
}

function isReading({ method }: FastifyRequest): boolean {
  return method === "GET" || method === "HEAD" || method === "OPTIONS";
}

function readOnly(): BlanketError {
  return new BlanketError(
    "API_READ_ONLY",
    "this node was started with --read-only and changes nothing; ask another node.",
  );
}

function tooMany(why: string, waitMs: number): BlanketError {
  const retryAfterSeconds = Math.ceil(waitMs / 1_000);
  return new BlanketError("REQUESTS_TOO_MANY", `${why}; ask again in ${retryAfterSeconds} s.`, {
    retryAfterSeconds,
  });
}
