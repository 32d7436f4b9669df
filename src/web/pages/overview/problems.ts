import type { Finding } from "../../../core/health/finding.ts";
import { findingText, needsAttention } from "../../../present/health/finding.ts";

export interface Problem {
  readonly key: string;
  readonly tone: "danger" | "warning";
  readonly icon: "alert" | "server" | "clock" | "hourglass" | "close";
  readonly title: string;
  readonly detail: string;
  /** The text of the link, and the page on which to fix the problem, if there is one. */
  readonly action?: string;
  readonly path?: readonly string[];
  readonly query?: Readonly<Record<string, string>>;
}

/** One row for each finding that needs attention. */
export function problemsOf(findings: readonly Finding[]): readonly Problem[] {
  return findings
    .filter(needsAttention)
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .map(toProblem);
}

/** A lost majority explains much else. Then come stuck work, its likely causes, and failures. */
function rankOf({ about, severity }: Finding): number {
  if (about === "votes" && severity === "bad") return -1;
  if (about === "tasks") return 0;
  if (severity === "bad") return 1;
  return about === "failures" ? 3 : 2;
}

function toProblem(finding: Finding, index: number): Problem {
  const { severity, about, subject } = finding;
  const target = targetOf(finding);
  // The link to its tasks takes the place of the command.
  const text = (finding.task ?? finding.filter) ? finding.text : findingText(finding);
  const [title = "", detail = ""] = text.replace(/^the /, "The ").split(/[:;] (.*)/s);
  const isFailure = about === "failures" && subject.kind !== "schedule";
  return {
    key: `${about} ${index}`,
    tone: severity === "bad" || isFailure ? "danger" : "warning",
    icon: isFailure ? "close" : about === "tasks" ? "hourglass" : icons[subject.kind],
    title,
    detail,
    ...target,
  };
}

const icons = {
  cluster: "alert",
  node: "server",
  type: "alert",
  schedule: "clock",
  pool: "alert",
  channel: "alert",
} as const;

const pages = { node: "nodes", type: "types", schedule: "schedules", pool: "pools" } as const;

function targetOf(finding: Finding): Pick<Problem, "action" | "path" | "query"> {
  const { task, filter, about, subject } = finding;
  if (task !== undefined) return { action: "Open task", path: ["tasks", task] };
  if (filter !== undefined) return { action: "Review", path: ["tasks"], query: filter };
  if (subject.kind === "channel")
    return { action: "How to fix", path: ["manual", "notifications"] };
  if (subject.kind !== "cluster")
    return { action: `Open ${subject.kind}`, path: [pages[subject.kind], subject.name ?? ""] };
  if (about === "schedules") return { action: "Review", path: ["schedules"] };
  return about === "votes" ? { action: "Open nodes", path: ["nodes"] } : {};
}
