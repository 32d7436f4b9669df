import { indexesOf } from "../../../core/group/inline-items.ts";
import type { Plan } from "../../../core/group/plan.ts";
import type { FileReference } from "../../../core/spec/file-reference.ts";
import { decodeCodes, itemCodes, type PackEnd } from "../../../core/spec/pack.ts";
import type { Environment } from "../../../core/task-type/environment.ts";
import { stateOfCode } from "../../../core/task/item-states.ts";
import { finalOutcome } from "../../../core/task/late-outcome.ts";
import { readWhole } from "../../files/blob-text.ts";
import { lagging, requireBlob } from "../availability.ts";
import type { StepOf } from "../member-rows.ts";
import type { End } from "../members-table.ts";
import type { PlansDeps } from "../plans.ts";
import { allPacks } from "./rows.ts";

/**
 * The outputs of a packed array, and the ends of its items by index.
 * @throws NODE_SYNCING, NODE_AWAY, FILES_GONE
 */
export async function packedData(deps: PlansDeps, of: StepOf, plan: Plan) {
  const indexAt = indexesOf(plan, of.step);
  const files: FileReference[] = [];
  const ends = new Map<number, End>();
  for (const { row, position, items } of allPacks(deps.replica, of, "ended").toReversed()) {
    const own = decodeCodes(items)
      .split("")
      .map((code, offset) => ({ code, index: indexAt(position + offset) }))
      .filter(({ code, index }) => code !== itemCodes.kept && !ends.has(index));
    if (own.length === 0) continue;
    const record = await deps.replica.fetch(row.id);
    if (record === undefined) throw lagging(`the member ${row.id}`);
    const { outputs, pack } = finalOutcome(record) ?? {};
    // It has a directory for each item that succeeded.
    if (outputs) files.push({ path: ".", ...outputs, unpack: true });
    const results = await readResults(deps, pack?.results);
    for (const { code, index } of own)
      ends.set(index, { state: stateOfCode(code) ?? "SKIPPED", result: results[index] ?? {} });
  }
  return { files: files.toReversed(), ends };
}

export async function readResults(
  deps: PlansDeps,
  blob: PackEnd["results"],
): Promise<Readonly<Record<number, Environment>>> {
  if (blob === undefined) return {};
  await requireBlob(deps, blob, "the results of a pack");
  const bytes = await readWhole(deps.ports.files.readBlob(blob.sha256), blob.sizeBytes);
  return JSON.parse(new TextDecoder().decode(bytes));
}
