import { bytesText } from "../../core/bytes.ts";
import { formatDuration } from "../../core/duration.ts";
import {
  type DiskFacts,
  diskProblem,
  freeSpaceText,
  isDiskShort,
  type UnusedUploads,
} from "../../core/health/disk.ts";
import type { Finding } from "../../core/health/finding.ts";
import { describeFence, describeLowered } from "../../core/membership/health.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { connectionText } from "../connection.ts";
import { counted } from "../count.ts";
import { isAsleep } from "../sleep.ts";
import { age } from "../times.ts";
import { tooOldFinding } from "./builds.ts";
import { findingOn } from "./finding.ts";
import { wakeFindings } from "./wake.ts";

/** A node with a larger offset is not chosen as a voter for new tasks. */
export const clockOffsetMsMax = 2_000;
/** Broadcasts in flight cause brief lag, which is normal. */
const lagSecondsMax = 30;

export function isOutOfSync({ lag }: NodeView): boolean {
  return lag > lagSecondsMax;
}

/**
 * Examines any node, as the node named `observer` sees it. An absent node's last measurements do
 * not count.
 */
export function nodeFindings(node: NodeView, observer: string, now: number): readonly Finding[] {
  const absence = absenceOf(node, observer, now);
  if (absence !== undefined) return [absence];
  if (isAsleep(node)) return wakeFindings(node, now);
  if (node.state === "left") return [];
  const { name, keeperProblem, lag } = node;
  const finding = findingOn("node", name);
  const offsetMs = node.clockOffsetMs ?? 0;
  const offset = `${formatDuration(Math.abs(offsetMs))} ${offsetMs > 0 ? "ahead of" : "behind"}`;
  const skewed = `${name}'s clock is ${offset} ${observer}'s; sync both clocks with NTP`;
  const lagging = `${name} has been out of sync for ${formatDuration(lag * 1_000)}; check its log and that of ${observer}`;
  return [
    keeperProblem !== undefined && keeperFinding(name, keeperProblem),
    diskProblem(node) !== undefined && diskFinding(node),
    Math.abs(offsetMs) > clockOffsetMsMax && finding("bad", "clocks", skewed),
    isOutOfSync(node) && finding("bad", "records", lagging),
    ...capacityFindings(node),
    ...unappliedFindings(node),
    ...wakeFindings(node, now),
  ].filter((found) => found !== false);
}

function unappliedFindings({ name, unapplied }: NodeView): readonly Finding[] {
  const { count = 0, files = [] } = unapplied ?? {};
  const texts = files.map(({ path, error }) => `${name} has not applied ${path}: ${error}`);
  if (count > files.length)
    texts.push(
      `${name} has not applied ${counted(count - files.length, "more file")}; see its log`,
    );
  return texts.map((text) => findingOn("node", name)("bad", "types", text));
}

function absenceOf(node: NodeView, observer: string, now: number): Finding | undefined {
  const { name, state } = node;
  const finding = findingOn("node", name);
  if (node.isRefused) return tooOldFinding(node);
  if (node.rejectsSecret === true) {
    const text = `${name} is running, but rejects the cluster secret of ${observer}`;
    return finding("bad", "records", text);
  }
  if (node.missedRotation === true) {
    const text = `${name} missed a rotation of the cluster secret; restart it with --join and the output of blanket token, or remove it`;
    return finding("bad", "records", text, `blanket rm node ${name}`);
  }
  if (isAsleep(node)) return undefined;
  if (state === "suspect") return finding("warning", "peers", `${name} has stopped responding`);
  if (state !== "dead") return undefined;
  const text = `${name} has been unreachable for ${age(node.lastSeenAt, now)}; if it is stopped or has a new address, run blanket add ${name}; if it is often off, add it with --sleeps; if it is permanently gone, remove it`;
  return finding("bad", "records", text, `blanket rm node ${name}`);
}

/** A machine that sleeps has its own line, and a temporary or evacuated one is meant to end. */
export function stoppedFindings(node: NodeView, now: number): readonly Finding[] {
  const { name, state, temporary, leaving, lastSeenAt } = node;
  if (state !== "left" || isAsleep(node) || temporary || leaving) return [];
  const text = `${name} is shut down: last seen ${age(lastSeenAt, now)} ago; it runs no tasks until you start it again`;
  return [findingOn("node", name)("warning", "peers", text)];
}

export function keeperFinding(name: string, problem: string): Finding {
  return findingOn("node", name)("bad", "keeper", `${name} cannot start tasks: ${problem}`);
}

export function diskFinding(node: DiskFacts, archiveBytes = 0, unused?: UnusedUploads): Finding {
  const { name, disk } = node;
  const finding = findingOn("node", name);
  const archive = archiveBytes > 0 ? `, archived tasks use ${bytesText(archiveBytes)}` : "";
  const space = `${freeSpaceText(disk)}${archive}${unusedText(unused)}`;
  const problem = diskProblem(node, space);
  if (problem === undefined) return finding("ok", "disk", space);
  const severity = node.isShortOfSpace || isDiskShort(disk) ? "bad" : "warning";
  return finding(severity, "disk", `${problem.headline}: ${problem.detail}`, problem.command);
}

function unusedText(unused: UnusedUploads | undefined): string {
  if (unused === undefined) return "";
  // A node looks for expired uploads once a minute.
  const minutes = Math.ceil(unused.keptForSeconds / 60) + 1;
  const within = formatDuration(minutes * 60_000);
  return `, unused uploads take ${bytesText(unused.bytes)} and are deleted within ${within}`;
}

/** Reports the task types that a node avoids, the slots that it withholds, and its allocations. */
function capacityFindings(node: NodeView): readonly Finding[] {
  const { name, fences = [], allocations = [] } = node;
  const finding = findingOn("node", name);
  const lowered = describeLowered(node.autoSlots);
  return [
    ...fences.map((fence) => {
      const text = `${name} ${describeFence(fence)}`;
      if (fence.state !== "fenced") return finding("warning", "fences", text);
      const advice = "read the logs of its failed tasks, fix the cause, and lift the fence";
      return finding("bad", "fences", `${text}; ${advice}`, `blanket uncordon ${name}`);
    }),
    ...(lowered === undefined ? [] : [finding("note", "slots", `${name} ${lowered}`)]),
    ...allocations.map(({ name: allocation, problem, running, pending }) => {
      const text = `${allocation} on ${name}: ${problem ?? `${running} running, ${pending} pending`}`;
      return finding(problem === null ? "ok" : "bad", "allocations", text);
    }),
  ];
}

/** Describes the connection to a live peer. */
export function peerFinding(node: NodeView, now: number): Finding {
  const { name, rttMs, equalAt, gaps } = node;
  const facts = [
    rttMs === null ? "no response yet" : `round trip ${rttMs.toFixed(1)}ms`,
    equalAt === null ? "not in sync yet" : `in sync ${age(equalAt, now)} ago`,
    counted(gaps, "missed broadcast"),
    connectionText(node),
  ];
  const severity = rttMs === null || equalAt === null ? "note" : "ok";
  return findingOn("node", name)(severity, "peers", `${name}: ${facts.filter(Boolean).join(", ")}`);
}
