import { holderOf } from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";

interface DirectoryDeps {
  readonly options: EngineOptions;
  readonly members: Members;
}

/**
 * The task's directory on the node that holds it; empty if that is unknown or no node holds it yet.
 * A node without peers holds all directories.
 */
export function directoryOf({ members, options }: DirectoryDeps, record: TaskRecord): string {
  const holder = members.isAlone() ? options.nodeId : holderOf(record);
  const others = holder === undefined ? undefined : members.find(holder)?.member.results;
  const results = holder === options.nodeId ? options.resultsDirectory : others;
  return results === undefined ? "" : `${results}/${record.id}`;
}
