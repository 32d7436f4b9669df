// Gives tasks the limit of `timeout_max`. `core/spec/timeout-max.ts` says what it does to them.

import type { Rights } from "../../core/access/owner.ts";
import { formatDuration } from "../../core/duration.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { assertFileTimeouts } from "../../core/rights/file-timeouts.ts";
import { isAdmin } from "../../core/rights/privacy.ts";
import { isSensor, type TaskSpec } from "../../core/spec/spec.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import {
  assertTimeoutAllowed,
  boundedTimeout,
  extendedTo,
  withTimeoutMax,
} from "../../core/spec/timeout-max.ts";
import type { TaskEdit } from "../../core/task/edit.ts";
import type { EnginePorts } from "../base/ports.ts";
import { typeOfTask } from "../execution/wall-time.ts";
import { entryOfTask } from "../files/submitted-files.ts";
import { type TimeoutMaxDeps, timeoutMaxOf } from "../membership/timeout-max.ts";
import { neverPreempted } from "./check-gpus.ts";
import { specsWithin } from "./specs-within.ts";

interface Deps extends TimeoutMaxDeps {
  readonly ports: EnginePorts;
}

function isBound(rights: Rights | undefined): boolean {
  return rights !== undefined && !isAdmin(rights);
}

/** For a new task that already has its rights. */
export function underTimeoutMax(deps: Deps, spec: TaskSpec): TaskSpec {
  return isBound(spec.rights) ? withTimeoutMax(spec, timeoutMaxOf(deps)) : spec;
}

/**
 * Refuses a task whose own timeout is too long. One without a timeout gets the limit instead,
 * unless an edit asks for that, because the response to an edit has no warnings.
 * @throws SCOPE_EXCEEDED
 */
export function assertOwnTimeout(
  deps: Deps,
  spec: TaskSpec,
  edit: TaskEdit = {},
  isRunning = false,
): void {
  if (spec.timeoutMsMax === undefined) return;
  assertOwnFile(deps.ports, spec);
  const askedMs = edit.timeoutMs ?? (spec.timeoutMs || undefined);
  if (askedMs === undefined) return;
  const obstacle = spec.array?.pack ? "a packed array" : neverPreempted(spec);
  assertTimeoutAllowed(spec, askedMs, { obstacle: isRunning ? "a running task" : obstacle });
}

function assertOwnFile(ports: EnginePorts, spec: TaskSpec): void {
  // The other parts of the file are no concern of a step or a cleanup.
  if (!isSubmittedType(spec.type) || (spec.step ?? spec.cleanupOf) !== undefined) return;
  const file = entryOfTask(ports, spec);
  if (file) assertFileTimeouts(spec, file, (name) => ports.types.lookup(name)?.type);
}

/** An edit keeps a higher limit that the task has, such as an extension. @throws SCOPE_EXCEEDED */
export function editedUnderTimeoutMax(
  deps: Deps,
  { decided: { spec: before, value } }: TaskRecord,
  spec: TaskSpec,
  edit: TaskEdit,
  caller: Rights | undefined,
): TaskSpec {
  if (!isBound(caller)) return edit.timeoutMs === undefined ? spec : byAdmin(deps, spec, edit);
  const isRunning = value.phase === "CLAIMED";
  if (spec.timeoutMs === before.timeoutMs && spec.preemptible === before.preemptible) {
    if (edit.timeoutMs !== undefined || edit.refiled) assertOwnTimeout(deps, spec, edit, isRunning);
    return spec;
  }
  const limited = withTimeoutMax(spec, keptLimit(deps, spec));
  assertOwnTimeout(deps, limited, edit, isRunning);
  return limited;
}

/** A retry is new work, so only an admin's keeps an extension. @throws SCOPE_EXCEEDED */
export function retriedUnderTimeoutMax(
  deps: Deps,
  spec: TaskSpec,
  edit: TaskEdit,
  caller: Rights | undefined,
): TaskSpec {
  if (!isBound(caller)) return byAdmin(deps, spec, edit);
  const limited = withTimeoutMax(spec, timeoutMaxOf(deps));
  assertOwnTimeout(deps, limited, edit);
  return limited;
}

function keptLimit(deps: Deps, { timeoutMsMax = 0 }: TaskSpec): number | undefined {
  const limitMs = timeoutMaxOf(deps);
  return limitMs && Math.max(limitMs, timeoutMsMax);
}

function byAdmin(deps: Deps, spec: TaskSpec, { timeoutMs }: TaskEdit): TaskSpec {
  if (spec.timeoutMsMax === undefined && !isBound(spec.rights)) return spec;
  if (timeoutMs === undefined) return withTimeoutMax(spec, keptLimit(deps, spec));
  // A new timeout replaces an earlier extension.
  const limitMs = timeoutMaxOf(deps);
  return withTimeoutMax(spec, limitMs && extendedTo(limitMs, timeoutMs ?? limitMs));
}

/** Tells the submitter if the limit lowers the timeout of the task, a step or a cleanup. */
export async function timeoutWarnings(deps: Deps, spec: TaskSpec): Promise<readonly string[]> {
  const { timeoutMsMax } = spec;
  if (timeoutMsMax === undefined) return [];
  const commands = (await specsWithin(deps.ports, spec)).filter(({ workflow }) => !workflow);
  const lowered = commands.flatMap((each) => {
    const name = spec.workflow ? `the step ${each.step ?? `of type ${each.type}`}` : "the task";
    return loweredIn(deps.ports, { ...each, timeoutMsMax }, name);
  });
  const [first, ...more] = new Set(lowered);
  const subject = more.length === 0 ? first : `${first} and ${more.length} more`;
  return first ? [`timeout_max limits ${subject} to ${formatDuration(timeoutMsMax)}`] : [];
}

/** A type that this node lacks counts as one without a timeout. */
function loweredIn(ports: EnginePorts, spec: TaskSpec, name: string): readonly string[] {
  const type = typeOfTask(ports, spec);
  const ownMs = spec.timeoutMs ?? type?.timeoutMs ?? 0;
  // A sensor holds no slot between its tries, and its timeout is for all of them.
  if (boundedTimeout(spec, ownMs) !== ownMs && !isSensor(spec.retry)) return [name];
  const cleanupMs = type?.cleanup?.timeoutMs;
  if (cleanupMs === undefined) return [];
  const isKept = boundedTimeout({ ...spec, preemptible: false }, cleanupMs) === cleanupMs;
  return isKept ? [] : [`the cleanup of ${name}`];
}
