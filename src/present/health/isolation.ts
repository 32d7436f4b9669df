import type { Finding } from "../../core/health/finding.ts";
import {
  type IsolationRisk,
  type IsolationStatus,
  riskKinds,
} from "../../core/membership/isolation.ts";
import { findingOn } from "./finding.ts";

const finding = findingOn("cluster");
const rotate = "blanket token rotate";

/** `risks` is undefined if the caller is not an admin. */
export function isolationFindings(
  node: string,
  status: IsolationStatus | undefined,
  risks: readonly IsolationRisk[] | undefined,
): readonly Finding[] {
  if (status === undefined) return [];
  const problems = [
    ...stateFindings(status),
    // A later release may report other kinds.
    ...(risks ?? [])
      .filter(({ kind }) => riskKinds.includes(kind))
      .map((risk) => riskFinding(node, risk)),
  ];
  if (status.state !== "isolated") return problems;
  if (problems.some(({ severity }) => severity === "bad")) {
    return [
      finding(
        "note",
        "access",
        "each person's tasks run as that person, but there are ways around that",
      ),
      ...problems,
    ];
  }
  const checked = risks
    ? `the files of ${node} were checked`
    : "an admin's `blanket doctor` also checks files and secrets";
  return [finding("ok", "access", `people are isolated; ${checked}`), ...problems];
}

function stateFindings({ state, openNodes }: IsolationStatus): readonly Finding[] {
  const missing = `the setting accounts is missing on ${openNodes.join(", ")}`;
  const advice = "set it there, or remove such nodes";
  if (state === "lifted") {
    const text =
      "people are not isolated: an admin turned that off; remove the setting accounts from every node";
    return [finding("warning", "access", text)];
  }
  if (state === "isolated") {
    const text = `${missing}, which the cluster therefore refuses; ${advice}`;
    return openNodes.length === 0 ? [] : [finding("warning", "access", text)];
  }
  const why =
    openNodes.length === 0
      ? "every node has accounts, but the cluster has yet to record that; start the nodes that are away"
      : `${missing}; ${advice}`;
  return [finding("bad", "access", `people are not isolated, and cannot run tasks: ${why}`)];
}

function orphanFinding(noun: "token" | "schedule", name: string, account = ""): Finding {
  const text = `the ${noun} ${name} belongs to ${account}, who has no listed account on any live node; remove it if they have left`;
  return finding("warning", "access", text, `blanket ${noun} rm ${name}`);
}

function riskFinding(node: string, { kind, subject, account }: IsolationRisk): Finding {
  const onNode = findingOn("node", node);
  switch (kind) {
    case "unrotated":
      return finding(
        "bad",
        "access",
        "tasks could read the cluster's secret before people were isolated; rotate it",
        rotate,
      );
    case "refused-node":
      return finding(
        "warning",
        "access",
        `${subject} was refused for lack of accounts, but has the cluster's secret; rotate it`,
        rotate,
      );
    case "token":
      return finding(
        "warning",
        "access",
        `the token ${subject} runs any command as task_user, and so can read the secrets of tasks; replace it with one that has --account or --types`,
      );
    case "orphaned-token":
      return orphanFinding("token", subject, account);
    case "orphaned-schedule":
      return orphanFinding("schedule", subject, account);
    case "writable":
      return onNode(
        "bad",
        "access",
        `a user who can write to ${subject} can take over ${node}; let only root write to it`,
      );
    case "password-readable":
      return onNode(
        "warning",
        "access",
        `users of ${node} can read a password or a channel's URL in ${subject}; let only root read that file, and replace what was secret`,
      );
    case "secret-readable":
      return onNode(
        "bad",
        "access",
        `users of ${node} can read the cluster's secret in ${subject}; remove it there, then rotate it`,
        rotate,
      );
  }
}
