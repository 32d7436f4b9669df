import { missingFeatures, describeFeatures } from "../../core/features.ts";
import type { NodeId } from "../../core/ids.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { needsOf } from "../../core/placement/eligible.ts";
import type { NodeWhy, Why } from "../../core/placement/explanation.ts";
import { whyNotHere } from "../../core/placement/why-not-here.ts";
import { tagsToRun, type WorkerGroup } from "../../core/placement/why.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { NodeControl } from "../../ports/control/nodes.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { typeFault } from "../execution/attempt-plan.ts";
import { clusterTypeFault, groupsOf, workerGroups } from "../execution/worker-groups.ts";
import type { Workers } from "../execution/workers.ts";
import type { Members } from "../membership/members.ts";
import type { TaskPresenter } from "../query/task-view.ts";

interface ExplainDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
  readonly workers: Workers;
  readonly presenter: TaskPresenter;
  readonly nodeApi: NodeControl;
}

/** Why a task is where it is: for all nodes together, and for each where it waits for one. */
export async function explainTask(
  deps: ExplainDeps,

  record: TaskRecord,
): Promise<Why> {
  const task = deps.presenter.show(record);
  const summary = task.reason ?? "";
  const isWaiting = task.state === "WAITING";
  if (!isWaiting && task.state !== "HELD") return { task, summary, nodes: [], tagsToRun: null };
  const nodes = (await deps.nodeApi.nodes()).map((node) => nodeWhy(deps, record, node));
  return { task, summary, nodes, tagsToRun: isWaiting ? tagsFor(deps, record) : null };
}

function tagsFor(deps: ExplainDeps, { decided }: TaskRecord): readonly string[] | null {
  const needs = needsOf(decided.spec);
  return tagsToRun(needs, clusterTypeFault(deps, needs.type), workerGroups(deps, needs)) ?? null;
}

function nodeWhy(deps: ExplainDeps, record: TaskRecord, node: NodeView): NodeWhy {
  const { name, state, lastSeenAt } = node;
  return {
    node: name,
    state,
    lastSeenAt,
    reason: reasonOfOwner(deps, record, node) ?? reasonOf(deps, record, node),
  };
}

/**
 * Of a claimed task there is nothing to wait for but the node that has it, unless it may run again.
 */
function reasonOfOwner(
  { members }: ExplainDeps,
  { decided: { value, spec } }: TaskRecord,
  { id, state }: NodeView,
): string | undefined {
  if (value.phase !== "CLAIMED") return undefined;
  if (value.owner === id) return isThere(state) ? "has it" : "has it, and may still run it";
  return spec.onLost === "rerun" ? undefined : `leaves it to ${members.nameOf(value.owner)}`;
}

function isThere(state: NodeView["state"]): boolean {
  return state === "alive" || state === "suspect";
}

/** Why it does not claim a task that anybody may; empty where nothing is in the way. */
function reasonOf(deps: ExplainDeps, record: TaskRecord, node: NodeView): string {
  const needs = needsOf(record.decided.spec);
  const missing = missingFeatures(needs, node.features);
  if (missing.length > 0) return `does not support ${describeFeatures(missing)}; upgrade it`;
  const seen = deps.members.find(node.id as NodeId);
  const isOwn = node.id === deps.options.nodeId;
  const fault = isOwn
    ? typeFault(deps.ports.types.lookup(needs.type))
    : seen?.member.types[needs.type] === undefined
      ? "missing"
      : undefined;
  const others = seen === undefined ? [] : groupsOf(seen);
  const groups = isOwn ? deps.workers.summary() : others;
  if (!isThere(node.state)) {
    return whyNotHere(needs, fault, groups.map(idle)) || "could run it: it does when it is back";
  }
  return node.cordoned ? "is cordoned" : whyNotHere(needs, fault, groups);
}

/** Of a node that is away it matters what it can do, not what it was doing. */
function idle(group: WorkerGroup): WorkerGroup {
  return { ...group, free: group.total };
}
