// Edits of a running task. They change only fields that do not decide what this attempt runs.

import { formatDuration } from "../../core/duration.ts";
import { BlanketError } from "../../core/errors.ts";
import { missingFeatures } from "../../core/features.ts";
import { type NodeId, shortIdDigits, type TaskId } from "../../core/ids.ts";
import { noTimeLimit, type Occupant, without } from "../../core/placement/host.ts";
import { backfillMsMax, isKeptFrom } from "../../core/placement/kept-room.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isStopping } from "../../core/register/value.ts";
import { areSamePorts } from "../../core/resources/ports.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { longestStopMs } from "../../core/stop/grace.ts";
import { changedFields, editSpec, type TaskEdit } from "../../core/task/edit.ts";
import { ownState } from "../../core/task/state.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Run, Runs } from "../execution/runs.ts";
import { callNode } from "../membership/call-node.ts";
import {
  assertClusterSupports,
  assertMemberSupports,
  assertNodeSupports,
} from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import type { AnnouncedRoom, KeptRooms } from "../query/kept-reason.ts";

export interface RetimeDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly runs: Runs;
}

export interface AmendDeps extends RetimeDeps {
  readonly members: Members;
  readonly keptRooms: KeptRooms;
}

const amendable = ["name", "labels", "timeoutMs", "checkpointPaths"];

export function isAmendment(spec: TaskSpec, edit: TaskEdit): boolean {
  const fields = changedFields(edit);
  const changesOnlySharing = areSamePorts(spec.ports ?? [], edit.ports ?? []);
  const allowed = spec.ports && changesOnlySharing ? [...amendable, "ports"] : amendable;
  return fields.length > 0 && fields.every((each) => allowed.includes(each));
}

/**
 * The spec of a claimed task with the edit applied.
 * @throws FEATURE_UNSUPPORTED, or TRANSITION_ILLEGAL if the task is being cancelled
 */
export function amendedSpec(deps: AmendDeps, record: TaskRecord, edit: TaskEdit): TaskSpec {
  const { id, decided } = record;
  if (isStopping(decided.value)) {
    throw new BlanketError(
      "TRANSITION_ILLEGAL",
      `${id} is being cancelled; pass the changes to \`blanket retry\`.`,
      { id, state: ownState(record) },
    );
  }
  // The type may have changed since the attempt started.
  if (edit.timeoutMs === null) {
    const message = `${id} is running, so its timeout cannot be cleared; give a duration, or 0 for none.`;
    throw new BlanketError("TRANSITION_ILLEGAL", message, { id, state: ownState(record) });
  }
  // The owner checks this too, by its own clock, unless it runs an older release.
  assertNotPassed(id, edit.timeoutMs, record.started[decided.value.n]?.at, deps.members.time());
  assertNodeSupports(deps, decided.spec);
  const spec = editSpec(decided.spec, edit);
  const added = { requires: missingFeatures(spec, decided.spec.requires) };
  assertClusterSupports(deps, added);
  // An owner that is away still ends this attempt.
  if (decided.value.phase === "CLAIMED") assertMemberSupports(deps, decided.value.owner, added);
  return spec;
}

/** People take `30m` for more time, or `2` for hours. @throws FIELD_INVALID */
function assertNotPassed(
  id: TaskId,
  timeoutMs: number | undefined,
  startedAt: number | undefined,
  now: number,
): void {
  if (!timeoutMs || startedAt === undefined || now < startedAt + timeoutMs) return;
  const short = id.slice(0, shortIdDigits);
  const ran = formatDuration(Math.ceil((now - startedAt) / 1_000) * 1_000);
  throw new BlanketError(
    "FIELD_INVALID",
    `a timeout counts from the start, and ${short} has already run for ${ran}, so ${formatDuration(timeoutMs)} would stop it at once; give a longer one, or stop it with \`blanket cancel ${short}\`.`,
    { id, field: "timeout" },
  );
}

