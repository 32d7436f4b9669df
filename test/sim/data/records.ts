// What the disks have of the versions that a task needs.

import type { TaskId } from "../../../src/core/ids.ts";
import { namedId, valueIn } from "../../../src/core/named/named.ts";
import { type DataReference, referenceText } from "../../../src/core/spec/data-use.ts";
import { sha256 } from "../../../src/node/sha256.ts";
import type { Cluster } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";
import { isUnreadable, recordOf } from "../judge/copies.ts";

export function versionId(reference: DataReference): TaskId {
  return namedId(sha256, "data-version", referenceText(reference));
}

/** The attempts on the machine's disk that wait, and need this version. */
export function waitingFor({ disk }: Machine, version: DataReference): readonly string[] {
  return disk()
    .rows("task")
    .flatMap(([id, { decided, removed, forced }]) => {
      const { value, spec } = decided;
      if (value.phase !== "OPEN" || removed || forced || disk().wasDamaged("task", id)) return [];
      const needs = spec.data?.some((use) => referenceText(use) === referenceText(version));
      return needs ? `${id}/${value.n}` : [];
    });
}

/** Whether the record of one of them went with its disks, or is damaged on all. */
export function needsLostRecord(cluster: Cluster, task: string): boolean {
  const { data = [] } = recordOf(cluster, task)?.decided.spec ?? {};
  return data
    .map(versionId)
    .some((id) => recordOf(cluster, id) === undefined || isUnreadable(cluster, id));
}

/** A removal cannot know of a task that a node accepts meanwhile, or behind a partition. */
export function needsRemovedVersion(cluster: Cluster, task: string): boolean {
  const { data = [] } = recordOf(cluster, task)?.decided.spec ?? {};
  return data.some((use) =>
    cluster.machines.some(({ disk }) => {
      const record = disk().get("task", versionId(use));
      return record !== undefined && valueIn(record, "data-version")?.tree !== use.tree;
    }),
  );
}
