// Builds the run of an `exec` or a `signal` from the plan of the task's own attempt.

import { BlanketError } from "../../core/errors.ts";
import { hexOf, type TaskId } from "../../core/ids.ts";
import { assertNotPack } from "../../core/pack/refusals.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { reservesAny } from "../../core/resources/ledger.ts";
import type { OpenFrame } from "../../core/stream/frames.ts";
import { execPrefix, type StreamRequest } from "../../core/stream/request.ts";
import { type ShellPlaces, withoutVariables } from "../../core/stream/shell-variables.ts";
import { readSignal, signalScript } from "../../core/stream/signals.ts";
import { argvOf, withStdinAndCwd } from "../../core/task-type/argv.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { takesFunctions, hasSealedVariables } from "../../core/task/sealed-environment.ts";
import type { Driver, DriverRequest } from "../../ports/driver.ts";
import type { RunStream } from "../../ports/runner.ts";
import type { Secrets } from "../access/secrets.ts";
import { entrantVariables, type TaskCredentialDeps } from "../access/task-credential.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import { callerVariables, unsealEnvironment } from "../execution/caller-environment.ts";
import { withHidden } from "../execution/hidden-values.ts";
import { accountOf, whyNotAs } from "../execution/person.ts";
import { planRun, type ReadyPlan } from "../execution/run-plan.ts";
import type { Run } from "../execution/runs.ts";
import { openSecrets, type TaskSecretsDeps, withSecrets } from "../execution/task-secrets.ts";
import { entryOfTask } from "../files/submitted-files.ts";
import { knownTerm } from "./known-term.ts";
import { refused } from "./refusals.ts";
import type { Shells } from "./shells.ts";

export interface ExecDeps extends TaskCredentialDeps, TaskSecretsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly secrets: Secrets;
  readonly shells: Shells;
}

/** The task that a stream leads into. */
export interface Target extends Pick<StreamRequest, "limits"> {
  readonly record: TaskRecord;
  readonly driver: Driver;
  /** Undefined if it has ended. */
  readonly run: Run | undefined;
  readonly open: OpenFrame;
  /** The caller is the task's owner. */
  readonly isOwner: boolean;
  /** The caller may not enter the task, and reaches only its shared ports. */
  readonly isGuest: boolean;
  readonly signal: AbortSignal;
}

/** The time that a command has to end after its client has gone. */
const killGraceMs = 2_000;

export async function execStream(deps: ExecDeps, target: Target): Promise<RunStream> {
  const { files } = deps.ports;
  const { id, decided } = target.record;
  const { command, terminal, environment: { TERM } = {} } = target.open;
  if (!command)
    throw new BlanketError("FIELD_INVALID", "exec needs a command.", { field: "command" });
  if ((await files.open(id, "")) === undefined)
    throw new BlanketError("FILE_UNKNOWN", `the directory of ${id} was removed.`, { id });
  await files.unshareInputs(id, decided.value.n);
  const { run, signal } = target;
  const execId = newExecId(deps);
  const places = await deps.shells.enter(target, execId, signal);
  const plan = planExec(deps, target, execId, places);
  const { request: own, unset = [] } = plan;
  const { spec } = decided;
  const sealed = target.isOwner ? await unsealEnvironment(deps, target.record) : {};
  const entrant = entrantVariables(deps, target.record, target.limits);
  const variables = {
    ...own.environment,
    ...entrant,
    // The keeper adds these too, but it cannot for a container or an ended task.
    ...run?.clientEnvironment,
    ...callerVariables(deps.options, spec, own.environment, sealed),
  };
  const term = terminal && { TERM: await knownTerm(deps.ports, spec, TERM, variables) };
  const place = { ...(spec.cwd && { cwd: spec.cwd }), interactive: true };
  const request: DriverRequest = {
    ...own,
    argv: withStdinAndCwd(argvOf("bash", command), place, takesFunctions(spec)),
    environment: withoutVariables({ ...variables, ...term }, unset),
    ...(terminal && own.limits && { limits: { ...own.limits, oomPolicy: "continue" } }),
    io: { isInteractive: true, ...(terminal && { terminal }) },
  };
  const secrets = target.isOwner ? await openSecrets(deps, target.record) : {};
  const stream = await entered(
    target,
    withSecrets(deps, plan, await asPerson(deps, target, withHidden(request)), secrets),
    mayInherit(target, entrant),
  );
  if (run === undefined || !reservesAny(run.journal.reserved)) return stream;
  return { ...stream, endsWith: { id, attempt: run.attempt } };
}

