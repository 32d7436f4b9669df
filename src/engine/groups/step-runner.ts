// Names the node that gets the first turn at a new member of a group.

import { type NodeId, taskIdOf } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { largeBlobs } from "../../core/output/large-files.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import type { Needs } from "../../core/spec/needs.ts";
import type { Session } from "../base/session.ts";
import type { Picker } from "../dispatch/picker.ts";
import { expandLists } from "../files/file-lists.ts";
import { byHolding, type HoldersDeps } from "../files/holders.ts";
import type { StepOf } from "./member-rows.ts";
import { needsFor } from "./prepare-step.ts";

interface RunnerDeps extends HoldersDeps {
  readonly session: Session;
  readonly picker: Picker;
}

/**
 * A node that has the member's large `inputs`, so that they do not move again. Otherwise one with a
 * free worker, so that a step does not wait for the turn of a busy node.
 */
export async function runnerFor(
  deps: RunnerDeps,
  of: StepOf,
  seq: number,
  inputs: readonly FileReference[],
): Promise<NodeId | undefined> {
  const { ports, options, session, members, picker } = deps;
  if (members.isAlone()) return undefined;
  const self = options.nodeId;
  const needs = needsFor(of);
  const id = taskIdOf(ports.hash, { kind: "origin", origin: self, boot: session.boot, seq });
  const holders = inputs.length === 0 ? [] : await holdersOf(deps, of, needs, inputs);
  const isFree = (node: NodeId): boolean =>
    node === self
      ? picker.freeWorkerFor(needs) !== undefined
      : members.runnerFor(id, needs, 0, node) === node;
  if (holders.length > 0) return holders.find(isFree) ?? holders[0];
  return isFree(self) ? self : members.runnerFor(id, needs);
}

/** The nodes that can run the step and have most of its files. Empty if its inputs are small. */
async function holdersOf(
  deps: RunnerDeps,
  { group, step }: StepOf,
  needs: Needs,
  inputs: readonly FileReference[],
): Promise<readonly NodeId[]> {
  const { ports, options, members } = deps;
  const nodes = members.preferred(needs);
  const own = nodes.length > 1 ? await expandLists(ports, inputs) : [];
  if (largeBlobs(own, options.largeBytes).length === 0) return [];
  // The uploads of the run may be larger still.
  const files = step.uses === undefined ? [...own, ...group.decided.spec.files] : own;
  const blobs = largeBlobs(files, options.largeBytes).slice(0, limits.uploadFilesMax);
  const holders = await byHolding(deps, nodes, blobs);
  const mostBytes = holders[0]?.holding?.heldBytes ?? 0;
  return holders
    .filter(({ holding }) => holding !== undefined && 2 * holding.heldBytes > mostBytes)
    .map(({ node }) => node);
}
