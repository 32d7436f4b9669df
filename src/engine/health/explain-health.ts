import { runsAs } from "../../core/access/person.ts";
import type { Reason } from "../../core/causes.ts";
import { retryYieldMs, yieldsRetry } from "../../core/health/retry-order.ts";
import type { NodeId } from "../../core/ids.ts";
import {
  describeFence,
  describeLowered,
  fenceInForce,
  toFenceView,
} from "../../core/membership/health.ts";
import { hasHome } from "../../core/placement/accounts.ts";
import {
  announcesAbsent,
  directoryNeed,
  leavesWithout,
  noHolder,
} from "../../core/placement/local-directory.ts";
import type { WorkerGroup } from "../../core/placement/why.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isGang } from "../../core/spec/kinds.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { mayBeLeftToOthers } from "../../core/task/left-to-others.ts";
import { awaitsGang, type StartBlocker } from "../../core/task/start-blocker.ts";
import type { Members } from "../membership/members.ts";
import { type AbsentDataDeps, describeAbsence, lacksData, whyNoData } from "./absent-data.ts";
import type { Health } from "./health.ts";
import { leftBy } from "./left-to-others.ts";

export interface ExplainHealthDeps extends AbsentDataDeps {
  readonly health: Health;
}

type LocalFilesDeps = Pick<ExplainHealthDeps, "ports" | "members">;

/** Why a node leaves a task that it could run to others, as a phrase that follows its name. */
export function whyAvoided(
  deps: ExplainHealthDeps,
  record: TaskRecord,
  node: NodeId,
): string | undefined {
  const { members, health } = deps;
  const { spec } = record.decided;
  const needs = needsOf(spec);
  if (!members.eligible(needs).includes(node)) return undefined;
  if (lacksDirectory(deps, record, node)) return describeNoDirectory(members, spec, node);
  if (lacksHome(deps, record, node)) return `has no home directory for ${runsAs(spec)}`;
  const left = leftBy(members, record, node);
  if (left !== undefined) return left.why;
  const preferred = members.preferred(needs);
  const fence = fenceInForce(members.find(node)?.member.fences, needs.type);
  if (fence !== undefined && !preferred.includes(node)) return describeFence(toFenceView(fence));
  if (lacksData(deps, spec, node)) return describeAbsence(deps, spec, node);
  const others = withOwnFiles(deps, record, preferred);
  if (!yieldsRetry(node, others, health.failedNodes.of(record))) return undefined;
  return `failed it before, and leaves it to other nodes for up to ${retryYieldMs / 1_000}s`;
}

/** Like `withLocalFiles`, and they have the task's data sets too. */
export function withOwnFiles(
  deps: AbsentDataDeps,
  record: TaskRecord,
  nodes: readonly NodeId[],
): readonly NodeId[] {
  const { spec } = record.decided;
  const local = withLocalFiles(deps, record, nodes);
  return spec.data === undefined ? local : local.filter((node) => !lacksData(deps, spec, node));
}

/** Those of the nodes that have the task's directory and its person's home, and can prepare it. */
export function withLocalFiles(
  deps: LocalFilesDeps,
  record: TaskRecord,
  nodes: readonly NodeId[],
): readonly NodeId[] {
  const { cwd, account } = record.decided.spec;
  if (cwd === undefined && account === undefined && !mayBeLeftToOthers(record)) return nodes;
  return nodes.filter(
    (node) =>
      !lacksDirectory(deps, record, node) &&
      !lacksHome(deps, record, node) &&
      !leftBy(deps.members, record, node),
  );
}

/** For a waiting task. A gang waits for its members, and those wait for each other. */
export function whyAwaitsData(
  deps: AbsentDataDeps,
  record: TaskRecord,
  blocker: StartBlocker | undefined,
): Reason | undefined {
  const { spec } = record.decided;
  const isFree =
    blocker === undefined || awaitsGang(blocker) || (isGang(spec) && blocker.kind === "group");
  if (spec.data === undefined || !isFree) return undefined;
  return whyNoData(deps, spec, withLocalFiles(deps, record, deps.members.preferred(needsOf(spec))));
}

