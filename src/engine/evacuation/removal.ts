import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import {
  recountDelayMs,
  type Removal,
  type RemovalPreview,
} from "../../core/membership/removal.ts";
import { valueIn } from "../../core/named/named.ts";
import { recordKindOf, traitsOf } from "../../core/record/kind.ts";
import { votersOf } from "../../core/record/record.ts";
import { pinnedNode } from "../../core/schedule/runs.ts";
import { sleep } from "../../core/sleep.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { Copies } from "../copies/copies.ts";
import { type HandoverDeps, noteRemoval } from "../hours/handover.ts";
import type { Members } from "../membership/members.ts";
import type { MembershipLoop } from "../membership/membership-loop.ts";
import type { Replica } from "../replica/replica.ts";
import { type DataCopiesDeps, dataLoss } from "./data-copies.ts";
import { hasQuorum, movableRecords, openRecords } from "./held-votes.ts";
import { type ScheduleLossDeps, scheduleLosses } from "./schedule-losses.ts";

export interface RemovalDeps
  extends ScheduleLossDeps, HandoverDeps, Pick<DataCopiesDeps, "dataIndex" | "dataTrees"> {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly membership: MembershipLoop;
  readonly keySpace: KeySpace;
  readonly copies: Copies;
}

/** Without `nodes`, reports the records that have no quorum already. */
export async function previewRemoval(
  deps: RemovalDeps,
  nodes: readonly NodeId[],
): Promise<RemovalPreview> {
  const { members } = deps;
  const removed = new Set(nodes);
  const stays = (id: NodeId): boolean => !removed.has(id) && !members.isRetired(id);
  const records = openRecords(deps, nodes.length === 0 ? undefined : removed).map(
    ({ working }) => working,
  );
  const tasks = records.filter((record) => traitsOf(record).isListed);
  const stranded = tasks.filter((task) => !hasQuorum(votersOf(task), stays));
  const blocked = tasks
    .map(votersOf)
    .filter((voters) => hasQuorum(voters, stays))
    .filter((voters) => !hasQuorum(voters, (id) => stays(id) && members.isAlive(id)));
  const unreachable = [...new Set(blocked.flat())].filter(
    (id) => stays(id) && !members.isAlive(id),
  );
  const losses = nodes.length === 0 ? [] : scheduleLosses(deps, nodes);
  return {
    votes: tasks.length,
    stranded: stranded.length,
    strandedIds: stranded.slice(0, limits.strandedNamedMax).map(({ id }) => id),
    strandedRecords:
      records.filter((record) => !hasQuorum(votersOf(record), stays)).length - stranded.length,
    blocked: blocked.length,
    blockedBy: unreachable.map(members.nameOf).toSorted(),
    pinned: countPinned(deps, nodes),
    filesLost: nodes.length === 0 ? 0 : await deps.copies.onlyOn(nodes),
    ...dataLoss(deps, nodes),
    ...(losses.length > 0 && { scheduleLosses: losses }),
  };
}

function countPinned(deps: RemovalDeps, nodes: readonly NodeId[]): number {
  const { members } = deps;
  const stayers = [deps.options.nodeId, ...members.others()].filter((id) => !nodes.includes(id));
  // A machine that was reinstalled has the same name, and runs these tasks.
  const kept = new Set(stayers.map(members.nameOf));
  const names = new Set(nodes.map(members.nameOf).filter((name) => !kept.has(name)));
  if (names.size === 0) return 0;
  return openRecords(deps).filter(({ working }) => {
    const { value, spec } = working.decided;
    const { tags } = valueIn(working, "schedule")?.definition.task ?? spec;
    return value.phase === "OPEN" && names.has(pinnedNode(tags) ?? "");
  }).length;
}

/** Removes a node permanently, and waits for a limited time until its votes have moved. */
export async function removeNode(deps: RemovalDeps, id: NodeId): Promise<Removal> {
  const { clock } = deps.ports;
  const deadline = clock.monotonic() + limits.removalWaitMsMax;
  const preview = await previewRemoval(deps, [id]);
  noteRemoval(deps, id);
  await deps.membership.retire(id);
  for (;;) {
    const remaining =
      movableRecords(deps, new Set([id])).length +
      countTakeovers(deps) +
      Number(willKeysMove(deps, id));
    const isOver = clock.monotonic() >= deadline || deps.session.phase !== "ready";
    if (remaining === 0 || isOver) return { id, ...preview, remaining };
    await sleep(clock, recountDelayMs(remaining));
  }
}

/** The named records that have lost their quorum for good, if a node can take them over now. */
export function countTakeovers(deps: RemovalDeps): number {
  const { members } = deps;
  if (!members.areAllAlive()) return 0;
  return openRecords(deps).filter(
    ({ working }) =>
      recordKindOf(working) === "named" &&
      !hasQuorum(votersOf(working), (id) => !members.isRetired(id)),
  ).length;
}

/** Whether the node votes on keys, and the key space can be moved or taken over now. */
export function willKeysMove({ keySpace, members }: RemovalDeps, node: NodeId): boolean {
  const voters = keySpace.voters()?.voters ?? [];
  if (!voters.includes(node)) return false;
  if (hasQuorum(voters, members.isAlive)) return true;
  return !hasQuorum(voters, (id) => !members.isRetired(id)) && members.areAllAlive();
}
