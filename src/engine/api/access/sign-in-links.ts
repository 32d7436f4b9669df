import { isValid, type LinkIssuer } from "../../../core/access/access-token.ts";
import { isSameSecret } from "../../../core/access/credential.ts";
import type { NewToken } from "../../../core/access/new-token.ts";
import type { NewLink } from "../../../core/access/sign-in-link.ts";
import type { CreatedToken } from "../../../core/access/token-view.ts";
import { BlanketError } from "../../../core/errors.ts";
import { hexOf } from "../../../core/ids.ts";
import { limits } from "../../../core/limits.ts";
import { rfc3339 } from "../../../core/rfc3339.ts";
import type { LinkControl } from "../../../ports/control/access.ts";
import type { Tokens } from "../../access/tokens.ts";
import { createKeyedQueue } from "../../base/keyed-queue.ts";
import type { EngineOptions, EnginePorts } from "../../base/ports.ts";

interface LinkDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly tokens: Tokens;
  readonly assertCanCreate: (token: NewToken) => Promise<void>;
  readonly createToken: (token: NewToken, createdBy: string) => Promise<CreatedToken>;
}

interface Link extends Omit<NewLink, "caller"> {
  readonly issuer: LinkIssuer;
  readonly id: string;
  readonly code: string;
  /** Unix milliseconds, like `tokenExpiresAt`. */
  readonly expiresAt: number;
  /** The wall clock can be set back, and the monotonic one stops in a suspend, so both count. */
  readonly expiresAtMonotonic: number;
  readonly tokenExpiresAt: number;
}

/** Links are never stored or replicated, so only one node decides whether one has been used. */
export function createLinkApi(deps: LinkDeps): LinkControl {
  const links = new Set<Link>();
  const queue = createKeyedQueue<string>();

  /** Oldest first. */
  function usable(): readonly Link[] {
    for (const link of links) if (!isUsable(deps, link)) links.delete(link);
    return [...links];
  }

  return {
    async createLink(request) {
      await deps.assertCanCreate(request.rights);
      assertRoom(deps, request.rights.user);
      const link = newLink(deps, request, await issuerFor(deps, request));
      links.add(link);
      const own = usable().filter(({ rights }) => rights.user === request.rights.user);
      for (const old of own.slice(0, -limits.ownerLinksMax)) links.delete(old);
      return {
        id: link.id,
        code: link.code,
        expiresAt: rfc3339(link.expiresAt),
        tokenExpiresAt: rfc3339(link.tokenExpiresAt),
      };
    },
    hasLink: (id) => usable().some((link) => link.id === id),
    async redeemLink(code) {
      const link = usable().find((each) => isSameSecret(each.code, code));
      if (link === undefined) throw invalidLink();
      links.delete(link);
      const { rights, tokenExpiresAt: expiresAt, createdBy, issuer } = link;
      // One at a time, because a token counts only once it is on disk.
      return queue.run(rights.user, async () => {
        await assertStanding(deps, link);
        if (!isUsable(deps, link)) throw invalidLink();
        assertRoom(deps, rights.user);
        return deps.createToken({ ...rights, expiresAt, fromLink: true, issuer }, createdBy);
      });
    },
  };
}

async function issuerFor({ ports, options }: LinkDeps, { caller }: NewLink): Promise<LinkIssuer> {
  if (caller.kind === "token") return caller;
  const isInPasswd = await ports.logins?.isInPasswd(caller.userId);
  return { ...caller, node: options.nodeId, ...(isInPasswd && { isInPasswd }) };
}

async function assertStanding({ ports }: LinkDeps, { issuer, rights }: Link): Promise<void> {
  if (issuer.kind === "token") return;
  const standing = (await ports.logins?.standingOf(issuer, rights)) ?? "holds";
  if (standing === "holds") return;
  const problem =
    standing === "lost"
      ? `${issuer.name} has lost the rights that this sign-in link gives`
      : `this node cannot look up the rights of ${issuer.name}, who created this sign-in link`;
  throw new BlanketError("LINK_INVALID", `${problem}; get a new one with \`blanket web link\`.`);
}

function newLink(
  { ports: { clock, random }, tokens }: LinkDeps,
  { rights, createdBy }: NewLink,
  issuer: LinkIssuer,
): Link {
  const callerToken = issuer.kind === "token" ? tokens.get(issuer.id) : undefined;
  const latest = callerToken?.expiresAt ?? Infinity;
  return {
    rights,
    createdBy,
    issuer,
    id: hexOf(random.bytes(8)),
    code: hexOf(random.bytes(16)),
    expiresAt: Math.min(clock.now() + limits.linkLifeMs, latest),
    expiresAtMonotonic: clock.monotonic() + limits.linkLifeMs,
    tokenExpiresAt: Math.min(clock.now() + limits.linkTokenLifeMs, latest),
  };
}

function isUsable({ ports: { clock }, tokens }: LinkDeps, link: Link): boolean {
  if (clock.now() >= link.expiresAt || clock.monotonic() >= link.expiresAtMonotonic) return false;
  return link.issuer.kind === "user" || tokens.get(link.issuer.id)?.revoked === false;
}

/** Revoking the oldest token instead would bound nothing, because a revoked token is stored too. */
function assertRoom({ ports, tokens }: LinkDeps, user: string): void {
  const now = ports.clock.now();
  const unexpired = tokens.where(
    (token) => token.fromLink === true && token.user === user && now < (token.expiresAt ?? 0),
  );
  if (unexpired.length >= limits.ownerSignInsMax) {
    throw new BlanketError(
      "QUEUE_FULL",
      `${user} has reached the limit of ${limits.ownerSignInsMax} sign-ins with links in 30 days; sign in with an access token instead.`,
    );
  }
  const held = unexpired.filter((token) => isValid(token, now));
  if (held.length < limits.ownerLinkTokensMax) return;
  throw new BlanketError(
    "QUEUE_FULL",
    `${user} has reached the limit of ${limits.ownerLinkTokensMax} tokens from sign-in links; sign out in another browser, or have an admin revoke one with \`blanket token rm NAME\`.`,
  );
}

function invalidLink(): BlanketError {
  return new BlanketError(
    "LINK_INVALID",
    "this sign-in link has been used, has expired or is for another node; get a new one with `blanket web link`.",
  );
}
