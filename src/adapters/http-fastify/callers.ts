import type { FastifyInstance, FastifyRequest } from "fastify";

import { callerName, type Caller } from "../../core/access/caller.ts";
import { readCredential } from "../../core/access/credential.ts";
import { isLimited, ownerLimitsOf } from "../../core/access/owner.ts";
import { createRateLimit, type RateLimit } from "../../core/access/rate-limit.ts";
import { covers, type Scope } from "../../core/access/scope.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { type CallerLimits, loginOf } from "../../core/rights/rights.ts";
import type { Clock } from "../../ports/clock.ts";
import type { BearerControl } from "../../ports/control/access.ts";
import type { Log } from "../../ports/log.ts";
import { isFromOwnMachine, networkOf, originOf, type Origin } from "./caller-address.ts";
import { createMdnsCheck } from "./guard.ts";
import {
  identifyUnixUsers,
  isLocalToken,
  isOtherUser,
  isTrusted,
  isUnmarkedProxy,
  localTokenRequired,
  type LocalPolicy,
  accountOf,
} from "./local/local-callers.ts";

declare module "fastify" {
  interface FastifyRequest {
    /** Undefined if the request was rejected before authentication. */
    caller: Caller | undefined;
    /** Saved here because a closed socket has no address. */
    callerAddress: string;
  }
}

export interface CallerOptions {
  /** Accept remote callers without a token. */
  readonly insecure: boolean;
  readonly local: LocalPolicy;
  /** Reject mutating requests. */
  readonly readOnly: boolean;
  /** The limit per remote address; 0 disables it. */
  readonly requestsPerSecondMax: number;
}

interface Deps {
  readonly control: BearerControl;
  readonly clock: Clock;
  readonly log: Log;
}

interface Door extends Deps, CallerOptions {
  readonly wrongTokens: RateLimit;
  readonly requests: RateLimit;
  readonly isMdnsName: ReturnType<typeof createMdnsCheck>;
}

