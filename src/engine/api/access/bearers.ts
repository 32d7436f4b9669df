// Finds the caller behind a credential.

import { type AccessToken, isValid, isWithdrawn } from "../../../core/access/access-token.ts";
import type { Bearer } from "../../../core/access/caller.ts";
import { type Credential, isSameSecret, readCredential } from "../../../core/access/credential.ts";
import type { NewToken } from "../../../core/access/new-token.ts";
import { isLimited, ownerLimitsOf, type Rights } from "../../../core/access/owner.ts";
import { personOf } from "../../../core/access/person.ts";
import { canonicalText } from "../../../core/canonical.ts";
import { BlanketError } from "../../../core/errors.ts";
import { isTaskId } from "../../../core/ids.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import { isAdmin } from "../../../core/rights/privacy.ts";
import { rightsOfToken, storedLimits } from "../../../core/rights/rights.ts";
import type { BearerControl } from "../../../ports/control/access.ts";
import {
  credentialRights,
  isOwnCredential,
  type TaskCredentialDeps,
} from "../../access/task-credential.ts";
import { assertLoaded } from "../../base/session.ts";
import type { Runs } from "../../execution/runs.ts";
import { type TimeoutMaxDeps, timeoutMaxOf } from "../../membership/timeout-max.ts";
import type { Replica } from "../../replica/replica.ts";

interface BearerDeps extends TaskCredentialDeps, TimeoutMaxDeps {
  readonly runs: Runs;
  readonly replica: Replica;
}

export function createBearerApi(deps: BearerDeps): BearerControl {
  return {
    bearerOf(text) {
      const credential = readCredential(text);
      if (credential === undefined) return undefined;
      if (credential.kind !== "task") assertLoaded(deps);
      return credential.kind === "access"
        ? holderOf(deps, credential)
        : attemptOf(deps, credential);
    },
    bearerOfTask(id) {
      const task = isTaskId(id) ? recordOf(deps, id) : undefined;
      const rights = task && storedLimits(task.decided.spec);
      if (task === undefined || rights === undefined) return undefined;
      if (!areWithdrawn(deps, rights)) return bearerWith(deps, task, rights);
      throw new BlanketError(
        "TOKEN_INVALID",
        `this task has the rights of the token ${rights.name}, which was revoked; pass another with --token or BLANKET_TOKEN.`,
      );
    },
    wasIssued(text) {
      const credential = readCredential(text);
      if (credential === undefined) return false;
      if (credential.kind !== "access") return isOwnCredential(deps, credential);
      const token = deps.tokens.get(credential.id);
      return token !== undefined && hasSecret(deps, token, credential.secret);
    },
  };
}

function holderOf(deps: BearerDeps, { id, secret }: Credential): Bearer | undefined {
  const { tokens, ports, session, options } = deps;
  const token = tokens.get(id);
  if (token === undefined) {
    if (!session.isSyncing) return undefined;
    throw new BlanketError(
      "NODE_SYNCING",
      `${options.name} has just joined and does not have all access tokens yet; try again in a moment, or use another node.`,
    );
  }
  if (!hasSecret(deps, token, secret) || !isValid(token, ports.clock.now())) return undefined;
  assertIssuerAlive(deps, token);
  const { name, scope, types, fromLink, user: owner = name } = token;
  const holder = {
    kind: "token",
    name,
    scope,
    owner,
    ...personOf(token),
    ...(types && { types }),
    ...(fromLink && { fromLink }),
  } as const;
  if (!passesOnRights(deps, token)) return holder;
  return { ...holder, ...ownerLimitsOf(token), rights: rightsOfToken(token) };
}

/** Only the node that issued a link can tell whether its Unix user still has their rights. */
function assertIssuerAlive({ members }: BearerDeps, { name, issuer }: AccessToken): void {
  if (issuer?.kind !== "user" || members.isAlive(issuer.node)) return;
  const node = members.nameOf(issuer.node);
  const message = `the token ${name} works only while ${node} is up, which checks the rights of ${issuer.name}; wait for it, or sign in with \`blanket web link\` on another node.`;
  throw new BlanketError("NODE_AWAY", message, { node });
}

/** Whether the token's work must store its rights, because some limit follows from them. */
function passesOnRights(deps: BearerDeps, token: AccessToken): boolean {
  if (isLimited(token) || token.types !== undefined) return true;
  return !isAdmin(token) && timeoutMaxOf(deps) !== undefined;
}

function attemptOf(
  deps: BearerDeps,
  credential: Exclude<Credential, { kind: "access" }>,
): Bearer | undefined {
  const { kind, id, attempt } = credential;
  if (!deps.runs.has(id, attempt) || !isOwnCredential(deps, credential)) return undefined;
  if (kind === "task") return { kind, id };
  const task = recordOf(deps, id);
  const rights = task && credentialRights(deps, task);
  if (!task || !rights || areWithdrawn(deps, rights)) return undefined;
  return { ...bearerWith(deps, task, rights), ...personOf(task.decided.spec) };
}

function recordOf({ replica }: BearerDeps, id: TaskRecord["id"]): TaskRecord | undefined {
  return replica.live(id)?.working ?? replica.rows.get(id)?.record;
}

/** Neither an expiry nor a sign-out ends the work that a token has started. */
function areWithdrawn({ tokens }: BearerDeps, rights: Rights): boolean {
  const token = rights.token === undefined ? undefined : tokens.get(rights.token);
  return token !== undefined && isWithdrawn(token);
}

function bearerWith({ replica }: BearerDeps, task: TaskRecord, rights: Rights): Bearer {
  const { token: _id, ...allowed } = rights;
  return { kind: "token", ...allowed, owner: replica.rows.ownerOf(task), task: task.id, rights };
}

function hasSecret(deps: BearerDeps, token: AccessToken, secret: string): boolean {
  return isSameSecret(hashOf(deps, secret, token), token.hash);
}

/**
 * The hash covers the token's limits. A version that ignores one of them computes another hash, and
 * rejects the token instead of granting it too much.
 */
export function hashOf(
  { ports }: Pick<BearerDeps, "ports">,
  secret: string,
  token: NewToken,
): string {
  const limited = [
    ...(token.types ?? []),
    ...Object.entries({ ...ownerLimitsOf(token), ...personOf(token) }),
  ];
  return ports.hash(canonicalText(["access token", secret, ...limited]));
}
