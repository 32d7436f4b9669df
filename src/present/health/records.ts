import type { Finding } from "../../core/health/finding.ts";
import { limits } from "../../core/limits.ts";
import type { RecordWarnings } from "../../core/peer/record-size.ts";
import { counted } from "../count.ts";
import { findingOn } from "./finding.ts";

/** Names the records that are large. */
export function recordFindings(warnings: RecordWarnings | undefined): readonly Finding[] {
  if (warnings === undefined) return [];
  const { largeCount, largest } = warnings;
  const finding = findingOn("cluster");
  const advice = "make its definition smaller, or create it again under another name";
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
  return findings;
}
