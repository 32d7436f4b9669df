import type { Socket } from "node:net";

import type { FastifyInstance, FastifyRequest } from "fastify";

import { connectionOf } from "../../../config/connection-owner.ts";
import { isSameSecret } from "../../../core/access/credential.ts";
import { isOwner, type Owners, type UnixUser } from "../../../core/access/local-access.ts";
import { assert, BlanketError } from "../../../core/errors.ts";
import { originOf, isFromOwnMachine } from "../caller-address.ts";
import { createOwnerLookup } from "./socket-owner.ts";

declare module "fastify" {
  interface FastifyRequest {
    /** The owner of a local caller's socket, if it was looked up and found. */
    unixUser: UnixUser | undefined;
    /** Looks up `unixUser` for a request that turns out to need its owner. */
    identifyLocalCaller(): Promise<void>;
  }
}

/** The token in the data directory, which gives the node's user a way in on every system. */
interface LocalToken {
  readonly token: string;
  readonly tokenPath: string;
}

/** Decides which callers on the node's own machine need no access token. */
export type LocalPolicy = {
  /** Never rejects. */
  readonly userOf: (userId: number) => Promise<UnixUser>;
  /** Set with `accounts`, which checks the user behind a task's credential in every mode. */
  readonly accounts?: { readonly isListed: (user: UnixUser) => boolean; readonly owners: Owners };
} & (
  | { readonly mode: "all" }
  | ({ readonly mode: "owner"; readonly owners: Owners; readonly nodeUser: string } & LocalToken)
  | ({ readonly mode: "token" } & LocalToken)
);

/** Sets `unixUser`. Add this hook before the one that admits callers. */
export function identifyUnixUsers(app: FastifyInstance, policy: LocalPolicy): void {
  const findOwner = createOwnerLookup();
  const owners = new WeakMap<Socket, Promise<number | undefined>>();

  /** A task calls the node's own address, which need not be loopback. */
  const isNearby = ({ raw }: FastifyRequest) =>
    policy.accounts ? isFromOwnMachine(raw) : originOf(raw).isLocal;

  async function identify(request: FastifyRequest, proceed: () => void): Promise<void> {
    const { socket } = request.raw;
    const owner = owners.get(socket) ?? findOwner(connectionOf(socket));
    owners.set(socket, owner);
    const userId = await owner;
    if (userId !== undefined) request.unixUser = await policy.userOf(userId);
    proceed();
  }

  app.decorateRequest("unixUser");
  app.decorateRequest("identifyLocalCaller", async function (this: FastifyRequest) {
    if (this.caller?.kind === "local" && this.unixUser === undefined)
      await identify(this, () => undefined);
  });
  app.addHook("onRequest", (request, _reply, done) => {
    if (!needsUser(policy, request) || !isNearby(request)) return done();
    // Drop the request if its connection is gone: another user's socket may have taken the port,
    // and a handler would wait for a close event that has passed.
    void identify(request, () => request.raw.socket.destroyed || done());
  });
  // After the body has been read, so that a caller need not wait for the response.
  app.addHook("preHandler", (request, _reply, done) => {
    if (request.unixUser === undefined && needsOwner(request)) void identify(request, done);
    else done();
  });
}

/**
 * A lookup may read a table of all TCP sockets, so it is made only to admit or to audit a request,
 * or to find its owner. With `all`, only changes that need the scope `admin` are audited so.
 */
function needsUser({ mode, accounts }: LocalPolicy, request: FastifyRequest): boolean {
  const { method, headers, routeOptions } = request;
  const { scope = "admin", isForTasks, isOpen, isHealthCheck } = routeOptions.config.contract ?? {};
  if (accounts) return true;
  if (isOpen === true || isHealthCheck === true) return false;
  if (routeOptions.config.contract?.isWebSocket === true) return true;
  const isAudited = method !== "GET" && method !== "HEAD" && isForTasks !== true;
  const hasToken = /^bearer +\S+ *$/i.test(headers.authorization ?? "");
  if (mode === "all") return isAudited && scope === "admin";
  return isAudited || (mode === "owner" && !hasToken);
}

