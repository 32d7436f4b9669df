import { whyWaiting } from "../../core/placement/why.ts";
import { typeEnvironment } from "../../core/task-type/environment.ts";
import { maskSecrets } from "../../core/task-type/mask.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import { holderOf } from "../../core/task/holder.ts";
import { givenUpReason } from "../../core/task/lost-owner.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import { taskState, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { toTaskView } from "../../core/task/to-view.ts";
import type { EngineContext } from "../context.ts";
import type { Runs } from "../execution/runs.ts";
import { clusterTypeFault, workerGroups } from "../execution/worker-groups.ts";
import { heldReason } from "./held-reason.ts";

/** Tasks as users see them: records with what is known around them. */
export interface TaskPresenter {
  stateOf(record: TaskRecord): TaskState;
  show(record: TaskRecord): TaskView;
  /** For many at once: each type file is looked at once. */
  showAll(records: readonly TaskRecord[]): readonly TaskView[];
}

interface State {
  readonly context: EngineContext;
  readonly runs: { readonly progress: Pick<Runs["progress"], "get"> };
}

type Lookup = (name: string) => TypeEntry | undefined;

export function createTaskPresenter(context: EngineContext, runs: State["runs"]): TaskPresenter {
  const state: State = { context, runs };
  const { ports } = context;
  return {
    stateOf: (record) => stateOf(context, record),
    show: (record) => show(state, record, ports.types.lookup),
    showAll(records) {
      const seen = new Map<string, TypeEntry | undefined>();
      const lookup: Lookup = (name) => {
        if (!seen.has(name)) seen.set(name, ports.types.lookup(name));
        return seen.get(name);
      };
      return records.map((record) => show(state, record, lookup));
    },
  };
}

function show({ context, runs }: State, record: TaskRecord, lookup: Lookup): TaskView {
  const { spec } = record.decided;
  const state = stateOf(context, record);
  const entry = lookup(spec.type);
  return toTaskView(record, {
    state,
    reason: reasonFor(context, record, state),
    progress: runs.progress.get(record.id),
    resultDirectory: directoryOf(context, record),
    type: {
      environment: entry?.type === undefined ? {} : typeEnvironment(entry.type, spec.environment),
      digest: entry?.digest ?? digestElsewhere(context, spec.type),
      timeoutMs: entry?.type?.timeoutMs ?? 0,
    },
    nodeName: (id) => record.imported?.names[id] ?? context.members.nameOf(id),
    mask: maskSecrets,
  });
}

/** Of a type that is not here, as a node has it that may run the task. */
function digestElsewhere({ members }: EngineContext, type: string): string {
  const digests = members.others().map((node) => members.find(node)?.member.types[type]);
  return digests.find((digest) => digest !== undefined) ?? "";
}

/**
 * Its directory on the node that has it; empty where that is not known, or none has it yet. A node
 * that is alone has all.
 */
function directoryOf({ members, options }: EngineContext, record: TaskRecord): string {
  const holder = members.isAlone() ? options.nodeId : holderOf(record);
  const others = holder === undefined ? undefined : members.find(holder)?.member.results;
  const results = holder === options.nodeId ? options.resultsDirectory : others;
  return results === undefined ? "" : `${results}/${record.id}`;
}

function stateOf(context: EngineContext, record: TaskRecord): TaskState {
  const { phase } = record.decided.value;
  const isHeld = phase !== "CLOSED" && heldReason(context, record) !== undefined;
  return taskState(record, {
    now: context.ports.clock.now(),
    time: context.members.time,
    votersAnswer: !isHeld,
    ownerAnswers: !isHeld,
  });
}

function reasonFor(context: EngineContext, record: TaskRecord, state: TaskState): string | null {
  if (state === "HELD") return heldReason(context, record) ?? null;
  const { spec, value } = record.decided;
  if (state === "LOST" && value.phase !== "CLOSED") return givenUpReason;
  if (state === "SCHEDULED") return value.n > 0 ? whyBetween(context, record) : null;
  if (state !== "WAITING") return null;
  const why = whyWaiting(
    spec,
    clusterTypeFault(context, spec.type),
    workerGroups(context, spec.type),
  );
  return why === "" ? null : why;
}

/** Why no other attempt has begun. One that did not end was given back for want of files. */
function whyBetween({ members }: EngineContext, record: TaskRecord): string {
  if (record.ended[record.decided.value.n] !== undefined) return "waits before its next attempt";
  const able = new Set([record.origin, ...votersOf(record)]);
  const away = [...able].filter((node) => !members.isAlive(node) && !members.isRetired(node));
  return away.length === 0
    ? "waits for its files, which could not be fetched"
    : `waits for its files, which ${away.map(members.nameOf).join(" or ")} may have`;
}