function describeNoDirectory(members: Members, spec: TaskSpec, node: NodeId): string {
  const holder = directoryNeed(spec)?.bound?.node ?? node;
  const account = runsAs(spec);
  if (holder === noHolder) return `does not share the directory ${spec.cwd} with the submitter`;
  if (holder !== node)
    return `does not share the directory ${spec.cwd} with ${members.nameOf(holder)}`;
  return `has no directory ${spec.cwd}${account ? ` that ${account} can enter` : ""}`;
}

/** Whether the node lacks the home of the task's person, and another that can run it has one. */
export function lacksHome(deps: LocalFilesDeps, record: TaskRecord, node: NodeId): boolean {
  const { members } = deps;
  const { spec } = record.decided;
  // A gang chooses all of its nodes at once.
  if (hasHome(members.find(node)?.member, spec) || spec.member?.gang) return false;
  // Other nodes may lack the directory.
  if (spec.cwd !== undefined && node === record.origin) return false;
  return members
    .preferred(needsOf(spec))
    .some(
      (other) => hasHome(members.find(other)?.member, spec) && !lacksDirectory(deps, record, other),
    );
}

/** Whether the node leaves the task to others, because it lacks the task's directory. */
export function lacksDirectory(
  { ports, members }: LocalFilesDeps,
  { decided: { spec } }: TaskRecord,
  node: NodeId,
): boolean {
  const need = directoryNeed(spec);
  if (!need || !announcesAbsent(ports.hash, members.find(node)?.member, need)) return false;
  return leavesWithout(ports.hash, spec, node, members.all());
}

/**
 * Completes the summary of why a task waits. `summarize` gets only the workers that would take the
 * task if they were free, and the other nodes' reasons follow its result. Nodes named in
 * `ignored` get none.
 */
export function withHealth(
  deps: ExplainHealthDeps,
  record: TaskRecord,
  groups: readonly WorkerGroup[],
  summarize: (groups: readonly WorkerGroup[]) => string,
  ignored: readonly string[] = [],
): string {
  const { members } = deps;
  if (!mayBeAvoided(deps, record)) return summarize(groups);
  const eligible = members
    .eligible(needsOf(record.decided.spec))
    .filter((node) => !ignored.includes(members.nameOf(node)));
  const reasons = new Map<string, string>();
  for (const node of eligible) {
    const { name, autoSlots } = members.find(node)?.member ?? {};
    const isFull = groups.every(
      (group) => group.node !== name || (group.free === 0 && !group.driver),
    );
    const why = whyAvoided(deps, record, node) ?? (isFull ? describeLowered(autoSlots) : undefined);
    if (name !== undefined && why !== undefined) reasons.set(name, `${name} ${why}`);
  }
  if (reasons.size === eligible.length && reasons.size > 0) return listed(reasons);
  const summary = summarize(groups.filter((group) => !reasons.has(group.node)));
  return summary === "" || reasons.size === 0 ? summary : `${summary}; ${listed(reasons)}`;
}

function mayBeAvoided({ members, health }: ExplainHealthDeps, record: TaskRecord): boolean {
  const isAffected = members
    .all()
    .some(
      ({ member }) =>
        member.fences?.length ||
        member.absentDirectories?.length ||
        member.absentHomes?.length ||
        member.autoSlots,
    );
  if (isAffected || record.decided.spec.data !== undefined) return true;
  return mayBeLeftToOthers(record) || health.failedNodes.of(record).length > 0;
}

/** The summary is one line in a table, so it explains only the first nodes. */
const reasonsMax = 2;

function listed(reasons: ReadonlyMap<string, string>): string {
  const more = reasons.size - reasonsMax;
  const shown = [...reasons.values()].slice(0, reasonsMax).join("; ");
  return more > 0 ? `${shown}; and ${more} more (blanket why)` : shown;
}