/** Whether the caller may have all variables of the running attempt, which include credentials. */
function mayInherit({ record, isOwner }: Target, entrant: Environment): boolean {
  if (Object.keys(entrant).length > 0) return false;
  return isOwner || !hasSealedVariables(record.decided.spec);
}

export async function signalStream(deps: ExecDeps, target: Target): Promise<RunStream> {
  const { record, driver, open } = target;
  const { id, started, decided } = record;
  assertNotPack(record, "signalled", "cancel it, or use `blanket exec`");
  const pid = driver.isIsolated ? 1 : (started[decided.value.n]?.pid ?? 0);
  if (pid <= 0) throw refused(`the process of ${id} is unknown; cancel the task instead.`);
  const numbers = [readSignal(open.signal ?? "").number, pid].map(String);
  const planned = planExec(deps, target, newExecId(deps));
  const { limits: _limits, masked: _masked, ...own } = planned.request;
  // The task's own variables could change what the script runs.
  const request: DriverRequest = {
    ...own,
    argv: ["/bin/sh", "-c", signalScript, "signal", ...numbers],
    environment: driver.isIsolated
      ? {}
      : { PATH: deps.options.baseEnvironment["PATH"] ?? "/usr/bin:/bin" },
    io: { isInteractive: true },
  };
  const personal = await asPerson(deps, target, request);
  if (driver.isIsolated) return entered(target, personal);
  const { input: _input, ...start } = { ...personal, directory: "/" };
  return { id: start.id, attempt: 1, start };
}

async function asPerson(
  { ports }: ExecDeps,
  { record }: Target,
  request: DriverRequest,
): Promise<DriverRequest> {
  const account = await accountOf(ports, record.decided.spec);
  if (account === undefined) return request;
  const why = whyNotAs(account.name, record.decided.spec, request);
  if (why !== undefined) throw refused(`cannot enter ${record.id}: ${why}`);
  return { ...request, account };
}

function newExecId({ ports }: ExecDeps): TaskId {
  return `${execPrefix}${hexOf(ports.random.bytes(8))}` as TaskId;
}

/** An ended task has no GPUs, whatever it declared: other tasks may have reserved all of them. */
const noGpus = { amounts: {}, gpus: [] };

function planExec(
  deps: ExecDeps,
  { record, driver, run }: Target,
  id: TaskId,
  places?: ShellPlaces,
): ReadyPlan {
  const { ports, options, session } = deps;
  const { spec, value } = record.decided;
  const entry = entryOfTask(ports, spec);
  const reserved = run ? run.journal.reserved : noGpus;
  const attempt = { record, attempt: value.n, traits: driver.traits, reserved, places };
  const plan =
    entry?.type &&
    session.served &&
    planRun(deps, session.served, { ...attempt, entry, type: entry.type });
  if (plan?.kind !== "ready") {
    const why = plan?.reason ?? `${options.name} no longer has its task type ${spec.type}.`;
    throw refused(`cannot enter ${record.id}: ${why}`);
  }
  const { input, ...request } = plan.request;
  const { requiresBash: _requiresBash, ports: _ports, ...rest } = input ?? {};
  const own = { id, attempt: 1, timeoutMs: 0, killGraceMs };
  return {
    ...plan,
    request: { ...request, ...own, ...(input && { input: rest as typeof input }) },
  };
}

/** The keeper adds the variables of the attempt that the stream names. */
async function entered(
  { driver, run, signal }: Target,
  request: DriverRequest,
  inherits = false,
): Promise<RunStream> {
  const { id, attempt } = run && inherits ? run : request;
  if (driver.enter === undefined) return { id, attempt, start: request };
  const start = await driver.enter(request, run, signal).catch((error: unknown) => {
    throw refused(`cannot enter the container: ${errorMessage(error)}`);
  });
  return { id: request.id, attempt: 1, start };
}