/**
 * A task that got into kept room by its short timeout must not stay there longer.
 * @throws SCOPE_EXCEEDED
 */
export function assertMayExtend(
  deps: AmendDeps,
  record: TaskRecord,
  owner: NodeId,
  amended: TaskSpec,
): void {
  const { id, decided } = record;
  if (amended.timeoutMs === decided.spec.timeoutMs) return;
  const room = deps.keptRooms.list().find(({ node }) => node === owner);
  const occupant = room?.host().occupants.find((each) => each.id === id);
  if (room === undefined || occupant === undefined) return;
  if (deps.keptRooms.limitOf(amended).timeoutMs <= occupant.limit.timeoutMs) return;
  if (!isBackfill(room, record, occupant, deps.members.time())) return;
  const node = room.nodeName;
  throw new BlanketError(
    "SCOPE_EXCEEDED",
    `${id} runs in room that ${node} keeps for a waiting task, so only an admin can extend its timeout; ask an admin, or use \`blanket retry --timeout\` when it has ended.`,
    { id, node, field: "timeout", scope: "admin" },
  );
}

/**
 * Nothing records why an attempt could start. It counts as backfill if it started with a short
 * timeout after the waiting task was submitted, and could not start there now without a timeout.
 */
function isBackfill(room: AnnouncedRoom, record: TaskRecord, occupant: Occupant, now: number) {
  const { spec, value } = record.decided;
  const { at, timeoutMs } = record.started[value.n] ?? { at: Infinity, ...occupant.limit };
  if (at < room.record.createdAt || timeoutMs === 0 || timeoutMs > backfillMsMax) return false;
  if (spec.priority > room.kept().task.priority) return false;
  const unlimited = { needs: needsOf(spec), priority: spec.priority, limit: noTimeLimit };
  return isKeptFrom(room.kept(), without(room.host(), [occupant]), unlimited, now);
}

/** Asks the owner whether it can apply a new timeout. @throws FEATURE_UNSUPPORTED, NODE_AWAY */
export async function askOwner(
  deps: AmendDeps,
  owner: NodeId,
  id: TaskId,
  timeoutMs: number,
): Promise<void> {
  if (owner === deps.options.nodeId) assertRetimable(deps, id, timeoutMs);
  else await callNode(deps, owner, { kind: "retimable", id, timeoutMs }, "done");
}

/** If a run is older than its timeout and longest stop together, the clock has jumped. */
function isInGrace({ startedAt, journal, timeoutMs = journal.timeoutMs }: Run, now: number) {
  if (startedAt === undefined || timeoutMs === 0) return false;
  const overMs = now - startedAt - timeoutMs;
  return overMs >= 0 && overMs <= longestStopMs(journal.killGraceMs);
}

/** Runs on the task's owner. @throws FEATURE_UNSUPPORTED, FIELD_INVALID, TRANSITION_ILLEGAL */
export function assertRetimable(
  { runs, ports, options }: RetimeDeps,
  id: TaskId,
  timeoutMs?: number,
): void {
  for (const run of runs.ofTask(id)) {
    const { attempt, traits, journal } = run;
    if (traits.isLocal && isInGrace(run, ports.clock.now())) {
      const message = `${id} has reached its timeout and is being stopped; use \`blanket retry --timeout\` when it has ended.`;
      throw new BlanketError("TRANSITION_ILLEGAL", message, { id, state: "RUNNING" });
    }
    assertNotPassed(id, timeoutMs, run.startedAt, ports.clock.now());
    if (traits.isLocal && ports.runner.canRetime?.(id, attempt) !== false) continue;
    const why = traits.isLocal
      ? `it runs under the keeper of an older version on ${options.name}`
      : `that is not supported with ${journal.driver ?? "an external worker"}`;
    throw new BlanketError(
      "FEATURE_UNSUPPORTED",
      `the timeout of ${id} cannot change while it runs, because ${why}; cancel it, and use \`blanket retry --timeout\`.`,
      { id },
    );
  }
}