/** Authenticates, authorizes and rate-limits every request. */
export function admitCallers(
  app: FastifyInstance,
  deps: Deps,
  options: CallerOptions & { readonly hostNames: readonly string[] },
): void {
  const { requestsPerSecondMax: countMax } = options;
  const door: Door = {
    ...deps,
    ...options,
    isMdnsName: createMdnsCheck(options.hostNames),
    wrongTokens: createRateLimit(wrongTokens, limits.callersCountedMax),
    requests: createRateLimit({ countMax, windowMs: 1_000 }, limits.callersCountedMax),
  };
  identifyUnixUsers(app, options.local);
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

/** The value for a task's `submittedBy`. */
export function submitterOf({ caller }: FastifyRequest): string {
  return caller === undefined ? "" : callerName(caller);
}

/** The id of the access token with which a request was admitted. */
export function tokenIdOf({ headers }: FastifyRequest): string | undefined {
  const credential = readCredential(wordOf(headers.authorization) ?? "");
  return credential?.kind === "access" ? credential.id : undefined;
}

/** Whether a request was admitted with the token in the node's data directory. */
export function hasLocalToken({ caller, headers }: FastifyRequest): boolean {
  return caller?.kind === "local" && wordOf(headers.authorization) !== undefined;
}

/** `--insecure` does not count, because it must not reveal secrets. */
export function isAdmin({ caller }: FastifyRequest): boolean {
  return caller?.kind === "local" || (caller?.kind === "token" && covers(caller.scope, "admin"));
}

/** Undefined if the caller has none. */
export function limitsOf({ caller }: FastifyRequest): CallerLimits | undefined {
  if (caller?.kind !== "token" || !isLimited(caller)) return undefined;
  return { scope: caller.scope, ...ownerLimitsOf(caller) };
}

/** Whether the token with which a request was admitted is no longer valid. */
export function isRevoked(
  control: Pick<BearerControl, "bearerOf" | "bearerOfTask">,
  { caller, headers }: FastifyRequest,
): boolean {
  if (caller?.kind !== "token" || caller.isLogin) return false;
  const word = wordOf(headers.authorization);
  try {
    return !(word === undefined ? control.bearerOfTask(caller.task ?? "") : control.bearerOf(word));
  } catch (error) {
    if (!(error instanceof BlanketError)) throw error;
    // Any other error says that the node cannot tell now, because it is reloading its store.
    return error.code === "TOKEN_INVALID" || error.code === "NODE_AWAY";
  }
}

/** Rejects callers that only `--insecure` admits. @throws CALLER_FOREIGN */
export function refuseAnybody({ caller }: FastifyRequest): void {
  if (caller?.kind !== "anybody") return;
  throw new BlanketError(
    "CALLER_FOREIGN",
    "even with --insecure, this request must come from the node's own machine or carry an admin token; create one there with `blanket token create --scope admin`.",
  );
}

function admit(door: Door, request: FastifyRequest): void {
  // Not counted by address either: behind a proxy, wrong signatures could lock out the sender.
  if (request.routeOptions.config.contract?.isHook) return;
  const origin = originOf(request.raw);
  const { address, isLocal } = origin;
  if (!isLocal && door.requestsPerSecondMax > 0) countRequest(door, address);
  const word = wordOf(request.headers.authorization);
  const caller =
    word === undefined ? withoutToken(door, request, isLocal) : withToken(door, word, origin);
  if (word !== undefined) refuseLeaked(door, request, caller);
  request.caller = caller;
  request.callerAddress = address;
  refuseOutOfScope(caller, request);
  if (door.readOnly && !isReading(request) && caller.kind !== "task") throw readOnly();
}

function countRequest({ requests, clock }: Door, address: string): void {
  const [place, now] = [networkOf(address), clock.monotonic()];
  const waitMs = requests.waitMs(place, now);
  if (waitMs > 0) throw tooMany("too many requests from this address", waitMs);
  requests.count(place, now);
}

/** Extracts the bearer token. Other schemes are ignored; they may be meant for a proxy. */
function wordOf(header: string | undefined): string | undefined {
  return /^bearer +(\S+) *$/i.exec(header ?? "")?.[1];
}

function withoutToken(door: Door, request: FastifyRequest, isLocal: boolean): Caller {
  const mayBeRebound = door.isMdnsName(request.headers.host);
  const caller = isLocal && !mayBeRebound ? localCaller(door, request) : undefined;
  if (caller !== undefined) return caller;
  const { insecure, local } = door;
  const { isOpen, isHealthCheck } = request.routeOptions.config.contract ?? {};
  const isPublic = isOpen === true || (isLocal && isHealthCheck === true);
  if (isPublic || (insecure && !mayBeRebound)) return { kind: "anybody" };
  if (mayBeRebound && (isLocal || insecure)) {
    throw new BlanketError(
      "TOKEN_REQUIRED",
      "requests to the machine's .local name need an access token, because any device on the network can claim that name; use localhost or an IP address, or add the name to host_names.",
    );
  }
  if (isLocal) throw localTokenRequired(local, request);
  throw new BlanketError(
    "TOKEN_REQUIRED",
    "requests from other machines need an access token; create one on the node's machine with `blanket token create`, and pass it with --token or BLANKET_TOKEN.",
  );
}

/** Undefined if the caller needs a token. */
function localCaller({ local, control }: Door, request: FastifyRequest): Caller | undefined {
  if (isUnmarkedProxy(local, request)) return undefined;
  const account = local.mode === "owner" ? accountOf(local, request) : undefined;
  if (!isTrusted(local, request)) return account === undefined ? undefined : loginOf(account);
  if (account !== undefined) return { kind: "local", account };
  // This limits the tasks that have no credential or do not send it, such as containers.
  const task = request.headers["blanket-task"];
  return (task ? control.bearerOfTask(String(task)) : undefined) ?? { kind: "local" };
}

/** A task that prints its variables shows its credential to everyone who can read its log. */
function refuseLeaked({ local }: Door, request: FastifyRequest, caller: Caller): void {
  if (caller.kind !== "token" || caller.task === undefined) return;
  if (isFromOwnMachine(request.raw) && !isOtherUser(local, request, caller.account)) return;
  throw new BlanketError(
    "TOKEN_INVALID",
    "BLANKET_SUBMITTER_TOKEN works only for the task's Unix user on the task's machine; use an access token.",
  );
}

/** Enough for typos. Guessing 32 random bytes is infeasible at any rate. */
const wrongTokens = { countMax: 10, windowMs: 60_000 };

/**
 * Local callers are exempt from the limit on invalid tokens: they share one address, so one user
 * could lock out all others. So could a client behind a proxy that omits X-Forwarded-For.
 */
function withToken(door: Door, word: string, { address, isLocal }: Origin): Caller {
  const { control, clock, log, wrongTokens: wrong } = door;
  const [place, now] = [networkOf(address), clock.monotonic()];
  const waitMs = isLocal ? 0 : wrong.waitMs(place, now);
  // Reject valid tokens too, or the response would reveal a correct guess.
  if (waitMs > 0) throw tooMany("too many invalid access tokens from this address", waitMs);
  if (isLocal && isLocalToken(door.local, word)) return { kind: "local" };
  const bearer = control.bearerOf(word);
  if (bearer !== undefined) return bearer;
  // A client that repeats a revoked token must not lock out the others at its address.
  if (!isLocal && !control.wasIssued(word)) {
    wrong.count(place, now);
    if (wrong.waitMs(place, now) > 0) {
      log.warn("rate-limiting an address after too many invalid access tokens", { from: address });
    }
  }
  throw new BlanketError(
    "TOKEN_INVALID",
    readCredential(word)?.kind === "submitter"
      ? "this task has ended, or the token that submitted it was revoked; pass a token with --token or BLANKET_TOKEN."
      : "the access token is invalid, expired or revoked; run `blanket token ls` on the node's machine to list the valid ones. To work there without a stored token, run `blanket context use local`.",
  );
}

/** A route without a scope requires `admin`, so that an omission never opens it. */
function refuseOutOfScope(caller: Caller, { routeOptions, params, is404 }: FastifyRequest): void {
  const { scope = "admin", isForTasks, isForLogins, isOpen } = routeOptions.config.contract ?? {};
  if (isOpen === true) return;
  switch (caller.kind) {
    case "local":
    case "anybody":
      return;
    case "task":
      if (isForTasks === true && (params as { readonly id?: string }).id === caller.id) return;
      throw new BlanketError(
        "SCOPE_EXCEEDED",
        "a task's token can only read that task and report its progress or checkpoint; use an access token for other requests.",
      );
    case "token":
      if (is404 || covers(caller.scope, scope)) return;
      if (isForLogins && caller.isLogin) return;
      throw new BlanketError("SCOPE_EXCEEDED", describeLackOf(scope, caller, isForLogins), {
        scope,
      });
  }
}

function describeLackOf(
  scope: Scope,
  caller: Extract<Caller, { kind: "token" }>,
  isForLogins = false,
): string {
  if (caller.isLogin)
    return `only an admin can do this, and ${caller.owner} is neither root nor in local_group; ask one, or use sudo.`;
  if (caller.task !== undefined)
    return `this request needs scope ${scope}, but this task has only scope ${caller.scope}; pass a token with --token or BLANKET_TOKEN.`;
  const lack = `this request needs scope ${scope}, but the token ${caller.name} has scope ${caller.scope}`;
  if (caller.account === undefined)
    return `${lack}; create one with \`blanket token create --scope ${scope}\`.`;
  return isForLogins
    ? `${lack}; run the command as ${caller.account} without a token, on a node's machine or with --url ssh://${caller.account}@HOST.`
    : `${lack}; ask an admin.`;
}

export function isReading({ method, routeOptions }: FastifyRequest): boolean {
  if (routeOptions.config.contract?.isWebSocket === true) return false;
  if (routeOptions.config.contract?.isReading === true) return true;
  return method === "GET" || method === "HEAD" || method === "OPTIONS";
}

export function readOnly(): BlanketError {
  return new BlanketError(
    "API_READ_ONLY",
    "this node was started with --read-only; send changes to another node.",
  );
}

function tooMany(why: string, waitMs: number): BlanketError {
  const retryAfterSeconds = Math.ceil(waitMs / 1_000);
  return new BlanketError("REQUESTS_TOO_MANY", `${why}; retry in ${retryAfterSeconds} s.`, {
    retryAfterSeconds,
  });
}
