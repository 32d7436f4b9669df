import type { Finding } from "../../core/health/finding.ts";
import { limits } from "../../core/limits.ts";
import type { RecordWarnings } from "../../core/peer/record-size.ts";
import { counted } from "../count.ts";
import { findingOn } from "./finding.ts";

/** Names the records that are large, and the nodes that are too old for shortened ones. */
export function recordFindings(warnings: RecordWarnings | undefined): readonly Finding[] {
  if (warnings === undefined) return [];
  const { largeCount, largest, outdatedNodes, hasShortChains } = warnings;
  const finding = findingOn("cluster");
  const advice =
    outdatedNodes.length > 0 && !hasShortChains
      ? `upgrade or remove ${outdatedNodes.join(", ")}, so that it can drop its former voters`
      : "make its definition smaller, or create it again under another name";
  const findings = largest.map(({ name, bytes }) => {
    const size = `the record of ${name} has ${Math.ceil(bytes / 1024)} KiB`;
    const limit = `nodes can send at most ${limits.recordBytesMax / 1024} KiB`;
    const severity = bytes > limits.recordBytesMax ? "bad" : "warning";
    return finding(severity, "records", `${size}, and ${limit}; ${advice}`);
  });
  if (largeCount > largest.length) {
    const more = counted(largeCount - largest.length, "more large record");
    findings.push(finding("warning", "records", `the cluster has ${more}`));
  }
  return hasShortChains ? [...findings, ...outdatedNodes.map(outdatedFinding)] : findings;
}

function outdatedFinding(node: string): Finding {
  const text = `${node} is too old to read some records, so it cannot sync; upgrade or remove it`;
  return findingOn("node", node)("bad", "records", text);
}
