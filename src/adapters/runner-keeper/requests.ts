import { uptime } from "node:os";

import type { RunName } from "../../contract/keeper/line-fields.ts";
import { extendedLease } from "../../contract/keeper/protocol.ts";
import { limits } from "../../core/limits.ts";
import type { LiveUsage } from "../../core/resources/usage.ts";
import type { RunEnd, RunFacts } from "../../core/store/journal.ts";
import { attemptKey } from "../../core/store/journal.ts";
import type { RunRequest } from "../../ports/runner.ts";
import { ensure, sayStart } from "./connect.ts";
import { type HeldRun } from "./held-runs.ts";
import type { RunnerState } from "./runner-state.ts";

/** Sends the request to the keeper, or queues it until one is connected. */
export function launch(
  state: RunnerState,
  { timeoutMs, killGraceMs, leaseMs, ...given }: RunRequest,
): void {
  const { held, link, clock } = state;
  const request: RunRequest = {
    ...given,
    timeoutMs: Math.ceil(timeoutMs),
    killGraceMs: Math.ceil(killGraceMs),
  };
  const { id, attempt } = request;
  if (charactersOf(request) > charactersMax) {
    const reason = "The arguments and environment are too long.";
    return end(state, request, { cause: "unstartable", at: clock.now(), exitCode: 126, reason });
  }
  const run: HeldRun = {
    id,
    attempt,
    request,
    isStartedTold: false,
    stopGraceMs: undefined,
    leaseUntilMs: leaseMs === undefined ? undefined : leaseEnd(leaseMs),
  };
  held.hold(run);
  if (request.limits !== undefined) state.unenforced.launched(request.limits);
  if (link?.hello() === undefined) ensure(state);
  else sayStart(state, run);
}

/** Keeps the line within the keeper's limit even if JSON has to escape every character. */
const charactersMax = limits.keeperLineCharactersMax / 8;

function charactersOf({ argv, environment, directory }: RunRequest): number {
  let characters = directory.length;
  for (const argument of argv) characters += argument.length + 1;
  for (const name in environment) characters += name.length + (environment[name]?.length ?? 0) + 2;
  return characters;
}

export function inquire(state: RunnerState, { id, attempt }: RunName): Promise<RunFacts> {
  const answer = state.inquiries.ask(id, attempt);
  state.link?.say({ kind: "inquire", id, attempt });
  ensure(state);
  return answer;
}

export function measure(state: RunnerState, name: RunName): Promise<LiveUsage | undefined> {
  const { link, measurements } = state;
  if (link?.hello()?.limits !== true) return Promise.resolve(undefined);
  return measurements.ask(name, () => link.say({ kind: "measure", ...name }));
}

/** A run that has not been sent to a keeper yet is ended locally. */
export function stop(state: RunnerState, { id, attempt }: RunName, graceMs: number): void {
  const { held, link, clock } = state;
  const run = held.find(id, attempt);
  if (run?.request !== undefined) {
    held.drop(run);
    const reason = "the attempt was stopped before it started";
    return end(state, run, { cause: "stopped", at: clock.now(), reason });
  }
  const grace = Math.ceil(graceMs);
  if (run !== undefined) run.stopGraceMs = grace;
  link?.say({ kind: "stop", id, attempt, graceMs: grace });
}

/** Includes the starts that wait for a connection to the keeper. */
export function withdraw({ held, link, clock, listener }: RunnerState): void {
  for (const run of held.all()) {
    if (run.request?.maxRunning === undefined) continue;
    held.drop(run);
    clock.after(0, () => listener.voided(run.id, run.attempt, "no keeper was ready in time"));
  }
  if (link?.hello()?.queues === true) link.say({ kind: "withdraw" });
}

/** Also remembers the lease, for a replacement keeper. */
export function extend({ held, link }: RunnerState, { id, attempt }: RunName, leaseMs: number) {
  const untilMs = leaseEnd(leaseMs);
  const run = held.find(id, attempt);
  if (run !== undefined) run.leaseUntilMs = extendedLease(run.leaseUntilMs, untilMs);
  link?.say({ kind: "extend", id, attempt, untilMs });
}

export function retime({ held, link }: RunnerState, { id, attempt }: RunName, timeoutMs: number) {
  const run = held.find(id, attempt);
  if (run !== undefined) run.timeoutMs = timeoutMs;
  link?.say({ kind: "retime", id, attempt, timeoutMs });
}

/** Uses time since boot, which the keeper shares and which advances during suspend. */
function leaseEnd(leaseMs: number): number {
  return leaseMs > 0 ? Math.floor(uptime() * 1_000 + leaseMs) : 0;
}

/** Reports an outcome that needed no keeper, after the caller has returned. */
function end({ clock, listener }: RunnerState, { id, attempt }: RunName, how: RunEnd): void {
  clock.after(0, () => listener.ended(id, attempt, how));
}

/** Lets the keeper forget the run. Queued while no keeper is connected. */
export function acknowledge(state: RunnerState, { id, attempt }: RunName): void {
  const { link, acknowledged, held, unsettled } = state;
  const run = held.find(id, attempt);
  unsettled.delete(attemptKey(id, attempt));
  if (run !== undefined) held.drop(run);
  if (link?.hello() !== undefined) link.say({ kind: "acknowledge", id, attempt });
  else if (acknowledged.length < limits.keeperRunsMax) acknowledged.push({ id, attempt });
}
