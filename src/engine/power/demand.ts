import type { DataTransfer } from "../../core/membership/data-facts.ts";
import { isPaused } from "../../core/membership/wake.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { DataUse } from "../../core/spec/data-use.ts";
import { gangOf } from "../../core/spec/kinds.ts";
import { needsKey, needsOf } from "../../core/spec/needs.ts";
import { permitRule } from "../../core/task/permit-rule.ts";
import { type CopiesDeps, holdersOf } from "../data-sets/copies.ts";
import type { GpuCap } from "../dispatch/gpu-cap.ts";
import { transferOf } from "../health/absent-data.ts";
import { mayWake, type Wakeable, type WakeableDeps, wakeableFor } from "../membership/wakeable.ts";
import type { Gangs } from "../query/gangs.ts";
import { shortageFor } from "../query/pool-reasons.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";

export interface DemandDeps extends WakeableDeps, Omit<CopiesDeps, "ports"> {
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly startGate: StartGate;
  readonly gangs: Gangs;
  readonly gpuCap: Pick<GpuCap, "isReached">;
}

/** A task that lacks only a machine. */
export interface Demand {
  readonly record: TaskRecord;
  /** One machine, or as many as its gang lacks. */
  readonly machines: readonly Wakeable[];
  /** No running machine could run it, even if it were idle. */
  readonly isUrgent: boolean;
  /** The machine has the task's data, and need not run it. */
  readonly isForData?: true;
}

/** The waiting tasks that some of these machines could start, oldest first. */
export function* demandsFor(deps: DemandDeps, machines: readonly Wakeable[]): Generator<Demand> {
  const { replica, members } = deps;
  const ableByNeeds = new Map<string, readonly Wakeable[]>();
  for (const { record } of replica.rows.bucket("open")) {
    if (record === undefined) continue;
    const { spec } = record.decided;
    const needs = needsOf(spec);
    const key = needsKey(needs);
    const able = ableByNeeds.get(key) ?? wakeableFor(deps, needs, machines);
    ableByNeeds.set(key, able);
    const source = spec.data && sleepingSource(deps, record, machines);
    if (source !== undefined) {
      yield { record, machines: [source], isUrgent: true, isForData: true };
      continue;
    }
    if (able.length === 0 || !lacksOnlyMachine(deps, record)) continue;
    const running = members.eligible(needs, "syncing");
    const lacking = (spec.member?.gang?.size ?? 1) - running.length;
    const others = able.filter(({ seen }) => !running.includes(seen.member.id));
    // A running machine is about to take it.
    if (lacking <= 0 && dataInState(deps, record, "fetching").length > 0) continue;
    if (lacking <= 0) yield { record, machines: able.slice(0, 1), isUrgent: false };
    else if (lacking <= others.length)
      yield { record, machines: others.slice(0, lacking), isUrgent: true };
  }
}

/** The task's data whose transfer to some live node is in this state. */
export function dataInState(
  deps: DemandDeps,
  { decided: { spec } }: TaskRecord,
  state: DataTransfer["state"],
): readonly DataUse[] {
  if (spec.data === undefined) return [];
  const nodes = [deps.options.nodeId, ...deps.members.others()];
  return spec.data.filter(({ tree }) =>
    nodes.some((node) => transferOf(deps, node, tree)?.state === state),
  );
}

/** A machine with data that a running node wants for this task, and finds on no live node. */
function sleepingSource(deps: DemandDeps, record: TaskRecord, machines: readonly Wakeable[]) {
  const { members, dataIndex } = deps;
  const holders = dataInState(deps, record, "stalled").flatMap((use) => {
    const version = dataIndex.find(use);
    const nodes = version ? holdersOf(deps, version) : [];
    return nodes.some(members.isAlive) ? [] : nodes;
  });
  const source = machines.find(
    ({ seen, wake }) => holders.includes(seen.member.id) && !isPaused(wake, members.time()),
  );
  if (source === undefined || !mayWake(needsOf(record.decided.spec))) return undefined;
  return lacksOnlyMachine(deps, record) ? source : undefined;
}

export function lacksOnlyMachine(deps: DemandDeps, record: TaskRecord): boolean {
  const { startGate, gpuCap, gangs, replica } = deps;
  const { spec } = record.decided;
  const gang = gangOf(spec);
  if (gpuCap.isReached({ owner: replica.rows.ownerOf(record), needs: spec, gang })) return false;
  const blocker = startGate.blocker(record);
  if (blocker === undefined) return true;
  // A pool grants no permit to a task that no running machine could run.
  if (blocker.kind === "no-permit") return hasFreePermit(deps, record);
  if (blocker.kind !== "restrained" || blocker.why !== "gang") return false;
  return gang !== undefined && gangs.standingOf(gang)?.kind === "too-few";
}

function hasFreePermit(deps: DemandDeps, { decided: { spec } }: TaskRecord): boolean {
  const rule = permitRule(spec);
  return rule === undefined || shortageFor(deps, rule, spec) === undefined;
}
