import {
  isValid,
  type AccessToken,
  signedOut,
  withdrawn,
} from "../../../core/access/access-token.ts";
import { reservedNames } from "../../../core/access/caller.ts";
import { credentialText } from "../../../core/access/credential.ts";
import type { NewToken } from "../../../core/access/new-token.ts";
import { isLimited, ownerLimitsOf } from "../../../core/access/owner.ts";
import { personOf } from "../../../core/access/person.ts";
import { fromLinksOf, issuerOf } from "../../../core/access/sign-in-link.ts";
import type { CreatedToken, RevokedToken, TokenView } from "../../../core/access/token-view.ts";
import { BlanketError } from "../../../core/errors.ts";
import { hexOf } from "../../../core/ids.ts";
import { limits } from "../../../core/limits.ts";
import { rfc3339 } from "../../../core/rfc3339.ts";
import type { AccessControl } from "../../../ports/control/access.ts";
import { assertIsolated } from "../../access/isolation.ts";
import { unconfinedNodes } from "../../access/task-rights.ts";
import { broadcastTokens } from "../../access/token-sync.ts";
import type { Tokens } from "../../access/tokens.ts";
import type { EnginePorts, EngineOptions } from "../../base/ports.ts";
import { assertReady, assertLoaded, type Session } from "../../base/session.ts";
import { hasAccount } from "../../execution/absent-accounts.ts";
import type { Runs } from "../../execution/runs.ts";
import type { Members } from "../../membership/members.ts";
import { createBearerApi, hashOf } from "./bearers.ts";
import { createLinkApi } from "./sign-in-links.ts";
import { tokenWork, type TokenWorkDeps } from "./token-work.ts";

interface AccessApiDeps extends TokenWorkDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
  readonly tokens: Tokens;
  readonly runs: Runs;
}

export function createAccessApi(deps: AccessApiDeps): AccessControl {
  const { tokens } = deps;
  return {
    ...createBearerApi(deps),
    ...createLinkApi({
      ports: deps.ports,
      options: deps.options,
      tokens,
      assertCanCreate: (token) => assertCanCreate(deps, token),
      createToken: (token, createdBy) => createToken(deps, token, createdBy),
    }),
    accessTokens() {
      assertLoaded(deps);
      const all = tokens.all();
      return all
        .filter(({ revoked }) => !revoked)
        .toSorted((a, b) => a.createdAt - b.createdAt)
        .map((token) => toView(deps, token, all));
    },
    createAccessToken: (token, createdBy) => createToken(deps, token, createdBy),
    removeAccessToken: (nameOrId, stoppedBy) => removeToken(deps, nameOrId, stoppedBy),
    async signOut(id) {
      assertReady(deps);
      const token = id === undefined ? undefined : tokens.get(id);
      if (token?.fromLink !== true) return { revoked: false, untold: [] };
      return { revoked: true, untold: await publish(deps, [signedOut(token)]) };
    },
  };
}

/** Stores the tokens. Resolves with the names of the nodes that have not confirmed them. */
async function publish(
  deps: AccessApiDeps,
  changed: readonly AccessToken[],
): Promise<readonly string[]> {
  await deps.tokens.merge(changed);
  return broadcastTokens(deps, changed);
}

async function removeToken(
  deps: AccessApiDeps,
  nameOrId: string,
  stoppedBy: string | undefined,
): Promise<RevokedToken> {
  assertReady(deps);
  const token = findToken(deps, nameOrId, stoppedBy !== undefined);
  const all = deps.tokens.all();
  const fromLinks = fromLinksOf(new Set([token.id]), all);
  const now = deps.ports.clock.now();
  const linkTokens = fromLinks.filter((each) => isValid(each, now)).map(({ name }) => name);
  // A node of an older release revokes only the tokens that it is sent.
  const revoked = [token, ...fromLinks].map(withdrawn);
  const untold = await publish(deps, revoked);
  const work = await tokenWork(deps, new Set(revoked.map(({ name }) => name)), stoppedBy);
  return {
    ...toView(deps, token, all),
    untold,
    ...(linkTokens.length > 0 && { linkTokens }),
    ...work,
  };
}

async function createToken(
  deps: AccessApiDeps,
  requested: NewToken,
  createdBy: string,
): Promise<CreatedToken> {
  await assertCanCreate(deps, requested);
  const { token, secret } = newToken(deps, requested, createdBy);
  const untold = await publish(deps, [token]);
  const text = credentialText({ kind: "access", id: token.id, secret });
  const unconfined = isLimited(token) ? unconfinedNodes(deps) : [];
  return {
    ...toView(deps, token, deps.tokens.all()),
    token: text,
    untold,
    ...(unconfined.length > 0 && { unconfined }),
  };
}

