import { BlanketError } from "../../core/errors.ts";
import { handleMessage } from "./handle-message.ts";
import type { HeldRun } from "./held-runs.ts";
import { createKeeperLink, type LinkOptions } from "./keeper-link.ts";
import type { RunnerState } from "./runner-state.ts";

/** Delay before trying to start a keeper again while runs are waiting for one. */
const retryMs = 5_000;
/** A keeper that dies sooner than this may be in a crash loop: restart with exponential backoff. */
const hastyLossMs = 1_000;
const firstPauseMs = 50;

/** Waits for the connection to an existing keeper. A new keeper starts in the background. */
export async function start(state: RunnerState, options: LinkOptions): Promise<void> {
  if (state.link !== undefined) return;
  state.link = createKeeperLink({ clock: state.clock, log: state.log }, options, {
    line: (line) => handleMessage(state, line),
    lost: (afterMs) => lost(state, afterMs),
  });
  try {
    if (await state.link.open(false)) opened(state);
    else ensure(state);
  } catch (error) {
    state.link = undefined;
    throw error;
  }
}

/** Disconnects from the keeper, drops all tracked runs and rejects pending inquiries. */
export async function disconnect(state: RunnerState): Promise<void> {
  const { link } = state;
  state.link = undefined;
  state.inbox = undefined;
  for (const run of state.held.all()) state.held.drop(run);
  state.unsettled.clear();
  state.isRecovered = false;
  state.inquiries.fail(
    new BlanketError(
      "KEEPER_UNAVAILABLE",
      "The node has disconnected from its keeper; restart the node.",
    ),
  );
  await link?.close();
}

/** Connects to a keeper, starting one if needed. Pending requests are then sent, or failed. */
export function ensure(state: RunnerState): void {
  const { link } = state;
  if (link === undefined || link.hello() !== undefined || state.isEnsuring) return;
  state.isEnsuring = true;
  void link.open(true).then(
    (isOpen) => {
      state.isEnsuring = false;
      if (link !== state.link) return;
      if (isOpen) opened(state);
      else ensure(state);
    },
    (error: BlanketError) => {
      state.isEnsuring = false;
      if (link === state.link) failed(state, error);
    },
  );
}

/** Sends queued requests, and asks about the runs that were sent to a previous keeper. */
function opened(state: RunnerState): void {
  const { link, held, inquiries } = state;
  for (const { id, attempt } of inquiries.open()) link?.say({ kind: "inquire", id, attempt });
  for (const name of state.acknowledged.splice(0)) link?.say({ kind: "acknowledge", ...name });
  for (const run of held.all()) {
    if (run.request === undefined) sayAgain(state, run);
    else sayStart(state, run);
  }
  if (state.isRecovered) sayRecovered(state);
}

/** A new keeper knows only what is in the journal, which may lack the latest stop or lease. */
function sayAgain({ link }: RunnerState, run: HeldRun): void {
  const { id, attempt, stopGraceMs, leaseUntilMs } = run;
  link?.say({ kind: "inquire", id, attempt });
  if (stopGraceMs !== undefined) link?.say({ kind: "stop", id, attempt, graceMs: stopGraceMs });
  if (leaseUntilMs !== undefined) link?.say({ kind: "extend", id, attempt, untilMs: leaseUntilMs });
}

/**
 * Sends the start request. A keeper without lease support would let a leased run outlive its lease,
 * so that keeper is replaced if it has no other runs. Otherwise the run is voided.
 */
export function sayStart(state: RunnerState, run: HeldRun): void {
  const { link, held, clock } = state;
  const { id, attempt, request, leaseUntilMs } = run;
  if (request === undefined) return;
  if (leaseUntilMs === undefined || link?.hello()?.leases === true) {
    run.request = undefined;
    const lease = leaseUntilMs === undefined ? {} : { leaseUntilMs };
    link?.say({ kind: "start", ...request, ...lease });
  } else if (held.count() === 1) {
    link?.renew();
    ensure(state);
  } else {
    const reason = "the keeper is an older version that cannot enforce leases";
    clock.after(0, () => held.take({ kind: "voided", id, attempt, reason }));
  }
}

/** Lets the keeper forget ended runs whose acknowledgement was lost in a crash. */
export function sayRecovered({ link, held, inquiries, unsettled }: RunnerState): void {
  const open = [...held.all(), ...inquiries.open(), ...unsettled.values()];
  link?.say({ kind: "recovered", open: open.map(({ id, attempt }) => ({ id, attempt })) });
}

function failed(state: RunnerState, error: BlanketError): void {
  const { held, inquiries, log, clock } = state;
  log.error(error.message, { error });
  inquiries.fail(error);
  for (const { id, attempt, request } of held.all()) {
    if (request !== undefined) held.take({ kind: "voided", id, attempt, reason: error.message });
  }
  if (held.count() > 0) clock.after(retryMs, () => ensure(state));
}

/** The next keeper recovers the runs from the journal. */
function lost(state: RunnerState, afterMs: number): void {
  state.log.warn("lost the keeper; its tasks keep running and a new keeper will look for them", {
    afterMs,
  });
  state.hastyLosses = afterMs > hastyLossMs ? 0 : state.hastyLosses + 1;
  if (state.hastyLosses === 0) return ensure(state);
  const pauseMs = Math.min(firstPauseMs * 2 ** state.hastyLosses, retryMs);
  state.clock.after(pauseMs, () => ensure(state));
}
