// Which ports of a task are shared now. Views and streams both ask here, so they agree.

import { scheduleOwner } from "../../core/older-data/schedule-creator.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isSharedPort, portNameOf, sharedPortNames, unshared } from "../../core/resources/ports.ts";
import { mayShare } from "../../core/rights/shared-ports.ts";
import { typeToRun } from "../../core/task-type/run-variables.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { entryOfTask } from "../files/submitted-files.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";

export interface SharedPortsDeps {
  readonly ports: Pick<EnginePorts, "types">;
  readonly options: EngineOptions;
  readonly named: NamedIndex;
  readonly replica: Pick<Replica, "rows">;
}

/** The task's ports, without `:shared` if its type forbids that or its schedule has removed it. */
export function portsInEffect(deps: SharedPortsDeps, record: TaskRecord): readonly string[] {
  const { spec } = record.decided;
  const { ports = [] } = spec;
  if (!ports.some(isSharedPort)) return ports;
  const own = entryOfTask(deps.ports, spec)?.type;
  const type = own && typeToRun(own, spec);
  const bySchedule = sharedBySchedule(deps, record);
  function isAllowed(port: string): boolean {
    if (bySchedule && !bySchedule.includes(portNameOf(port))) return false;
    // The task's node has the type, and refuses a stream if it does not.
    if (own === undefined || type === undefined) return true;
    return mayShare(type, own.isStrict ?? deps.options.strictEnvironment, port);
  }
  return ports.map((port) => (isAllowed(port) ? port : unshared(port)));
}

export function withPortsInEffect(
  deps: SharedPortsDeps,
  record: TaskRecord,
  view: TaskView,
): TaskView {
  return view.ports.some(isSharedPort) ? { ...view, ports: portsInEffect(deps, record) } : view;
}

/**
 * A server's run can last for months, so closing a port in its schedule must not wait for the next.
 * Undefined if the task has no schedule, or if that does not decide its ports.
 */
function sharedBySchedule(
  deps: SharedPortsDeps,
  record: TaskRecord,
): readonly string[] | undefined {
  const { rows } = deps.replica;
  const { schedule: origin, member } = record.decided.spec;
  if (origin === undefined) {
    const group = member && rows.get(member.group)?.record;
    return group && sharedBySchedule(deps, group);
  }
  const schedule = deps.named.get("schedule", origin.name);
  // Removing a schedule, or taking over its name, must not reopen a port that it has closed.
  if (schedule === undefined || scheduleOwner(schedule) !== rows.ownerOf(record)) return [];
  const { task } = schedule.definition;
  if (task.ports !== undefined) return sharedPortNames(task.ports);
  const type = entryOfTask(deps.ports, task)?.type;
  return type === undefined || type.steps !== undefined ? undefined : sharedPortNames(type.ports);
}
