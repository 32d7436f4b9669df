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
 * Tells all nodes of a token that is new, or revoked. Resolves with the names of those that have
 * not confirmed it: they find out by comparing digests, once they can be reached.
 */
export async function broadcastToken(
  { members, options }: TokenSyncDeps,
  token: AccessToken,
): Promise<readonly string[]> {
  const question = { kind: "learn-tokens", tokens: [token] } as const;
  const others = members.all().filter(({ member, status }) => {
    return status !== "left" && status !== "retired" && member.id !== options.nodeId;
  });
  const untold = others.map(async ({ member: { id, name } }) => {
    const answer = await members.rpc.call(id, question, limits.answerMsMax);
    return answer?.kind === "done" ? [] : [name];
  });
  return (await Promise.all(untold)).flat();
}

/** Learns what another node knows of access tokens, where that differs from what is known here. */
export async function learnTokens(
  deps: TokenSyncDeps,
  peer: NodeId,
  answerMs: number,
): Promise<void> {
  const { members, tokens } = deps;
  const theirs = members.find(peer)?.vitals?.tokens;
  if (theirs === undefined || theirs === tokens.digest()) return;
  let after = "";
  for (;;) {
    const question = { kind: "tokens", after } as const;
    const answer = await members.rpc.call(peer, question, answerMs);
    const last = answer?.kind === "tokens" ? answer.tokens.at(-1) : undefined;
    if (answer?.kind !== "tokens" || last === undefined || last.id <= after) return;
    await tokens.merge(answer.tokens);
    after = last.id;
  }
}

/** The tokens behind `after` in the order of their ids, as many as fit into an answer. */
export function tokensAfter({ tokens }: TokenSyncDeps, after: string): readonly AccessToken[] {
  const behind = tokens.all().filter(({ id }) => id > after);
  return behind.slice(0, frameSize(behind));
}
