import { BlanketError } from "../../../core/errors.ts";
import type { NodeId } from "../../../core/ids.ts";
import { isGroup } from "../../../core/spec/kinds.ts";
import { requireBlob } from "../availability.ts";
import { type InputsDeps, inputsFromMember } from "../inputs.ts";
import { indexOf, type StepOf, successfulRows } from "../member-rows.ts";
import { allPacks } from "../packs/rows.ts";

/**
 * The indexes of the step's successful members whose outputs no node has. With `isForced`, only
 * reachable nodes count. A node keeps the outputs of what it ran, so only the others are looked
 * for.
 */
export async function lostOutputs(
  deps: InputsDeps,
  of: StepOf,
  isForced: boolean,
): Promise<readonly number[]> {
  const { members, replica } = deps;
  const isAway = (node: NodeId): boolean =>
    isForced ? !members.isAlive(node) : members.isRetired(node);
  if (!members.all().some(({ member }) => isAway(member.id))) return [];
  if (of.step.spec.outputs === undefined && !isGroup(of.step.spec)) return [];
  const lost: number[] = [];
  const rows = of.step.pack
    ? allPacks(replica, of, "ended").map(({ row }) => row)
    : successfulRows(replica, of);
  for (const row of rows) {
    if (row.node !== undefined && !isAway(row.node)) continue;
    try {
      const { files } = await inputsFromMember(deps, row.id);
      for (const file of files) await requireBlob(deps, file, file.path);
    } catch (error) {
      const code = error instanceof BlanketError ? error.code : undefined;
      if (code !== "NODE_AWAY" && code !== "FILES_GONE") throw error;
      if (isForced || code === "FILES_GONE") lost.push(indexOf(of, row));
    }
  }
  return lost;
}
