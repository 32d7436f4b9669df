import type { Finding } from "../../core/health/finding.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import type { WorkerView } from "../../core/worker.ts";
import { isAsleep, sleepState } from "../sleep.ts";
import { needsAttention } from "./finding.ts";

/** The findings of a health report that need attention on this node. */
export function problemsOn({ name }: NodeView, findings: readonly Finding[]): readonly Finding[] {
  return findings.filter(
    (finding) =>
      needsAttention(finding) && finding.subject.kind === "node" && finding.subject.name === name,
  );
}

export type NodeCondition = ReturnType<typeof nodeCondition>;

/** A node in one word. Without a report it is `up` at best, because nothing has checked it. */
export function nodeCondition(
  node: NodeView,
  findings: readonly Finding[] | undefined,
  workers: readonly WorkerView[] = [],
) {
  const problems = problemsOn(node, findings ?? []);
  if (node.isRefused) return "too old";
  if (isAsleep(node)) return sleepState(node);
  if (node.state === "left") return "shut down";
  if (node.state === "dead") return "unreachable";
  if (node.state === "suspect") return "not responding";
  if (problems.some(({ severity }) => severity === "bad")) return "unhealthy";
  if (node.leaving) return "leaving";
  if (node.cordoned) return "cordoned";
  if (arePaused(workers.filter((worker) => worker.node === node.name))) return "paused";
  if (node.syncing) return "syncing";
  if (problems.length > 0) return "degraded";
  return findings === undefined ? "up" : "healthy";
}

function arePaused(workers: readonly WorkerView[]): boolean {
  return (
    workers.length > 0 && workers.every(({ state, isPausing }) => state === "paused" || isPausing)
  );
}
