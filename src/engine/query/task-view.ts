import { imageFor } from "../../core/driver/choice.ts";
import type { NodeId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isGang } from "../../core/spec/kinds.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { typeVersionOf, type TaskFiles, submittedFileOf } from "../../core/spec/submitted-file.ts";
import { runVariables, typeToRun } from "../../core/task-type/run-variables.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import type { Listed } from "../../core/task/brief.ts";
import { canExpire } from "../../core/task/expiry.ts";
import type { GroupView } from "../../core/task/group-view.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { toBriefView } from "../../core/task/to-brief.ts";
import { toTaskView } from "../../core/task/to-view.ts";
import { entryOfTask, fileUnreadField } from "../files/submitted-files.ts";
import { hostsOf } from "../membership/hosts.ts";
import { showCleanups } from "./cleanups.ts";
import { withDamagedData } from "./damaged-data.ts";
import type { AnnouncedRoom } from "./kept-reason.ts";
import { keptViewOf } from "./kept-view.ts";
import { showNotifications } from "./notifications.ts";
import { directoryOf } from "./result-directory.ts";
import { hasScheduleChanged } from "./schedule-changes.ts";
import { withPortsInEffect } from "./shared-ports.ts";
import { groupOf, type PresenterDeps, reasonWithCleanup } from "./task-reason.ts";

/** Builds the user's view of a task from its record and this node's view of the cluster. */
export interface TaskPresenter {
  stateOf(record: TaskRecord): TaskState;
  show(record: TaskRecord): TaskView;
  /** Like `show`, but looks up each task type only once. */
  showAll<IsBrief extends boolean = false>(
    records: readonly TaskRecord[],
    isBrief?: IsBrief,
  ): readonly Listed<IsBrief>[];
}

type TypeLookup = (name: string) => TypeEntry | undefined;

export function createTaskPresenter(
  services: Omit<PresenterDeps, "submitters" | "lastingRuns">,
): TaskPresenter {
  let rooms: readonly AnnouncedRoom[] | undefined;
  const keptRooms = { ...services.keptRooms, list: () => (rooms ??= services.keptRooms.list()) };
  const deps: PresenterDeps = {
    ...services,
    keptRooms,
    submitters: new Map(),
    lastingRuns: new Map(),
  };
  const { ports } = deps;
  function clearCaches(): void {
    deps.submitters.clear();
    deps.lastingRuns.clear();
    rooms = undefined;
  }
  return {
    stateOf: deps.startGate.stateOf,
    show(record) {
      clearCaches();
      return withDamagedData(deps, record, show(deps, record, ports.types.lookup));
    },
    showAll<IsBrief extends boolean>(records: readonly TaskRecord[], isBrief?: IsBrief) {
      clearCaches();
      const seen = new Map<string, TypeEntry | undefined>();
      const lookup: TypeLookup = (name) => {
        if (!seen.has(name)) seen.set(name, ports.types.lookup(name));
        return seen.get(name);
      };
      return records.map(
        (record) =>
          (isBrief && showBriefly(deps, record, lookup)) ||
          withDamagedData(deps, record, show(deps, record, lookup)),
      ) as readonly Listed<IsBrief>[];
    },
  };
}

function typeFactsOf({ ports, options }: PresenterDeps, spec: TaskSpec, lookup: TypeLookup) {
  const pinned = typeVersionOf(spec) && entryOfTask(ports, spec);
  const entry = pinned || lookup(spec.type);
  const type = entry?.type && typeToRun(entry.type, spec);
  return { entry, type, variables: runVariables(type, spec, options.strictEnvironment) };
}

function nameIn({ members }: PresenterDeps, record: TaskRecord, node: NodeId): string {
  return record.imported?.names[node] ?? members.nameOf(node);
}

function showBriefly(deps: PresenterDeps, record: TaskRecord, lookup: TypeLookup) {
  return toBriefView(record, {
    state: deps.startGate.stateOf(record),
    variables: typeFactsOf(deps, record.decided.spec, lookup).variables.given,
    nodeName: (id) => nameIn(deps, record, id),
  });
}

function show(deps: PresenterDeps, record: TaskRecord, lookup: TypeLookup): TaskView {
  const { spec } = record.decided;
  const state = deps.startGate.stateOf(record);
  const { entry, type, variables } = typeFactsOf(deps, spec, lookup);
  const group = groupOf(deps, record, state);
  const view = toTaskView(record, {
    state,
    scheduleChanged: hasScheduleChanged(deps, spec),
    group,
    isUnstarted: group !== undefined && isUnstarted(deps, record, group),
    reason: reasonWithCleanup(deps, record, state, group),
    progress: deps.runs.progress.get(record.id),
    owner: deps.replica.rows.ownerOf(record),
    retriedBy: deps.replica.rows.retriedBy(record.id),
    kept: keptViewOf(deps, record),
    cleanups: showCleanups(deps, record, deps.startGate.stateOf),
    notifications: showNotifications(deps, record),
    resultDirectory: group ? "" : directoryOf(deps, record),
    type: {
      environment: variables.defaults,
      digest: entry?.digest ?? digestElsewhere(deps, spec),
      timeoutMs: type?.timeoutMs ?? 0,
      image: type && imageFor(type, spec),
      ...fileUnreadField(deps.ports, spec),
    },
    variables: variables.given,
    nodeName: (id) => nameIn(deps, record, id),
    hostOf: (id) => hostsOf(deps, [id, deps.options.nodeId])[0] ?? "",
    closesAt: (id) => deps.members.find(id)?.member.temporary?.closesAt,
    holderName: (id) => (deps.members.isRetired(id) ? undefined : deps.members.nameOf(id)),
  });
  return withPortsInEffect(deps, record, view);
}

function isUnstarted(deps: PresenterDeps, { id, decided }: TaskRecord, group: GroupView): boolean {
  const { spec, value } = decided;
  if (spec.progress === undefined || value.n > 0) return false;
  if (isGang(spec)) return canExpire(decided);
  if (group.succeeded + group.failed + group.running > 0) return false;
  if (group.cancelled === 0 && value.phase !== "CLOSED") {
    return deps.memberStates.isIdle(spec.progress);
  }
  // The counts do not say whether a cancelled member ran. A member that is a group has no node.
  const members = deps.replica.rows.membersOf(id);
  const isComplete = spec.workflow === undefined && members.length >= group.cancelled;
  return group.total > 0 && isComplete && !members.findLast(({ node }) => node !== undefined);
}

/** The digest of a type that this node lacks, taken from a live node that has it. */
function digestElsewhere({ members }: PresenterDeps, task: TaskFiles): string {
  const digests = members.others().map((node) => members.find(node)?.member.types[task.type]);
  return digests.find((digest) => digest !== undefined) ?? submittedFileOf(task)?.sha256 ?? "";
}
