import { allocationLabel } from "../../core/allocation/allocation.ts";
import { newVerdict } from "../../core/health/verdict.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Outcome } from "../../core/register/value.ts";
import type { Lifecycle } from "../base/lifecycle.ts";
import { type AutoSlotsDeps, createAutoSlots } from "./auto-slots.ts";
import { createDiskGate, type DiskGate, type DiskGateDeps } from "./disk-gate.ts";
import { createFailedNodes, type FailedNodes } from "./failed-nodes.ts";
import { createFences, type Fences, type FencesDeps } from "./fences.ts";

interface HealthDeps extends FencesDeps, AutoSlotsDeps, DiskGateDeps {
  readonly lifecycle: Lifecycle;
}

/** Steers work away from this node while it is broken, or busy with other programs. */
export interface Health {
  readonly fences: Fences;
  readonly failedNodes: FailedNodes;
  readonly diskGate: DiskGate;
  /** Call this before the attempt's worker is freed, or it could take one more task to fail. */
  endedHere(record: TaskRecord, attempt: number, outcome: Outcome): void;
}

/** Very short tasks share one reading of the disk. */
const diskAgeMsMax = 10;

/** `pick` is called when this node may be able to take more tasks. */
export function createHealth(deps: HealthDeps, pick: () => void): Health {
  const { options, members, replica, lifecycle } = deps;
  const fences = lifecycle.add(createFences(deps, pick));
  const failedNodes = createFailedNodes(deps);
  const diskGate = createDiskGate(deps);
  const observers = [fences, failedNodes];
  if (options.slotsMin !== undefined) lifecycle.add(createAutoSlots(deps, options.slotsMin, pick));

  const observe: typeof fences.observe = (record, verdict) => {
    // A cleanup runs another command, so its success must not hide that the type fails here.
    if (record.decided.spec.cleanupOf !== undefined) return;
    // Nor does an allocation's job say anything about its type.
    if (record.decided.spec.labels?.[allocationLabel] !== undefined) return;
    for (const observer of observers) observer.observe(record, verdict);
  };

  replica.onPublished(({ record, before }) => {
    const verdict = newVerdict(record, before);
    if (verdict !== undefined && verdict.node !== options.nodeId) observe(record, verdict);
  });
  return {
    fences,
    failedNodes,
    diskGate,
    endedHere(record, attempt, outcome) {
      diskGate.check(diskAgeMsMax);
      if (outcome.kind !== "success" && members.isAlone()) return;
      observe(record, { node: options.nodeId, attempt, outcome });
    },
  };
}
