import { isValid } from "../../../core/access/access-token.ts";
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
import type { EnginePorts } from "../../base/ports.ts";

interface LinkDeps {
  readonly ports: EnginePorts;
  readonly tokens: Tokens;
  readonly assertCanCreate: (token: NewToken) => Promise<void>;
  readonly createToken: (token: NewToken, createdBy: string) => Promise<CreatedToken>;
}

interface Link extends NewLink {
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
      const link = newLink(deps, request);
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
      const { rights, tokenExpiresAt: expiresAt, createdBy } = link;
      // One at a time, because a token counts only once it is on disk.
      return queue.run(rights.user, async () => {
        if (!isUsable(deps, link)) throw invalidLink();
        assertRoom(deps, rights.user);
        return deps.createToken({ ...rights, expiresAt, fromLink: true }, createdBy);
      });
    },
  };
}

function newLink({ ports: { clock, random }, tokens }: LinkDeps, request: NewLink): Link {
  const callerToken = request.callerToken ? tokens.get(request.callerToken) : undefined;
  const latest = callerToken?.expiresAt ?? Infinity;
  return {
    ...request,
    id: hexOf(random.bytes(8)),
    code: hexOf(random.bytes(16)),
    expiresAt: Math.min(clock.now() + limits.linkLifeMs, latest),
    expiresAtMonotonic: clock.monotonic() + limits.linkLifeMs,
    tokenExpiresAt: Math.min(clock.now() + limits.linkTokenLifeMs, latest),
  };
}

function isUsable({ ports: { clock }, tokens }: LinkDeps, link: Link): boolean {
  if (clock.now() >= link.expiresAt || clock.monotonic() >= link.expiresAtMonotonic) return false;
  return link.callerToken === undefined || tokens.get(link.callerToken)?.revoked === false;
}

/**
 * Revoking the oldest token instead would bound nothing, because a person's revoked token is stored
 * for ever. It would also take the rights from that token's tasks.
 */
function assertRoom({ ports, tokens }: LinkDeps, user: string): void {
  const held = tokens.where(
    (token) => token.fromLink === true && token.user === user && isValid(token, ports.clock.now()),
  );
  if (held.length < limits.ownerLinkTokensMax) return;
  throw new BlanketError(
    "QUEUE_FULL",
    `${user} has reached the limit of ${limits.ownerLinkTokensMax} tokens from sign-in links; wait until one expires, or have an admin revoke one with \`blanket token rm NAME\`.`,
  );
}

function invalidLink(): BlanketError {
  return new BlanketError(
    "LINK_INVALID",
    "this sign-in link has been used, has expired or is for another node; get a new one with `blanket web link`.",
  );
}
