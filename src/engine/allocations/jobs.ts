import { allocationLabel, borrowedNodeName, jobName } from "../../core/allocation/allocation.ts";
import type { Job } from "../../core/allocation/plan.ts";
import type { SeenMember } from "../../core/membership/view.ts";
import { isStopping } from "../../core/register/value.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { Row } from "../replica/rows/row.ts";

export interface JobsDeps {
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
}

export interface SeenJob extends Job {
  /** The member that the job has started. */
  readonly node: SeenMember | undefined;
}

/** This node's jobs for the allocation, oldest first. The task records are the only state. */
export function jobsOf({ options, replica, members }: JobsDeps, name: string): readonly SeenJob[] {
  const rows = replica.rows
    .byName(jobName(name))
    .flatMap((id) => replica.rows.get(id) ?? [])
    .filter(({ details }) => details?.labels?.[allocationLabel] === name)
    .filter(({ tags }) => tags.includes(`node:${options.name}`));
  if (rows.length === 0) return [];
  const temporaries = members.all().filter(({ member }) => member.temporary !== undefined);
  const nodes = new Map(temporaries.map((seen) => [seen.member.name, seen]));
  return rows
    .map((row) => jobOf(row, nodes.get(borrowedNodeName(name, row.id))))
    .toSorted((a, b) => a.createdAt - b.createdAt);
}

function jobOf(row: Row, node: SeenMember | undefined): SeenJob {
  const { id, createdAt, finishedAt, bucket } = row;
  const known = { id, createdAt, node, hasWorked: node?.member.temporary?.hasWorked === true };
  if (bucket === "open" || bucket === "claimed") return { ...known, phase: phaseOf(row, node) };
  return {
    ...known,
    phase: "ended",
    endedAt: finishedAt,
    isCancelled: bucket === "STOPPED",
    hasSucceeded: bucket === "SUCCESS",
  };
}

function phaseOf({ record }: Row, node: SeenMember | undefined): Job["phase"] {
  const value = record?.decided.value;
  if (isStopping(value)) return "cancelling";
  // A node that has just joined has not claimed its tasks yet, so they still look unserved.
  if (node !== undefined) return node.member.syncing ? "starting" : "joined";
  return value?.phase === "CLAIMED" && record?.started[value.n] ? "starting" : "queued";
}
