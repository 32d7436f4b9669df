// An interactive task waits before its start for a client, whose terminal and variables it gets.

import { formatDuration } from "../../core/duration.ts";
import { limits } from "../../core/limits.ts";
import type { OpenFrame } from "../../core/stream/frames.ts";
import { defaultSize, detachedLabel } from "../../core/stream/request.ts";
import { callerProblem } from "../../core/task-type/caller-process.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { callerVariables } from "../execution/caller-environment.ts";
import type { Run, Runs } from "../execution/runs.ts";
import type { Prepared, StartHooks, StartingAttempt } from "../execution/start-hooks.ts";
import { knownTerm } from "./known-term.ts";

export interface ArrivalsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly runs: Runs;
  readonly startHooks: StartHooks;
}

/** Adds the start hook. Returns the function to call when a client attaches. */
export function awaitClients(deps: ArrivalsDeps): (run: Run, open: OpenFrame) => void {
  const arrivals = new WeakMap<Run, PromiseWithResolvers<OpenFrame | undefined>>();

  function arrivalOf(run: Run) {
    const arrival = arrivals.get(run) ?? Promise.withResolvers<OpenFrame | undefined>();
    arrivals.set(run, arrival);
    return arrival;
  }

  async function wait(starting: StartingAttempt): Promise<Prepared> {
    const run = deps.runs
      .ofTask(starting.task.id)
      .find(({ attempt }) => attempt === starting.attempt);
    const signal = starting.signal();
    if (run === undefined || signal.aborted) return { kind: "unstarted" };
    const { promise, resolve } = arrivalOf(run);
    const giveUp = (): void => resolve(undefined);
    signal.addEventListener("abort", giveUp);
    const cancel = deps.ports.clock.after(limits.attachWithinMs, giveUp);
    const open = await promise.finally(cancel);
    arrivals.delete(run);
    if (open !== undefined) {
      const problem = callerProblem(open.environment ?? {});
      if (problem !== undefined) return { kind: "failed", reason: problem };
      const ready = await withKnownTerm(deps, starting, readyFor(deps, starting, open));
      run.clientEnvironment = ready.environment ?? {};
      return ready;
    }
    // The user may have detached just after the claim.
    if (isDetached(starting) && !signal.aborted) return unattended;
    const reason = `it is interactive, and no client attached within ${formatDuration(limits.attachWithinMs)}`;
    return signal.aborted ? { kind: "unstarted" } : { kind: "failed", reason };
  }

  deps.startHooks.add((starting) => {
    if (!starting.task.working.decided.spec.interactive) return undefined;
    return isDetached(starting) ? Promise.resolve(unattended) : wait(starting);
  });
  return (run, open) => arrivalOf(run).resolve(open);
}

const unattended: Prepared = {
  kind: "ready",
  io: { terminal: defaultSize, isInteractive: true, isUnattended: true },
};

function isDetached({ task }: StartingAttempt): boolean {
  const { tty, here, labels = {} } = task.working.decided.spec;
  return tty === true && !here && Object.hasOwn(labels, detachedLabel);
}

function readyFor(
  { options }: ArrivalsDeps,
  { task, request, plan }: StartingAttempt,
  { terminal, environment = {} }: OpenFrame,
): Extract<Prepared, { kind: "ready" }> {
  const { spec } = task.working.decided;
  const given = Object.entries(environment).filter(([name]) => spec.here ?? name === "TERM");
  return {
    kind: "ready",
    environment: callerVariables(
      options,
      spec,
      request.environment,
      Object.fromEntries(given),
      plan.hasDefaultMask,
    ),
    ...(spec.tty && terminal && { io: { terminal, isInteractive: true } }),
  };
}

/** A `TERM` that the task sets itself is not among the client's variables, so it stays. */
async function withKnownTerm(
  { ports }: ArrivalsDeps,
  { task, request }: StartingAttempt,
  ready: Extract<Prepared, { kind: "ready" }>,
): Promise<typeof ready> {
  const { spec } = task.working.decided;
  const { environment: given = {} } = ready;
  if (!spec.tty || given["TERM"] === undefined) return ready;
  const all = { ...request.environment, ...given };
  const TERM = await knownTerm(ports, spec, given["TERM"], all);
  return { ...ready, environment: { ...given, TERM } };
}