function needsOwner({ caller, method, routeOptions, query }: FastifyRequest): boolean {
  if (caller?.kind !== "local" || routeOptions.config.contract?.isOpen === true) return false;
  if (method !== "GET") return routeOptions.config.contract?.isForTasks !== true;
  return routeOptions.url === "/whoami" || Object.hasOwn(query ?? {}, "mine");
}

/**
 * Whether `owner` takes the request for that of a proxy, whose Unix user says nothing about its
 * clients. By default, nginx adds no forwarding header, but speaks HTTP/1.0. Browsers, curl and
 * HTTP libraries do not.
 */
export function isUnmarkedProxy(policy: LocalPolicy, { raw }: FastifyRequest): boolean {
  return policy.mode === "owner" && raw.httpVersion === "1.0";
}

/** Whether a local caller has full rights without a token. An unknown user does not. */
export function isTrusted(policy: LocalPolicy, { unixUser }: FastifyRequest): boolean {
  if (policy.mode !== "owner") return policy.mode === "all";
  return unixUser !== undefined && isOwner(policy.owners, unixUser);
}

/** The name of a local caller whom `accounts` lists. */
export function accountOf(
  { accounts }: LocalPolicy,
  { unixUser }: FastifyRequest,
): string | undefined {
  return unixUser && accounts?.isListed(unixUser) ? unixUser.name : undefined;
}

/**
 * Whether the caller is not the Unix user that runs the tasks of `account`. A caller of unknown
 * user passes only without `accounts`.
 */
export function isOtherUser(
  policy: LocalPolicy,
  request: FastifyRequest,
  account: string | undefined,
): boolean {
  if (account !== undefined) return accountOf(policy, request) !== account;
  const { unixUser } = request;
  if (unixUser === undefined) return policy.accounts !== undefined;
  const owners = policy.mode === "owner" ? policy.owners : policy.accounts?.owners;
  return (
    owners !== undefined && unixUser.userId !== owners.taskUserId && !isOwner(owners, unixUser)
  );
}

/** Whether this is the token that the node keeps in its data directory. */
export function isLocalToken(policy: LocalPolicy, text: string): boolean {
  return policy.mode !== "all" && isSameSecret(text, policy.token);
}

export function localTokenRequired(policy: LocalPolicy, request: FastifyRequest): BlanketError {
  return new BlanketError("TOKEN_REQUIRED", whyRefused(policy, request));
}

function whyRefused(policy: LocalPolicy, request: FastifyRequest): string {
  const pass = "pass it with --token or BLANKET_TOKEN";
  assert(policy.mode !== "all", "a node that admits every local user has refused one");
  const readToken = `the node's user can read one from ${policy.tokenPath}, and ${pass}`;
  if (policy.mode === "token")
    return `this node has local_access = "token", so every request needs a token; ${readToken}.`;
  if (isUnmarkedProxy(policy, request))
    return `a request in HTTP/1.0 counts as one through a proxy, so it needs an access token; create one on the node's machine with \`blanket token create\`, and ${pass}.`;
  const name = request.unixUser?.name;
  if (name === undefined)
    return `this node cannot find the Unix user of this connection, so the request needs a token; ${readToken}.`;
  if (policy.accounts)
    return `user ${name} is not listed in this node's accounts; ask an admin to add you, or get an access token and ${pass}.`;
  const { nodeUser } = policy;
  return [
    `this node belongs to ${nodeUser}, so user ${name} needs an access token.`,
    `Ask ${nodeUser} to run \`blanket token create --scope submit --user ${name}\`, which lets you run commands as the node's user, and ${pass}.`,
    "For a node of your own, run `blanket node --http 127.0.0.1:8783 --listen 127.0.0.1:0`, and set BLANKET_URL to the address that it prints.",
  ].join(" ");
}
