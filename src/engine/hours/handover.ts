import { gapOf, gapSheet } from "../../core/hours/sheet.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { errorMessage } from "../base/session.ts";
import type { Announce } from "../membership/membership-loop.ts";
import type { Replica } from "../replica/replica.ts";
import { mergeSheets } from "./sheets.ts";
import type { HoursDeps, HoursSync } from "./sync.ts";

export interface HandoverDeps extends HoursDeps {
  readonly replica: Replica;
  readonly hoursSync: HoursSync;
  readonly announce: Announce;
}

/** More than one, because a peer may hang or be stopping too. */
const heirsMax = 3;

/** Sends the last totals before this node stops, and announces if they are complete. */
export async function handOverHours(deps: HandoverDeps): Promise<void> {
  const { members, hoursSync, session, ports } = deps;
  const stayers = deps.members.others().filter((peer) => !members.isLeaving(peer));
  const heirs = members.sleepersLast(stayers).slice(0, heirsMax);
  if (heirs.length === 0 || session.storeProblem !== undefined || session.mustStop) return;
  const isIdle = deps.hoursMeter.running().length === 0 && !hasClaims(deps, deps.options.nodeId);
  const first = Promise.withResolvers<NodeId | undefined>();
  const cancel = ports.clock.after(limits.answerMsMax, () => first.resolve(undefined));
  const sends = heirs.map(async (peer) => {
    if (await hoursSync.send(peer)) first.resolve(peer);
  });
  void Promise.all(sends).then(() => first.resolve(undefined));
  const heir = await first.promise;
  cancel();
  if (heir === undefined || !isIdle) return;
  session.hoursSentTo = heir;
  deps.announce();
}

/** Call it just before a node is removed. It records a gap if hours may be lost with the node. */
export function noteRemoval(deps: HandoverDeps, id: NodeId): void {
  const { members, ports } = deps;
  const member = members.find(id)?.member;
  if (member === undefined || members.isRetired(id)) return;
  const { temporary, leaving, hoursSentTo } = member;
  // An evacuation hands the totals over, and a temporary node without tasks has none.
  const isEmpty = temporary ? temporary.hasWorked !== true : leaving === true;
  if (hoursSentTo !== undefined || (isEmpty && !hasClaims(deps, id))) return;
  const gap = gapOf("removed", member.name, deps.hoursMeter.today());
  mergeSheets(deps, [gapSheet(ports.hash, gap)]).catch((error: unknown) =>
    ports.log.warn("could not record a gap in the hours", { reason: errorMessage(error) }),
  );
}

function hasClaims({ replica }: HandoverDeps, id: NodeId): boolean {
  return [...replica.liveTasks()].some(({ working }) => isClaimedBy(working.decided.value, id));
}
