// Gives tasks the limit of `timeout_max`. `core/spec/timeout-max.ts` says what it does to them.

import type { Rights } from "../../core/access/owner.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { assertFileTimeouts } from "../../core/rights/file-timeouts.ts";
import { isAdmin } from "../../core/rights/privacy.ts";
import { isSensor, type TaskSpec } from "../../core/spec/spec.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import { assertTimeoutAllowed, extendedTo, withTimeoutMax } from "../../core/spec/timeout-max.ts";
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
 * Refuses a task whose timeout the limit would cut short. One without a timeout gets the limit,
 * unless an edit asks for none.
 * @throws SCOPE_EXCEEDED
 */
function assertOwnTimeout(
  deps: Deps,
  spec: TaskSpec,
  edit: TaskEdit = {},
  isRunning = false,
): void {
  if (spec.timeoutMsMax === undefined) return;
  assertOwnFile(deps.ports, spec);
  const askedMs = edit.timeoutMs ?? writtenTimeout(deps.ports, spec);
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

/** Like `assertOwnTimeout`, and also for the steps of a workflow. @throws SCOPE_EXCEEDED */
export async function assertAllTimeouts(deps: Deps, spec: TaskSpec): Promise<void> {
  const { timeoutMsMax } = spec;
  if (timeoutMsMax === undefined) return;
  assertOwnTimeout(deps, spec);
  const [, ...steps] = await specsWithin(deps.ports, spec);
  for (const step of steps) {
    const timeoutMs = writtenTimeout(deps.ports, step);
    // A sensor holds no slot between its tries, and its timeout is for all of them.
    if (timeoutMs === undefined || isSensor(step.retry)) continue;
    const subject = `the step ${step.step ?? `of type ${step.type}`}`;
    const obstacle = neverPreempted(step);
    assertTimeoutAllowed({ ...step, timeoutMsMax }, timeoutMs, { subject, obstacle });
  }
}

/** The timeout of the task or its type. Undefined if it has none, or this node lacks the type. */
function writtenTimeout(ports: EnginePorts, spec: TaskSpec): number | undefined {
  // The key of a workflow is only a default for its steps, and nobody submits a cleanup.
  const followsType = !spec.workflow && !spec.cleanupOf && !isSensor(spec.retry);
  const ofType = followsType ? typeOfTask(ports, spec)?.timeoutMs : undefined;
  return (spec.timeoutMs ?? ofType) || undefined;
}
