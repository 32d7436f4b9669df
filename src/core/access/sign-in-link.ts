// @see docs/security.md#sign-in-links

import { BlanketError } from "../errors.ts";
import { issuerIdByName } from "../older-data/link-issuer.ts";
import {
  type AccessToken,
  isWithdrawn,
  type LinkIssuer,
  type LinkUser,
  withdrawn,
} from "./access-token.ts";
import type { Caller } from "./caller.ts";
import type { NewToken } from "./new-token.ts";
import { type Actor, ownerLimitsOf } from "./owner.ts";
import { personOf } from "./person.ts";

/** Comes before the code. A browser sends no fragment, so the code reaches no proxy's log. */
export const linkFragment = "#link=";

export interface NewLink {
  readonly rights: NewToken & { readonly user: string };
  readonly createdBy: string;
  /** The access token that the caller presented, or else their Unix user. */
  readonly caller: Extract<LinkIssuer, { kind: "token" }> | ({ readonly kind: "user" } & LinkUser);
}

export interface IssuedLink {
  /** Grants nothing. A client asks for it to learn whether an address leads to the issuing node. */
  readonly id: string;
  readonly code: string;
  readonly expiresAt: string;
  readonly tokenExpiresAt: string;
}

/** The rights of a link: exactly those of its caller. @throws SCOPE_EXCEEDED */
export function linkRights(caller: Caller | undefined, actor: Actor): NewLink["rights"] {
  if (actor.task !== undefined)
    throw refusal("a task cannot create a sign-in link; run `blanket web link` in your own shell.");
  refuseRenewal(caller);
  const person = { user: actor.owner, ...personOf(actor) };
  if (caller?.kind === "local") return { ...person, scope: "admin" };
  if (caller?.kind === "token" && (caller.isLogin || caller.scope === "admin"))
    return { ...person, scope: caller.scope, ...ownerLimitsOf(caller) };
  throw unknownUser();
}

/** Whose rights the link will depend on. @throws SCOPE_EXCEEDED */
export function linkCaller(
  tokenId: string | undefined,
  user: LinkUser | undefined,
  hasLocalToken: boolean,
): NewLink["caller"] {
  if (tokenId !== undefined) return { kind: "token", id: tokenId };
  if (user === undefined) throw unknownUser();
  const { name, userId } = user;
  return { kind: "user", name, userId, ...(hasLocalToken && { hasLocalToken }) };
}

function unknownUser(): BlanketError {
  return refusal(
    "this node cannot tell which Unix user you are; pass an admin token with --token or BLANKET_TOKEN.",
  );
}

/** Undefined if the token is not from a link, or if its issuer was not recorded. */
export function issuerOf(
  token: AccessToken,
  tokens: readonly AccessToken[],
): LinkIssuer | undefined {
  if (token.fromLink !== true || token.issuer !== undefined) return token.issuer;
  const id = issuerIdByName(token, tokens);
  return id === undefined ? undefined : { kind: "token", id };
}

/** Those of `tokens` that came from the links of the tokens with these ids. */
export function fromLinksOf(
  ids: ReadonlySet<string>,
  tokens: readonly AccessToken[],
): readonly AccessToken[] {
  return tokens.filter((token) => {
    const issuer = issuerOf(token, tokens);
    return issuer?.kind === "token" && ids.has(issuer.id);
  });
}

/** The revocations that follow from those in `tokens`. A link's token issues no links itself. */
export function impliedRevocations(tokens: readonly AccessToken[]): readonly AccessToken[] {
  const revoked = new Set(tokens.filter((token) => token.revoked).map(({ id }) => id));
  return fromLinksOf(revoked, tokens)
    .filter((token) => !isWithdrawn(token))
    .map(withdrawn);
}

/** Keeps a link's token from replacing itself before it expires. @throws SCOPE_EXCEEDED */
export function refuseRenewal(caller: Caller | undefined): void {
  if (caller?.kind !== "token" || !caller.fromLink) return;
  throw refusal(
    `the token ${caller.name} comes from a sign-in link, so it cannot create links or tokens; run the command on the node's machine without it.`,
  );
}

function refusal(message: string): BlanketError {
  return new BlanketError("SCOPE_EXCEEDED", message);
}
