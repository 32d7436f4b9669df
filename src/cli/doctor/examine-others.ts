import { formatDuration } from "../../core/duration.ts";
import { describeFence, describeLowered } from "../../core/health/status.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { connectionText } from "../../present/connection.ts";
import { countText } from "../../present/count.ts";
import { driverProblems, driversText } from "../../present/drivers.ts";
import { clockOffsetMsMax, lagSecondsMax } from "../../present/node-problems.ts";
import { age } from "../../present/times.ts";
import type { Finding } from "./finding.ts";

/** Reports the live nodes whose keeper cannot start. */
export function keeperFindings(nodes: readonly NodeView[]): readonly Finding[] {
  return nodes.flatMap(({ name, state, keeperProblem }): readonly Finding[] => {
    if (state !== "alive" || keeperProblem === undefined) return [];
    return [
      { about: "keeper", state: "bad", text: `${name} cannot start tasks: ${keeperProblem}` },
    ];
  });
}

/** Lists the drivers of the live nodes, and reports those that take no tasks. */
export function driverFindings(nodes: readonly NodeView[]): readonly Finding[] {
  return nodes.flatMap((node): readonly Finding[] => {
    const { name, state, drivers } = node;
    if (state !== "alive" || drivers === undefined) return [];
    const problems = driverProblems(node);
    if (problems.length === 0) {
      return [{ about: "drivers", state: "ok", text: `${name}: ${driversText(node)}` }];
    }
    return problems.map((text) => ({ about: "drivers", state: "bad", text: `${name} ${text}` }));
  });
}

/** Reports the live nodes that avoid a task type, or offer fewer slots than they could. */
export function healthFindings(nodes: readonly NodeView[]): readonly Finding[] {
  return nodes.flatMap(({ name, state, fences = [], autoSlots }): readonly Finding[] => {
    if (state !== "alive") return [];
    const findings = fences.map((fence): Finding => {
      const text = `${name} ${describeFence(fence)}`;
      if (fence.state !== "fenced") return { about: "fences", state: "note", text };
      const advice = `read the logs of its failed tasks, fix the cause, and run blanket uncordon ${name}`;
      return { about: "fences", state: "bad", text: `${text}; ${advice}` };
    });
    const lowered = describeLowered(autoSlots);
    if (lowered === undefined) return findings;
    return findings.concat({ about: "slots", state: "note", text: `${name} ${lowered}` });
  });
}

/** Task timestamps depend on the nodes' clocks agreeing. */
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
    const text = `within ${formatDuration(most)} of the other nodes`;
    return [{ about: "clocks", state: "ok", text }];
  }
  return wrong.map(({ name, clockOffsetMs }) => {
    const offsetMs = clockOffsetMs ?? 0;
    const way = offsetMs > 0 ? "ahead of" : "behind";
    const text = `${name} is ${formatDuration(Math.abs(offsetMs))} ${way} this node; sync both clocks with NTP`;
    return { about: "clocks", state: "bad", text };
  });
}

/** Checks that the other nodes' replicas are in sync. */
export function recordFindings(nodes: readonly NodeView[], now: number): readonly Finding[] {
  const findings = nodes.flatMap(
    ({ name, state, lag, lastSeenAt, missedRotation, rejectsSecret }): readonly Finding[] => {
      if (rejectsSecret === true) {
        return [
          { about: "records", state: "bad", text: `${name} is running, but rejects this node` },
        ];
      }
      if (missedRotation === true) {
        const text = `${name} missed a rotation of the cluster secret; restart it with --join and the output of blanket token, or run blanket rm node ${name}`;
        return [{ about: "records", state: "bad", text }];
      }
      if (state === "dead") {
        const text = `${name} has been unreachable for ${age(lastSeenAt, now)}; if it is permanently gone, run blanket rm node ${name}`;
        return [{ about: "records", state: "bad", text }];
      }
      if (state === "left" || lag <= lagSecondsMax) return [];
      const text = `${name} has been out of sync for ${formatDuration(lag * 1_000)}; check the logs of both nodes`;
      return [{ about: "records", state: "bad", text }];
    },
  );
  if (findings.length > 0) return findings;
  const there = nodes.filter(({ state }) => state !== "left").length;
  const others = there === 1 ? "1 other node" : `${there} other nodes`;
  const text = there === 0 ? "stored only on this node" : `in sync with ${others}`;
  return [{ about: "records", state: "ok", text }];
}

/** Reports the connection to each live peer. */
export function peerFindings(nodes: readonly NodeView[], now: number): readonly Finding[] {
  const there = nodes.filter(({ state }) => state === "alive");
  return there.map((node) => {
    const { name, rttMs, equalAt, gaps } = node;
    const trip = rttMs === null ? "no response yet" : `round trip ${rttMs.toFixed(1)}ms`;
    const equal = equalAt === null ? "not in sync yet" : `in sync ${age(equalAt, now)} ago`;
    const missed = `${countText(gaps)} missed ${gaps === 1 ? "broadcast" : "broadcasts"}`;
    const state = rttMs === null || equalAt === null ? "note" : "ok";
    const facts = [trip, equal, missed, connectionText(node)].filter(Boolean).join(", ");
    return { about: "peers", state, text: `${name}: ${facts}` };
  });
}
