import { setTimeout as sleep } from "node:timers/promises";

import type { Client } from "../../client/client.ts";
import { mayPass } from "../../client/failures.ts";
import { BlanketError } from "../../core/errors.ts";
import { harmless } from "../present/width.ts";
import { createNotifier, type Notifier } from "./notifier.ts";
import { onPage, type PageSize, type Terminal } from "./terminal-page.ts";

/** What is looked at, and how it is shown. */
export interface View<Seen> {
  look(now: number): Promise<Seen>;
  /** At most `rows` of them. */
  lines(seen: Seen, page: PageSize & { readonly now: number }): readonly string[];
}

/** Ages are shown anew this often; what nodes tell is looked at sooner, but no sooner than that. */
const drawEveryMs = 1_000;
const lookEveryMsMin = 250;
/** Not everything is an event: times come, and nodes stop answering. */
const lookEveryMsMax = 5_000;
/** A node without events, or none at all, is asked again after this. */
const listenAgainMs = 2_000;

/**
 * Shows a view as it is, until `signal` aborts. The node is asked when it says that something has
 * happened; where it can't be asked, what was seen last stays with a line that says so.
 * @throws what the node refuses, and NODE_UNREACHABLE at the first look
 */
export async function watch<Seen>(
  client: Pick<Client, "events" | "close">,
  view: View<Seen>,
  terminal: Terminal,
  signal: AbortSignal,
): Promise<void> {
  // A question that nobody answers must not hold up who wants to leave.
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

/** What the node said last, and why it says nothing now. */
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

/** Rings whenever something has happened, and every now and then where no node tells. */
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
      // Why nothing is told is found out by the look that follows.
      ring();
    }
    await pause(listenAgainMs, signal);
  }
}

/** Ends early where the signal aborts, which is no error here. */
async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await sleep(ms, undefined, { signal }).catch(() => undefined);
}
