import { BlanketError } from "../../core/errors.ts";
import { arrayPlan, type Plan, planPath } from "../../core/group/plan.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import { readWhole } from "../files/blob-text.ts";
import type { Replica } from "../replica/replica.ts";
import { type BlobDeps, requireBlob } from "./availability.ts";

export interface PlansDeps extends BlobDeps {
  readonly replica: Replica;
}

/** Reads the plans of groups. Runs of the same workflow share one. */
export interface Plans {
  /** @throws NODE_AWAY, FILES_GONE */
  of(spec: TaskSpec): Promise<Plan>;
}

const plansCachedMax = 64;

export function createPlans(deps: PlansDeps): Plans {
  const cached = new Map<string, Plan>();
  return {
    async of(spec) {
      if (spec.array !== undefined) return arrayPlan(spec, spec.array);
      const sha256 = spec.workflow?.plan ?? "";
      const known = cached.get(sha256);
      if (known !== undefined) return known;
      const bytes = await readOwnFile(deps, spec, planPath(sha256), "the plan of the workflow");
      // Only nodes write plans, and the hash protects the content.
      const plan = JSON.parse(new TextDecoder().decode(bytes)) as Plan;
      if (cached.size >= plansCachedMax) cached.clear();
      cached.set(sha256, plan);
      return plan;
    },
  };
}

export async function readOwnFile(
  deps: PlansDeps,
  spec: TaskSpec,
  path: string,
  what: string,
): Promise<Uint8Array> {
  const file = spec.files.find((each) => each.path === path);
  if (file === undefined) throw new BlanketError("FILES_GONE", `${what} is missing.`);
  await requireBlob(deps, file, what);
  return readWhole(deps.ports.files.readBlob(file.sha256), file.sizeBytes);
}
