import { setTimeout as sleep } from "node:timers/promises";

import { backoffMs } from "../../core/backoff.ts";
import { limits } from "../../core/limits.ts";
import { pluginProblem } from "../../core/plugin/plugin.ts";
import type { QueueOutcome } from "../../core/plugin/queue.ts";
import type { Log } from "../../ports/log.ts";
import type { Params, Session } from "../session.ts";
import type { Plugin, PluginListener } from "../supervisor.ts";
import { parseMessages, type QueueMessage } from "./messages.ts";
import { submitMessage, type QueueTarget, type Verdict } from "./submit-message.ts";

interface FeederDeps extends QueueTarget {
  readonly log: Log;
  readonly timeoutMs: number;
  /** False while the node may not know all of the cluster's types. */
  isReady(): boolean;
  start(listener: PluginListener): Plugin;
}

/** Submits the messages of a queue plug-in. @see docs/plugins-reference.md#queue-plug-ins */
export interface Feeder {
  /** @throws unless the plug-in has confirmed them */
  publish(outcomes: readonly QueueOutcome[]): Promise<void>;
  stop(): Promise<void>;
}

/** A message that has been received and not settled. Times are monotonic. */
interface InFlight {
  readonly message: QueueMessage;
  tries: number;
  nextAt: number;
}

/** One process of the plug-in. Its successor delivers the unsettled messages again. */
interface Feed {
  readonly deps: FeederDeps;
  readonly session: Session;
  readonly inFlight: Map<string, InFlight>;
  isOver: boolean;
}

/** Short, because a plug-in that handles one call at a time cannot publish while it waits. */
const waitMs = 250;
const retryMs = { first: 250, max: 10_000 };

export function startFeeder(deps: FeederDeps): Feeder {
  let current: Feed | undefined;
  const plugin = deps.start({
    ready(session) {
      const feed: Feed = { deps, session, inFlight: new Map(), isOver: false };
      current = feed;
      void session.ended.then(() => (feed.isOver = true));
      void run(feed);
      return undefined;
    },
  });
  return {
    async publish(outcomes) {
      const reply = await plugin.session()?.call("publish", { outcomes });
      if (reply?.kind === "result") return;
      if (reply === undefined) throw new Error(pluginProblem(plugin.status()));
      const cause = reply.kind === "down" ? reply.cause : `failed in publish: ${reply.message}`;
      throw new Error(`the plug-in ${deps.name} ${cause}`);
    },
    async stop() {
      if (current !== undefined) current.isOver = true;
      await plugin.stop();
    },
  };
}

async function run(feed: Feed): Promise<void> {
  while (!feed.isOver) {
    const startedAt = performance.now();
    const isBusy = feed.deps.isReady() && (await round(feed));
    // A plug-in need not wait in `receive`.
    const restMs = startedAt + waitMs - performance.now();
    if (!isBusy && restMs > 0) await sleep(restMs, undefined, { ref: false });
  }
}

/** Returns whether it settled a message. */
async function round(feed: Feed): Promise<boolean> {
  await receive(feed);
  if (feed.isOver) return false;
  const due = [...feed.inFlight.values()].filter(({ nextAt }) => nextAt <= performance.now());
  const tries: Promise<readonly [InFlight, Verdict]>[] = [];
  for (const [index, entry] of due.entries()) {
    const earlier = () => Promise.all(tries.slice(0, index));
    tries.push(submitMessage(feed.deps, entry.message, earlier).then((it) => [entry, it]));
  }
  return settle(feed, await Promise.all(tries));
}

async function receive(feed: Feed): Promise<void> {
  const { inFlight, session, deps } = feed;
  const limit = limits.submittedAtOnceMax - inFlight.size;
  if (limit === 0) return;
  const wait = Math.min(waitMs, Math.floor(deps.timeoutMs / 2));
  const result = await call(feed, "receive", { limit, wait_ms: wait });
  const messages = feed.isOver ? [] : parseMessages(result, limit);
  if (typeof messages === "string") {
    feed.isOver = true;
    return session.fail(messages);
  }
  for (const message of messages) {
    if (!inFlight.has(message.id)) inFlight.set(message.id, { message, tries: 0, nextAt: 0 });
  }
}

async function settle(
  feed: Feed,
  verdicts: readonly (readonly [InFlight, Verdict])[],
): Promise<boolean> {
  const { log, name: plugin } = feed.deps;
  const [accepted, rejected]: [object[], object[]] = [[], []];
  for (const [entry, verdict] of verdicts) {
    const { id } = entry.message;
    const { kind, ...fields } = verdict;
    if (kind === "later") {
      const delayMs = backoffMs(retryMs, entry.tries);
      Object.assign(entry, { tries: entry.tries + 1, nextAt: performance.now() + delayMs });
    } else {
      feed.inFlight.delete(id);
      (kind === "accepted" ? accepted : rejected).push({ id, ...fields });
    }
    const about = { plugin, messageId: id.slice(0, limits.keyBytesMax), ...fields };
    if (kind === "rejected") log.warn("rejected a queue's message", about);
    else if (kind === "later" && entry.tries === 1) log.warn("will retry a queue's message", about);
  }
  if (accepted.length + rejected.length === 0) return false;
  await call(feed, "settle", { accepted, rejected });
  return true;
}

/** After an error, it is unknown which messages the plug-in holds, so it starts afresh. */
async function call(feed: Feed, method: string, params: Params): Promise<unknown> {
  const reply = await feed.session.call(method, params);
  if (reply.kind === "result") return reply.result;
  if (reply.kind === "error") feed.session.fail(`failed in ${method}: ${reply.message}`);
  feed.isOver = true;
  return undefined;
}
