import type { Bearer } from "../../src/core/access/caller.ts";
import type { TokenView } from "../../src/core/access/token-view.ts";
import { BlanketError } from "../../src/core/errors.ts";
import type { AccessControl } from "../../src/ports/control/access.ts";

/** Who may ask a {@link createFakeControl}. */
export interface FakeAccess extends AccessControl {
  /** Words that are good, and whom they stand for. */
  readonly bearers: Map<string, Bearer>;
}

/** It is always valid, and has an id, which a sign-in link records. */
export const adminToken = `blanket_access_${"a".repeat(16)}_${"b".repeat(64)}`;

/** AccessControl tokens in memory, whose secrets are their names. */
export function createFakeAccess(): FakeAccess {
  const bearers = new Map<string, Bearer>();
  bearers.set(adminToken, { kind: "token", name: "admin", scope: "admin", owner: "admin" });
  const tokens = new Map<string, TokenView>();
  return {
    bearers,
    bearerOf: (word) => bearers.get(word),
    bearerOfTask: (id) => bearers.get(id),
    wasIssued: (word) => word.startsWith("revoked"),
    createLink: async () => ({ id: "1", code: "2", expiresAt: "", tokenExpiresAt: "" }),
    hasLink: () => false,
    redeemLink: () => Promise.reject(new BlanketError("LINK_INVALID", "there is no such link.")),
    signOut: async () => ({ revoked: false, untold: [] }),
    accessTokens: () => [...tokens.values()],
    async createAccessToken({ scope, name = "token-1", lifeMs }, createdBy) {
      const createdAt = "2026-12-18T00:00:00Z";
      const expiresAt = lifeMs === undefined ? null : "2027-01-17T00:00:00Z";
      const token = { id: name, name, scope, createdAt, createdBy, expiresAt };
      tokens.set(name, token);
      bearers.set(name, { kind: "token", name, scope, owner: name });
      return { ...token, token: name, untold: ["badger"] };
    },
    async removeAccessToken(nameOrId) {
      const token = tokens.get(nameOrId);
      if (token === undefined) {
        throw new BlanketError("TOKEN_UNKNOWN", `there is no access token ${nameOrId}.`);
      }
      tokens.delete(nameOrId);
      bearers.delete(nameOrId);
      return { ...token, untold: [], schedules: [], tasks: [], taskCount: 0, unstopped: [] };
    },
  };
}
