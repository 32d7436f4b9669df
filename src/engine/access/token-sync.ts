import type { AccessToken } from "../../core/access/access-token.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { frameSize } from "../base/frame-size.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import type { Tokens } from "./tokens.ts";

interface TokenSyncDeps {
  readonly options: EngineOptions;
  readonly members: Members;
  readonly tokens: Tokens;
}

/**
 * Sends new or revoked tokens to all nodes. Resolves with the names of those that did not confirm
 * them. They catch up by comparing token digests once they are reachable.
 */
export async function broadcastTokens(
  { members, options }: TokenSyncDeps,
  changed: readonly AccessToken[],
): Promise<readonly string[]> {
  const others = members.all().filter(({ member, status }) => {
    return status !== "left" && status !== "retired" && member.id !== options.nodeId;
  });
  const unconfirmed = others.map(async ({ member: { id, name } }) => {
    for (let rest = changed; rest.length > 0;) {
      const request = { kind: "learn-tokens", tokens: rest.slice(0, frameSize(rest)) } as const;
      const response = await members.rpc.call(id, request, limits.answerMsMax);
      if (response?.kind !== "done") return [name];
      rest = rest.slice(request.tokens.length);
    }
    return [];
  });
  return (await Promise.all(unconfirmed)).flat();
}

/** Fetches and merges a peer's access tokens if its token digest differs from this node's. */
export async function syncTokens(
  deps: TokenSyncDeps,
  peer: NodeId,
  timeoutMs: number,
): Promise<void> {
  const { members, tokens } = deps;
  const theirs = members.find(peer)?.vitals?.tokens;
  if (theirs === undefined || theirs === tokens.digest()) return;
  let after = "";
  for (;;) {
    const request = { kind: "tokens", after } as const;
    const response = await members.rpc.call(peer, request, timeoutMs);
    const last = response?.kind === "tokens" ? response.tokens.at(-1) : undefined;
    if (response?.kind !== "tokens" || last === undefined || last.id <= after) return;
    await tokens.merge(response.tokens);
    after = last.id;
  }
}

/** The next page of tokens: those with ids greater than `after`, up to one frame. */
export function tokensAfter({ tokens }: TokenSyncDeps, after: string): readonly AccessToken[] {
  const remaining = tokens.all().filter(({ id }) => id > after);
  return remaining.slice(0, frameSize(remaining));
}