async function assertCanCreate(deps: AccessApiDeps, requested: NewToken): Promise<void> {
  assertReady(deps);
  if (requested.account !== undefined) await assertListed(deps, requested.account);
}

async function assertListed(deps: AccessApiDeps, account: string): Promise<void> {
  assertIsolated(deps);
  if (await hasAccount(deps.ports, account)) return;
  const message = `${JSON.stringify(account)} is not a user that accounts lists on ${deps.options.name}; fix the name, or create the token on a node that has that user.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "account" });
}

function newToken(
  deps: AccessApiDeps,
  { name, lifeMs, ...rights }: NewToken,
  createdBy: string,
): { readonly token: AccessToken; readonly secret: string } {
  const { ports, tokens } = deps;
  const id = hexOf(ports.random.bytes(8));
  const secret = hexOf(ports.random.bytes(32));
  const createdAt = ports.clock.now();
  const token = {
    id,
    name: name ?? `${rights.fromLink ? "web" : "token"}-${id.slice(0, 8)}`,
    ...rights,
    hash: hashOf(deps, secret, rights),
    createdAt,
    createdBy,
    ...(lifeMs === undefined ? {} : { expiresAt: createdAt + lifeMs }),
    revoked: false,
  };
  assertNameAvailable(deps, token.name);
  if (tokens.all().length < limits.accessTokensMax) return { token, secret };
  throw new BlanketError(
    "QUEUE_FULL",
    `the limit of ${limits.accessTokensMax} access tokens has been reached; revoked tokens count too, and a token with an expiry is deleted one day after it expires.`,
  );
}

/** Tasks and logs identify a caller by token name, so the name must be unambiguous. */
function assertNameAvailable({ tokens, ports }: AccessApiDeps, name: string): void {
  if (reservedNames.includes(name)) {
    throw new BlanketError(
      "FIELD_INVALID",
      `the name ${name} is reserved for callers without a token; choose another name.`,
      { field: "name" },
    );
  }
  const now = ports.clock.now();
  if (!tokens.all().some((token) => token.name === name && isValid(token, now))) return;
  throw new BlanketError(
    "TOKEN_EXISTS",
    `an access token named ${name} already exists; remove it with \`blanket token rm ${name}\`, or choose another name.`,
    { name },
  );
}

function findToken(
  { tokens, ports }: AccessApiDeps,
  nameOrId: string,
  withRevoked: boolean,
): AccessToken {
  const known = tokens.all().filter(({ revoked }) => withRevoked || !revoked);
  const named = known.filter(({ id, name }) => id === nameOrId || name === nameOrId);
  // An expired token is still listed, and a valid token may have reused its name.
  const valid = named.filter((token) => isValid(token, ports.clock.now()));
  const byPrefix = known.filter(({ id }) => id.startsWith(nameOrId));
  const found = [valid, named, byPrefix].find(({ length }) => length > 0) ?? [];
  const [only, second] = nameOrId === "" ? [] : found;
  if (only === undefined) {
    throw new BlanketError(
      "TOKEN_UNKNOWN",
      `there is no access token ${nameOrId}; \`blanket token ls\` lists all tokens.`,
      { token: nameOrId },
    );
  }
  if (second === undefined) return only;
  const candidates = found.map(({ id }) => id).slice(0, 3);
  throw new BlanketError(
    "ID_AMBIGUOUS",
    `several access tokens match ${nameOrId} (${candidates.join(", ")}); use the full id.`,
    { token: nameOrId, candidates },
  );
}

function issuerView(
  { tokens, members }: AccessApiDeps,
  token: AccessToken,
  all: readonly AccessToken[],
): NonNullable<TokenView["issuer"]> {
  const issuer = issuerOf(token, all);
  if (issuer === undefined) return { user: token.user ?? token.createdBy };
  if (issuer.kind === "token") return { token: tokens.get(issuer.id)?.name ?? token.createdBy };
  return { user: issuer.name, node: members.find(issuer.node)?.member.name ?? issuer.node };
}

function toView(deps: AccessApiDeps, token: AccessToken, all: readonly AccessToken[]): TokenView {
  const { id, name, scope, types, user, createdAt, createdBy, expiresAt } = token;
  return {
    id,
    name,
    scope,
    ...(types && { types }),
    ...(user && { user }),
    ...personOf(token),
    ...ownerLimitsOf(token),
    ...(token.fromLink && { fromLink: true, issuer: issuerView(deps, token, all) }),
    createdAt: rfc3339(createdAt),
    createdBy,
    expiresAt: expiresAt === undefined ? null : rfc3339(expiresAt),
  };
}
