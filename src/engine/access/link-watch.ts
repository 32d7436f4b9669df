// Only the node that issued a link can tell whether its Unix user still has their rights.
// @see docs/security.md#sign-in-links

import { type AccessToken, isValid, signedOut, withdrawn } from "../../core/access/access-token.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { createLifecycle, createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Members } from "../membership/members.ts";
import { broadcastTokens } from "./token-sync.ts";
import type { Tokens } from "./tokens.ts";

interface LinkWatchDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
  readonly tokens: Tokens;
}

/** Each lookup forks the daemon, and a cluster has many more people than admins. */
const peopleCheckMs = 30_000;

/** Revokes the tokens from links whose issuers have lost their rights. */
export function createLinkWatch(deps: LinkWatchDeps): Loop {
  const { clock } = deps.ports;
  const loops = createLifecycle();
  loops.add(createPeriodic(clock, limits.accountCacheMs, () => check(deps, isAdmin)));
  loops.add(createPeriodic(clock, peopleCheckMs, () => check(deps, (token) => !isAdmin(token))));
  return {
    start() {
      if (deps.ports.logins !== undefined) loops.start();
      void check(deps, () => true);
    },
    stop: () => loops.stop(),
  };
}

function isAdmin({ scope }: AccessToken): boolean {
  return scope === "admin";
}

async function check(deps: LinkWatchDeps, isDue: (token: AccessToken) => boolean): Promise<void> {
  const { ports, session, tokens } = deps;
  const now = ports.clock.now();
  const due = tokens.where((each) => each.fromLink === true && isValid(each, now) && isDue(each));
  const lost: AccessToken[] = [];
  for (const token of due) lost.push(...(await revocationOf(deps, token)));
  if (due.length === 0 || session.phase !== "ready") return;
  try {
    // Even an empty merge revokes the tokens whose issuers an older release has revoked.
    await tokens.merge(lost);
  } catch (error) {
    if (!(error instanceof BlanketError)) throw error;
    return ports.log.warn("could not revoke the tokens from sign-in links", { error });
  }
  for (const { name, user } of lost)
    ports.log.info("revoked a token, because the issuer of its link has no rights", { name, user });
  await broadcastTokens(deps, lost);
}

/** Empty if the token stays valid. */
async function revocationOf(
  { ports, options, members }: LinkWatchDeps,
  token: AccessToken,
): Promise<readonly AccessToken[]> {
  const { issuer } = token;
  if (issuer?.kind !== "user") return [];
  if (issuer.node === options.nodeId)
    return (await ports.logins?.standingOf(issuer, token)) === "lost" ? [withdrawn(token)] : [];
  // The user has lost nothing, so their tasks keep their rights.
  return members.find(issuer.node)?.status === "retired" ? [signedOut(token)] : [];
}

/** Revokes a token from a backup if no node of this cluster would watch its issuer. */
export function asRestored(
  { options, members }: Pick<LinkWatchDeps, "options" | "members">,
  token: AccessToken,
): AccessToken {
  const { issuer } = token;
  if (issuer?.kind !== "user" || issuer.node === options.nodeId) return token;
  return members.find(issuer.node) ? token : signedOut(token);
}
