// @see docs/security.md#sign-in-links

import { BlanketError } from "../errors.ts";
import type { Caller } from "./caller.ts";
import type { NewToken } from "./new-token.ts";
import { type Actor, ownerLimitsOf } from "./owner.ts";
import { personOf } from "./person.ts";

/** Comes before the code. A browser sends no fragment, so the code reaches no proxy's log. */
export const linkFragment = "#link=";

export interface NewLink {
  readonly rights: NewToken & { readonly user: string };
  readonly createdBy: string;
  /** The id of the access token that the caller presented. */
  readonly callerToken: string | undefined;
}

export interface IssuedLink {
  /** Grants nothing. A client asks for it to learn whether an address leads to the issuing node. */
  readonly id: string;
  readonly code: string;
  readonly expiresAt: string;
  readonly tokenExpiresAt: string;
}

/** The rights of a link: exactly those of its caller. @throws SCOPE_EXCEEDED */
export function linkRights(
  caller: Caller | undefined,
  actor: Actor,
  isUserKnown: boolean,
): NewLink["rights"] {
  if (actor.task !== undefined)
    throw refusal("a task cannot create a sign-in link; run `blanket web link` in your own shell.");
  refuseRenewal(caller);
  const person = { user: actor.owner, ...personOf(actor) };
  if (caller?.kind === "local" && isUserKnown) return { ...person, scope: "admin" };
  if (caller?.kind === "token" && (caller.isLogin || caller.scope === "admin"))
    return { ...person, scope: caller.scope, ...ownerLimitsOf(caller) };
  throw refusal(
    "this node cannot tell which Unix user you are; pass an admin token with --token or BLANKET_TOKEN.",
  );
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
