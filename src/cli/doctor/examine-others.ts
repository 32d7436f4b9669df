import { formatDuration } from "../../core/duration.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { countText } from "../present/count.ts";
import { age } from "../present/times.ts";
import type { Finding } from "./finding.ts";

/** Beyond this a node is made no voter of new tasks. */
const clockOffsetMsMax = 2_000;
/** News under way make tasks differ for a moment. */
const lagSecondsMax = 30;

/** Whether clocks agree: times of tasks go by them. */
export function clockFindings(nodes: readonly NodeView[]): readonly Finding[] {
  const known = nodes.filter(
    ({ state, clockOffsetMs }) => state === "alive" && clockOffsetMs !== null,
  );
  if (known.length === 0) return [];
  const wrong = known.filter(
    ({ clockOffsetMs }) => Math.abs(clockOffsetMs ?? 0) > clockOffsetMsMax,
  );
  if (wrong.length === 0) {
    const most = Math.max(...known.map(({ clockOffsetMs }) => Math.abs(clockOffsetMs ?? 0)));
    const text = `at most ${formatDuration(most)} from those of other nodes`;
    return [{ about: "clocks", state: "ok", text }];
  }
  return wrong.map(({ name, clockOffsetMs }) => {
    const offsetMs = clockOffsetMs ?? 0;
    const way = offsetMs > 0 ? "ahead of" : "behind";
    const text = `${name} is ${formatDuration(Math.abs(offsetMs))} ${way} this node; let NTP keep both`;
    return { about: "clocks", state: "bad", text };
  });
}

/** The copies of all tasks that other nodes hold. */
export function recordFindings(nodes: readonly NodeView[], now: number): readonly Finding[] {
  const findings = nodes.flatMap(({ name, state, lag, lastSeenAt }): readonly Finding[] => {
    if (state === "dead") {
      const text = `${name} is away since ${age(lastSeenAt, now)}; if for good: blanket rm node ${name}`;
      return [{ about: "records", state: "bad", text }];
    }
    if (state === "left" || lag <= lagSecondsMax) return [];
    const text = `${name} has had other tasks for ${formatDuration(lag * 1_000)}; read both logs`;
    return [{ about: "records", state: "bad", text }];
  });
  if (findings.length > 0) return findings;
  const there = nodes.filter(({ state }) => state !== "left").length;
  const text = there === 0 ? "this node alone has them" : `the same here and on ${there} more`;
  return [{ about: "records", state: "ok", text }];
}

/** How well this node gets on with each of those that are there. */
export function peerFindings(nodes: readonly NodeView[], now: number): readonly Finding[] {
  const there = nodes.filter(({ state }) => state === "alive");
  return there.map(({ name, rttMs, equalAt, gaps }) => {
    const trip = rttMs === null ? "no answer yet" : `round trip ${rttMs.toFixed(1)}ms`;
    const equal = equalAt === null ? "not equal yet" : `equal ${age(equalAt, now)} ago`;
    const missed = `${countText(gaps)} ${gaps === 1 ? "gap" : "gaps"} in its news`;
    const state = rttMs === null || equalAt === null ? "note" : "ok";
    return { about: "peers", state, text: `${name}: ${trip}, tasks ${equal}, ${missed}` };
  });
}
