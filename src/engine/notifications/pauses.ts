import { limits } from "../../core/limits.ts";
import { afterFailure, nextTryAt, noPause, type Pause } from "../../core/notify/pause.ts";
import { Refusal, type RefusalTerms } from "../../ports/courier.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import { errorMessage } from "../base/session.ts";
import { channelNodes, type ChannelNodesDeps, isHeartbeat } from "../membership/channel-nodes.ts";

/** A person, or without `account` the channel's fixed addresses. */
export interface Destination {
  readonly name: string;
  readonly account: string | undefined;
}

export function destinationKey({ name, account }: Destination): string {
  return account === undefined ? name : `${name} for ${account}`;
}

export interface FailedTry {
  readonly kind: "failed";
  readonly error: string;
  readonly terms: RefusalTerms;
  readonly pauseMs: number;
}

type Try = { readonly kind: "sent" } | { readonly kind: "paused" } | FailedTry;

/**
 * This node's pauses. A channel has one, and each destination of a mail channel has another for
 * what the server says about its addresses. They are not stored, because a restart may bring
 * corrected settings.
 */
export interface ChannelPauses {
  /** `isRepeat` is set for a message that has failed before. */
  holds(destination: Destination, isRepeat: boolean): boolean;
  /** Whether the receiver has refused a message, and has accepted none since. */
  isRefusing(destination: Destination): boolean;
  /** Calls `send` unless the destination is paused. A channel makes one request at a time. */
  attempt(destination: Destination, isRepeat: boolean, send: () => Promise<void>): Promise<Try>;
  /** Ends all pauses of a channel whose test has succeeded. */
  resume(name: string): void;
  /** When that last happened, in the cluster's time, or 0. */
  resumedAt(name: string): number;
}

interface Channel {
  whole: Pause;
  /** By account. */
  readonly destinations: Map<string | undefined, Pause>;
  /** The person whose message caused the pause of the whole channel. */
  lastAccount?: string | undefined;
  resumedAt: number;
}

/** That person waits this much longer, so that the others get to probe too. Two polls. */
const yieldMs = 2_000;

export function createChannelPauses(deps: ChannelNodesDeps): ChannelPauses {
  const { clock } = deps.ports;
  const channels = new Map<string, Channel>();
  const requests = createKeyedQueue<string>();

  function channelNamed(name: string): Channel {
    const channel = channels.get(name) ?? { whole: noPause, destinations: new Map(), resumedAt: 0 };
    channels.set(name, channel);
    return channel;
  }

  function holds({ name, account }: Destination, isRepeat: boolean): boolean {
    const { whole, destinations, lastAccount } = channelNamed(name);
    const mustYield = isRepeat && account !== undefined && account === lastAccount;
    const wholeAt = nextTryAt(whole, isRepeat) + (mustYield ? yieldMs : 0);
    const ownAt = nextTryAt(destinations.get(account) ?? noPause, isRepeat);
    return clock.monotonic() < Math.max(wholeAt, ownAt);
  }

  return {
    holds,
    isRefusing({ name, account }) {
      const { whole, destinations } = channelNamed(name);
      return whole.refusals > 0 || (destinations.get(account) ?? noPause).refusals > 0;
    },
    attempt: (destination, isRepeat, send) =>
      requests.run(destination.name, async (): Promise<Try> => {
        if (holds(destination, isRepeat)) return { kind: "paused" };
        const channel = channelNamed(destination.name);
        try {
          await send();
        } catch (error) {
          return noteFailure(deps, channel, { ...destination, isRepeat }, error);
        }
        noteAccepted(channel, destination);
        return { kind: "sent" };
      }),
    resume(name) {
      const channel = channelNamed(name);
      channel.whole = noPause;
      channel.destinations.clear();
      channel.resumedAt = deps.members.time();
    },
    resumedAt: (name) => channelNamed(name).resumedAt,
  };
}

function noteAccepted(channel: Channel, { account }: Destination): void {
  channel.whole = noPause;
  channel.destinations.delete(account);
}

function noteFailure(
  deps: ChannelNodesDeps,
  channel: Channel,
  tried: Destination & { readonly isRepeat: boolean },
  thrown: unknown,
): FailedTry {
  const { name, account } = tried;
  const terms: RefusalTerms = thrown instanceof Refusal ? thrown.terms : {};
  const failed = { kind: "failed", error: errorMessage(thrown), terms } as const;
  const hasReached = (terms.accepted ?? []).length > 0;
  if (hasReached) noteAccepted(channel, tried);
  if (terms.isFinal) return { ...failed, pauseMs: 0 };
  const answer = terms.isLasting ? "refused" : "busy";
  const failure = {
    kind: thrown instanceof Refusal ? answer : "unreachable",
    retryAfterMs: terms.retryAfterMs ?? 0,
    isRepeat: tried.isRepeat || hasReached,
    turn: Math.max(0, channelNodes(deps, name).indexOf(deps.options.nodeId)),
    pauseMsMax: isHeartbeat(deps, name) ? limits.heartbeatAgeMsMax : limits.channelPauseMsMax,
  } as const;
  const now = deps.ports.clock.monotonic();
  const before = terms.isAboutMail ? channel.destinations.get(account) : channel.whole;
  const pause = afterFailure(before ?? noPause, failure, now);
  if (terms.isAboutMail) channel.destinations.set(account, pause);
  else {
    channel.whole = pause;
    channel.lastAccount = account;
  }
  return { ...failed, pauseMs: pause.repeatAt - now };
}
