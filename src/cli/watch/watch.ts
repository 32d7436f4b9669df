import { setTimeout as sleep } from "node:timers/promises";

import type { Client } from "../../client/client.ts";
import { mayPass } from "../../client/failures.ts";
import { BlanketError } from "../../core/errors.ts";
import { harmless } from "../../present/harmless.ts";
import { createNotifier, type Notifier } from "./notifier.ts";
import { onPage, type PageSize, type Terminal } from "./terminal-page.ts";

/** Fetches and renders the data of a full-screen view. */
export interface View<Seen> {
  look(now: number): Promise<Seen>;
  /** Returns at most `rows` lines. */
  lines(seen: Seen, page: PageSize & { readonly now: number }): readonly string[];
}

/** Redraw interval, which keeps ages current. Events trigger an earlier, rate-limited refresh. */
const drawEveryMs = 1_000;
const lookEveryMsMin = 250;
/** Also poll, because some changes, such as a start time passing, produce no event. */
const lookEveryMsMax = 5_000;
/** Delay before reopening the event stream. */
const listenAgainMs = 2_000;

/**
 * Keeps a view updated until `signal` aborts, refreshing when the node sends an event. During an
 * outage, shows the last data with an error line.
 * @throws any permanent error, and NODE_UNREACHABLE if the first request fails
 */
export async function watch<Seen>(
  client: Pick<Client, "events" | "close">,
  view: View<Seen>,
  terminal: Terminal,
  signal: AbortSignal,
): Promise<void> {
  // A hanging request must not delay quitting.
  signal.addEventListener("abort", client.close, { once: true });
  const news = createNotifier();
  let last = await look(view);
  void listen(client, news, signal);
  await onPage(terminal, async (draw) => {
    while (!signal.aborted) {
      const isOld = Date.now() - last.at >= lookEveryMsMax;
      if (news.hasRung() || isOld) last = await lookAgain(view, last);
      draw(linesOf(view, last, terminal.size()));
      await pause(lookEveryMsMin, signal);
      await Promise.race([news.rung(), pause(drawEveryMs - lookEveryMsMin, signal)]);
    }
  });
}

/** The last successful result, and the current error if there is one. */
interface Look<Seen> {
  readonly at: number;
  readonly seen: Seen;
  readonly problem?: string;
}

async function look<Seen>(view: View<Seen>): Promise<Look<Seen>> {
  const at = Date.now();
  return { at, seen: await view.look(at) };
}

async function lookAgain<Seen>(view: View<Seen>, last: Look<Seen>): Promise<Look<Seen>> {
  try {
    return await look(view);
  } catch (error) {
    if (!(error instanceof BlanketError && mayPass(error))) throw error;
    return { ...last, at: Date.now(), problem: error.message };
  }
}

function linesOf<Seen>(
  view: View<Seen>,
  { seen, problem }: Look<Seen>,
  page: PageSize,
): readonly string[] {
  const now = Date.now();
  if (problem === undefined) return view.lines(seen, { ...page, now });
  const lines = view.lines(seen, { ...page, now, rows: page.rows - 1 });
  return [...lines, `blanket: ${harmless(problem)}`];
}

/** Notifies on every event, and periodically while the event stream is down. */
async function listen(
  client: Pick<Client, "events">,
  { ring }: Notifier,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      const events = client.events(undefined, signal);
      while ((await events.next()).done !== true) ring();
    } catch {
      // The refresh that this triggers reports the error.
      ring();
    }
    await pause(listenAgainMs, signal);
  }
}

/** Returns early, without an error, if the signal aborts. */
async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await sleep(ms, undefined, { signal }).catch(() => undefined);
}
