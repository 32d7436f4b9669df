import { formatDuration } from "../../core/duration.ts";
import { liveTry } from "../../core/gang/gang.ts";
import { describeNodes, describeTooFew } from "../../core/gang/lineup.ts";
import { poolShortfall } from "../../core/gang/pool.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { outlookOf } from "../../core/placement/kept-room.ts";
import { whyNoGpus, whyWaiting } from "../../core/placement/why.ts";
import { describePausedType } from "../../core/pool/view.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { GangTry } from "../../core/spec/gang-try.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { clusterTypeFault, workerGroups } from "../execution/worker-groups.ts";
import type { Workers } from "../execution/workers.ts";
import { type ExplainHealthDeps, withHealth } from "../health/explain-health.ts";
import { whyUnprepared } from "../health/left-to-others.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { Gangs } from "./gangs.ts";
import { type KeptRooms, withKeptRoom } from "./kept-reason.ts";
import { type PoolReasonDeps, whyNoPermit } from "./pool-reasons.ts";
import type { StartGate } from "./start-gate.ts";

export interface GangReasonDeps extends PoolReasonDeps, ExplainHealthDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Pick<Replica, "rows" | "live">;
  readonly startGate: StartGate;
  readonly members: Members;
  readonly workers: Workers;
  readonly gangs: Gangs;
  readonly gpuCap: { why(record: TaskRecord): string | undefined };
  readonly keptRooms: KeptRooms;
}

/** Why an unfinished gang, or the gang of this member, has not started or is being stopped. */
export function gangReason(deps: GangReasonDeps, record: TaskRecord): string | undefined {
  const { member } = record.decided.spec;
  const group = member?.gang ? deps.replica.rows.get(member.group)?.record : record;
  if (group === undefined) return undefined;
  const { spec, value } = group.decided;
  const stop = spec.progress?.round === value.n ? spec.progress.gang?.stop : undefined;
  if (stop !== undefined) return `stopping the gang, because ${stop.reason}`;
  const gang = liveTry(group.decided);
  return gang === undefined || gang.go !== undefined ? undefined : whyNotGone(deps, group, gang);
}

function whyNotGone(deps: GangReasonDeps, group: TaskRecord, gang: GangTry): string | undefined {
  const { spec } = group.decided;
  const size = gang.members.length;
  const delayMs = (gang.notBefore ?? 0) - deps.members.time();
  if (delayMs > 0) return `try ${gang.number} of the gang starts in ${formatDuration(delayMs)}`;
  const standing = deps.gangs.standingOf(group.id);
  switch (standing?.kind) {
    case undefined:
      return deps.named.get("pause", spec.type) === undefined
        ? poolShortfall(spec, (name) => deps.named.get("pool", name))
        : describePausedType(spec.type);
    case "too-few":
      return whyTooFew(deps, group, gang, standing.eligible);
    case "capped":
      return whyCapped(deps, gang);
    case "behind":
      return `the earlier gang ${standing.gang.slice(0, shortIdDigits)} goes first in its pool`;
    case "assembling":
      if (standing.nodes.length < size) return whyTooFew(deps, group, gang, standing.nodes.length);
      if (standing.claimed === size) return "its members are being prepared";
      return whyCapped(deps, gang) ?? whyUnpermitted(deps, gang) ?? whyNoRoom(deps, group, gang);
  }
}

function openMembers({ replica }: GangReasonDeps, gang: GangTry): readonly TaskRecord[] {
  return gang.members
    .flatMap((id) => replica.rows.get(id)?.record ?? [])
    .filter(({ decided }) => decided.value.phase === "OPEN");
}

function whyCapped(deps: GangReasonDeps, gang: GangTry): string | undefined {
  const [member] = openMembers(deps, gang);
  return member && deps.gpuCap.why(member);
}

function whyNoRoom(deps: GangReasonDeps, group: TaskRecord, gang: GangTry): string {
  const size = gang.members.length;
  const ready = [...new Set([...holderNames(deps, gang), ...namesWithRoom(deps, group)])];
  if (ready.length >= size) return `${describeNodes(size)} will start it in a moment`;
  const why = whyNoMore(deps, group, ready);
  const count = `${ready.length} of ${describeNodes(size)} ${ready.length === 1 ? "has" : "have"} room`;
  return why === "" ? count : `${count}${namesWithout(deps, group, ready)}; ${why}`;
}

/** A reason about resources names no node. */
function namesWithout({ gangs, members }: GangReasonDeps, group: TaskRecord, ready: string[]) {
  const names = gangs.vacanciesOf(group.id)?.nodes.map(members.nameOf) ?? [];
  const others = names.filter((name) => !ready.includes(name)).toSorted();
  const isUseful = group.decided.spec.resources && ready.length > 0 && others.length <= 3;
  return isUseful ? ` (not ${others.join(", ")})` : "";
}

/** The nodes that could start a member now, if need be by stopping preemptible tasks. */
function namesWithRoom(deps: GangReasonDeps, group: TaskRecord): readonly string[] {
  const needs = needsOf(group.decided.spec);
  const fault = clusterTypeFault(deps, needs);
  const vacant = deps.gangs.vacanciesOf(group.id)?.nodes.map(deps.members.nameOf) ?? [];
  const groups = withKeptRoom(deps, group, needs, workerGroups(deps, needs));
  const rooms = deps.keptRooms.list().filter(({ record }) => record.id === group.id);
  const now = deps.members.time();
  return vacant.filter((name) => {
    const room = rooms.find(({ nodeName }) => nodeName === name);
    if (room !== undefined) return outlookOf(room.host(), room.kept(), now)?.blockers.length === 0;
    const own = groups.filter(({ node }) => node === name);
    return whyWaiting(needs, fault, own) === "";
  });
}

function whyTooFew(deps: GangReasonDeps, group: TaskRecord, gang: GangTry, eligible: number) {
  const ranks = gang.members.flatMap((id) => deps.replica.rows.get(id)?.record ?? []);
  const [unprepared] = ranks.flatMap((rank) => whyUnprepared(deps.members, rank) ?? []);
  if (unprepared !== undefined) return unprepared;
  const why = eligible === 0 ? whyNoMore(deps, group, []) : "";
  if (why !== "") return why;
  const needs = needsOf(group.decided.spec);
  const cards = whyNoGpus(needs, workerGroups(deps, needs));
  return describeTooFew(gang.members.length, eligible) + (cards ? `; ${cards}` : "");
}

function whyUnpermitted(deps: GangReasonDeps, gang: GangTry): string | undefined {
  const member = openMembers(deps, gang).find(
    (record) => deps.startGate.blocker(record)?.kind === "no-permit",
  );
  return member && whyNoPermit(deps, member.decided.spec)?.text;
}

function holderNames({ replica, members }: GangReasonDeps, gang: GangTry): readonly string[] {
  return gang.members.flatMap((id) => {
    const value = replica.rows.get(id)?.record?.decided.value;
    return value?.phase === "CLAIMED" ? members.nameOf(value.owner) : [];
  });
}

/** Why none of the other nodes has room for a member. Empty if nothing prevents it. */
function whyNoMore(deps: GangReasonDeps, group: TaskRecord, holders: readonly string[]): string {
  const needs = needsOf(group.decided.spec);
  const all = withKeptRoom(deps, group, needs, workerGroups(deps, needs));
  const others = all.filter(({ node }) => !holders.includes(node));
  const fault = clusterTypeFault(deps, needs);
  return withHealth(deps, group, others, (groups) => whyWaiting(needs, fault, groups), holders);
}
