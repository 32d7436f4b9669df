// Which machines the cluster depends on. @see docs/clusters.md#machines-that-sleep

import type { Finding } from "../../core/health/finding.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { staysOn } from "../../core/membership/sleep.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import { isAsleep, isSleepIgnored, namesOf, quorumText, sleepIgnoredText } from "../sleep.ts";
import { age } from "../times.ts";
import { findingOn } from "./finding.ts";

const onCluster = findingOn("cluster");
const sleepAdvice = "if one is often off, run blanket add --sleeps HOST";

export function sleepFindings(nodes: readonly NodeView[], now: number): readonly Finding[] {
  if (isSleepIgnored(nodes))
    return [onCluster("warning", "votes", sleepIgnoredText, "blanket add --no-sleeps HOST")];
  return nodes.filter(isAsleep).map(({ name, lastSeenAt }) => {
    const text = `${name}: asleep, last seen ${age(lastSeenAt, now)} ago`;
    return findingOn("node", name)("ok", "peers", text);
  });
}

/** With two machines that stay on, each record has one voter, which users cannot guess. */
export function onlyVoterFindings(
  nodes: readonly NodeView[],
  schedules: readonly ScheduleView[],
): readonly Finding[] {
  if (nodes.filter(staysOn).length !== 2) return [];
  const dependent = schedules.filter(({ voters }) => voters.length === 1);
  return [...Map.groupBy(dependent, ({ voters }) => voters.join())].map(([voter, some]) => {
    const subject =
      some.length === 1 ? `schedule ${namesOf(some)} depends` : `schedules ${namesOf(some)} depend`;
    const text = `the ${subject} on ${voter}: with two machines that stay on, each record has one voter; ${sleepAdvice}`;
    return findingOn("node", voter)("note", "votes", text);
  });
}

/** Says how many machines must be on. */
export function quorumFindings(nodes: readonly NodeView[]): readonly Finding[] {
  const text = quorumText(nodes);
  if (text === undefined) return [];
  const areAllOn = nodes.filter(staysOn).every(({ state }) => state === "alive");
  return [onCluster(areAllOn ? "ok" : "note", "votes", `${text}; ${sleepAdvice}`)];
}

/** Each record has three voters, so it can lack a majority once any two of them are off. */
export function majorityFindings(nodes: readonly NodeView[]): readonly Finding[] {
  const voters = nodes.filter(staysOn);
  const off = voters.filter(({ state }) => state === "left" || state === "dead");
  if (voters.length < 3 || off.length < 2) return [];
  const isMinority = 2 * off.length >= voters.length;
  const effect = isMinority ? "the cluster has no majority" : "some records may have no majority";
  const text = `${effect}: ${off.length} of the ${voters.length} machines that vote are off, so tasks and schedules that depend on them are held; start ${namesOf(off)}`;
  return [onCluster(isMinority ? "bad" : "warning", "votes", text)];
}
