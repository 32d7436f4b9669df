import type { KeeperHello } from "../../contract/keeper/protocol.ts";
import { backoffMs } from "../../core/backoff.ts";
import { BlanketError } from "../../core/errors.ts";
import { version } from "../../core/version.ts";
import { handleMessage } from "./handle-message.ts";
import type { HeldRun } from "./held-runs.ts";
import { createKeeperLink, type KeeperLink } from "./keeper-link.ts";
import { differentSettings } from "./process-settings.ts";
import type { RunnerState } from "./runner-state.ts";
import { startLineOf } from "./start-line.ts";

/** Delay before trying to start a keeper again. */
const retryMs = 5_000;
/** A keeper that dies sooner than this may be in a crash loop: restart with exponential backoff. */
const hastyLossMs = 1_000;
const pauseMs = { first: 50, max: retryMs };
/** After this many such deaths in a row, the node reports that it cannot start tasks. */
const hastyLossesMax = 3;

/** Creates the link, without connecting yet. */
export function attach(state: RunnerState): void {
  state.link = createKeeperLink(
    state,
    { ...state.program, name: state.name },
    { line: (line) => handleMessage(state, line), lost: (afterMs) => lost(state, afterMs) },
  );
}

/** Connects to an existing keeper, but starts none. @throws KEEPER_UNAVAILABLE */
export async function connectIfRunning(state: RunnerState): Promise<void> {
  const { link } = state;
  if (link !== undefined && (await link.open(false))) opened(state, link);
}

/** Disconnects from the keeper, drops all tracked runs and rejects pending inquiries. */
export async function disconnect(state: RunnerState): Promise<void> {
  const { link } = state;
  state.link = undefined;
  state.cancelRetry?.();
  state.inbox = undefined;
  for (const run of state.held.all()) state.held.drop(run);
  state.unsettled.clear();
  state.isRecovered = false;
  state.isOutdated = false;
  state.problem = undefined;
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
      if (isOpen) opened(state, link);
      else ensure(state);
    },
    (error: BlanketError) => {
      state.isEnsuring = false;
      if (link === state.link) failed(state, error);
    },
  );
}

/** Sends queued requests, and asks about the runs that were sent to a previous keeper. */
function opened(state: RunnerState, link: KeeperLink): void {
  const { held, inquiries } = state;
  state.isOutdated = isOutdated(state, link);
  for (const { id, attempt } of inquiries.open()) link.say({ kind: "inquire", id, attempt });
  for (const name of state.acknowledged.splice(0)) link.say({ kind: "acknowledge", ...name });
  for (const run of held.all()) {
    if (run.request === undefined) sayAgain(state, run);
    else sayStart(state, run);
  }
  if (state.isRecovered) sayRecovered(state);
  if (state.hastyLosses < hastyLossesMax) return setProblem(state, undefined);
  const hello = link.hello();
  state.clock.after(hastyLossMs, () => {
    if (link.hello() === hello) setProblem(state, undefined);
  });
}

function isOutdated({ log }: RunnerState, link: KeeperLink): boolean {
  const hello = link.hello();
  if (hello === undefined || link.isOwn()) return false;
  const { pid, version: keeperVersion } = hello;
  const isComplete = [
    hello.masks,
    hello.users,
    hello.limits,
    hello.controls,
    hello.queues,
    hello.spares,
    hello.streams,
    hello.people,
  ].every(Boolean);
  const differences = [
    ...(keeperVersion === version && isComplete ? [] : ["version"]),
    ...differentSettings(pid),
  ];
  if (differences.length === 0) return false;
  log.info("the running keeper differs from this node, so a new keeper will start new tasks", {
    pid,
    keeperVersion,
    differences,
  });
  return true;
}

function setProblem(state: RunnerState, problem: string | undefined): void {
  if (state.problem === problem) return;
  state.problem = problem;
  if (problem !== undefined) state.log.error(problem);
  state.listener.problemChanged?.();
}

/** A new keeper knows only what is in the journal, which may lack the latest stop or lease. */
function sayAgain({ link }: RunnerState, run: HeldRun): void {
  const { id, attempt, stopGraceMs, leaseUntilMs, timeoutMs } = run;
  link?.say({ kind: "inquire", id, attempt });
  if (timeoutMs !== undefined) link?.say({ kind: "retime", id, attempt, timeoutMs });
  if (stopGraceMs !== undefined) link?.say({ kind: "stop", id, attempt, graceMs: stopGraceMs });
  if (leaseUntilMs !== undefined) link?.say({ kind: "extend", id, attempt, untilMs: leaseUntilMs });
}

/** Sends the start request, or voids the run if the keeper would ignore a part of the request. */
export function sayStart(state: RunnerState, run: HeldRun): void {
  const { link, held, clock } = state;
  const { id, attempt, request, leaseUntilMs } = run;
  if (request === undefined) return;
  const lack = lackOf(state, run);
  if (lack === undefined) {
    run.request = undefined;
    const lease = leaseUntilMs === undefined ? {} : { leaseUntilMs };
    link?.say({ ...startLineOf(request, state.program), ...lease });
  } else {
    const reason = `the keeper is an older version that cannot ${lack}`;
    clock.after(0, () => held.take({ kind: "voided", id, attempt, reason }));
  }
}

function lackOf({ link, program }: RunnerState, run: HeldRun): string | undefined {
  const can: Partial<KeeperHello> = link?.hello() ?? {};
  const { masked = [], limits, control, maxRunning, sparesDescendants, io } = run.request ?? {};
  const needs = [
    [program.user, can.users, "run tasks as another user"],
    [run.request?.account, can.people, "keep people apart"],
    [run.leaseUntilMs, can.leases, "enforce leases"],
    [masked[0], can.masks, "mask secrets"],
    [limits, can.limits, "enforce limits"],
    [control, can.controls, "remove containers"],
    [maxRunning, can.queues, "queue tasks"],
    [sparesDescendants, can.spares, "run cron jobs"],
    [io, can.streams, "open terminals"],
  ] as const;
  return needs.find(([asked, isAble]) => asked !== undefined && isAble !== true)?.[2];
}

/** Lets the keeper forget ended runs whose acknowledgement was lost in a crash. */
export function sayRecovered({ link, held, inquiries, unsettled }: RunnerState): void {
  const open = [...held.all(), ...inquiries.open(), ...unsettled.values()];
  link?.say({ kind: "recovered", open: open.map(({ id, attempt }) => ({ id, attempt })) });
}

function failed(state: RunnerState, error: BlanketError): void {
  const { held, inquiries, clock } = state;
  setProblem(state, error.message);
  inquiries.fail(error);
  for (const { id, attempt, request } of held.all()) {
    if (request !== undefined) held.take({ kind: "voided", id, attempt, reason: error.message });
  }
  state.cancelRetry?.();
  state.cancelRetry = clock.after(retryMs, () => ensure(state));
}

/** The next keeper recovers the runs from the journal. */
function lost(state: RunnerState, afterMs: number): void {
  state.log.warn("lost the keeper; its tasks keep running and a new keeper will look for them", {
    afterMs,
  });
  state.hastyLosses = afterMs > hastyLossMs ? 0 : state.hastyLosses + 1;
  if (state.hastyLosses === 0) return ensure(state);
  if (state.hastyLosses >= hastyLossesMax) {
    const log = `${state.program.dataDirectory}/${state.name}/log`;
    setProblem(state, `The keeper, the process that runs tasks, keeps crashing. See ${log}.`);
  }
  state.clock.after(backoffMs(pauseMs, state.hastyLosses), () => ensure(state));
}
