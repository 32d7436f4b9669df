import type { LinkUser } from "../core/access/access-token.ts";
import type { NewToken } from "../core/access/new-token.ts";

/** `unknown` if a lookup failed, or if a directory service may not be up yet. */
export type Standing = "holds" | "lost" | "unknown";

/** The rights that this node gives to the Unix users of its machine. No method rejects. */
export interface Logins {
  isInPasswd(userId: number): Promise<boolean>;
  /** Whether the user still has the rights that they gave to a sign-in link. */
  standingOf(user: LinkUser, rights: Pick<NewToken, "scope" | "account">): Promise<Standing>;
}
