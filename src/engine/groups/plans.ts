import { BlanketError } from "../../core/errors.ts";
import type { Renumbering } from "../../core/group/moves.ts";
import { arrayPlan, type Plan } from "../../core/group/plan.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { planPath } from "../../core/spec/group-files.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { readWhole, readWholeBlob } from "../files/blob-text.ts";
import { type BlobDeps, requireBlob } from "./availability.ts";

export type PlansDeps = BlobDeps;

/** Reads the plans of groups. Runs of the same workflow share one. */
export interface Plans {
  /** @throws NODE_AWAY, FILES_GONE */
  of(spec: TaskSpec): Promise<Plan>;
}

const plansCachedMax = 64;

export function createPlans(deps: PlansDeps): Plans {
  const cached = new Map<string, Plan>();
  async function remembered(key: string, read: () => Promise<Plan>): Promise<Plan> {
    const known = cached.get(key);
    if (known !== undefined) return known;
    const plan = await read();
    if (cached.size >= plansCachedMax) cached.clear();
    cached.set(key, plan);
    return plan;
  }
  return {
    async of(spec) {
      const file = spec.progress?.renumberings;
      if (spec.array !== undefined) {
        const own = arrayPlan(spec, spec.array);
        if (file === undefined) return own;
        // Only the history is shared, because the rest of an array's plan is its own spec.
        const [known] = await remembered(file.sha256, () => withRenumberings(deps, own, file));
        return own.map((step) => ({ ...step, renumberings: known?.renumberings ?? [] }));
      }
      const sha256 = spec.workflow?.plan ?? "";
      const plan = await remembered(sha256, async () => {
        const files = spec.files.filter((each) => each.sha256 === sha256);
        const bytes = await readOwnFile(
          deps,
          { files },
          planPath(sha256),
          "the plan of the workflow",
        );
        // Only nodes write plans, and the hash protects the content.
        return JSON.parse(new TextDecoder().decode(bytes)) as Plan;
      });
      if (file === undefined) return plan;
      return remembered(sha256 + file.sha256, () => withRenumberings(deps, plan, file));
    },
  };
}

async function withRenumberings(deps: PlansDeps, plan: Plan, file: FileReference): Promise<Plan> {
  await requireBlob(deps, file, "the order of the run's items");
  const text = new TextDecoder().decode(await readWholeBlob(deps.ports, file.sha256));
  const histories = new Map(JSON.parse(text) as [step: string, Renumbering[]][]);
  return plan.map((step) => {
    const renumberings = histories.get(step.name);
    return renumberings ? { ...step, renumberings } : step;
  });
}

export async function readOwnFile(
  deps: PlansDeps,
  spec: Pick<TaskSpec, "files">,
  path: string,
  what: string,
): Promise<Uint8Array> {
  const file = spec.files.find((each) => each.path === path);
  if (file === undefined) throw new BlanketError("FILES_GONE", `${what} is missing.`);
  await requireBlob(deps, file, what);
  return readWhole(deps.ports.files.readBlob(file.sha256), file.sizeBytes);
}
