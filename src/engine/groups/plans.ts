import { BlanketError } from "../../core/errors.ts";
import { inlineItems, numbered, plainItem } from "../../core/group/inline-items.ts";
import { formatOfPath, readItemFile } from "../../core/group/item-file.ts";
import type { Items } from "../../core/group/items.ts";
import { arrayPlan, itemsPath, type Plan, planPath } from "../../core/group/plan.ts";
import { limits } from "../../core/limits.ts";
import { outputsOf } from "../../core/output/referenced-files.ts";
import { parseFileList } from "../../core/task/file-reference.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import { readWhole } from "../files/blob-text.ts";
import type { Replica } from "../replica/replica.ts";
import { type BlobDeps, requireBlob } from "./availability.ts";
import { type StepOf, successfulRows } from "./member-rows.ts";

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

async function readOwnFile(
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

/**
 * The items of a step, which are the same on every node. Undefined if it is a single task.
 * @throws NODE_AWAY, NODE_SYNCING, FILES_GONE, FILE_UNKNOWN, FIELD_INVALID
 */
export async function readItems(
  deps: PlansDeps,
  of: StepOf,
  plan: Plan,
): Promise<Items | undefined> {
  const { items } = of.step;
  const read = () => readOwnFile(deps, of.group.decided.spec, itemsPath, "the file of items");
  switch (items?.kind) {
    case undefined:
      return undefined;
    case "range":
    case "matrix":
    case "list":
      return inlineItems(items);
    case "nodes":
      return numbered(items.names.length, (position) => {
        const node = items.names[position] ?? "";
        return { ...plainItem(node), node };
      });
    case "file":
      return readItemFile(await read(), items.format, "the file of items");
    case "uploads": {
      const files = parseFileList(new TextDecoder().decode(await read()));
      return numbered(files.length, (position) => {
        const file = files[position];
        // A command would take a path that starts with a dash for an option.
        return { ...plainItem(file?.path.replace(/^-/, "./-") ?? ""), ...(file && { file }) };
      });
    }
    case "output":
      return readOutput(deps, of.group, plan, items);
  }
}

async function readOutput(
  deps: PlansDeps,
  group: TaskRecord,
  plan: Plan,
  { step: number, file }: { readonly step: number; readonly file: string },
): Promise<Items> {
  const step = plan[number];
  const [row] = step ? successfulRows(deps.replica, { group, number, step }) : [];
  const record = row && (await deps.replica.fetch(row.id));
  const outputs = record && outputsOf(record);
  if (outputs) await requireBlob(deps, outputs, `the outputs of ${step?.name}`);
  const found = outputs && (await deps.ports.files.openInTree(outputs.sha256, file));
  if (!found)
    throw new BlanketError("FILE_UNKNOWN", `${step?.name} did not produce the file ${file}.`);
  if (found.sizeBytes > limits.itemsBytesMax) {
    throw new BlanketError(
      "FIELD_INVALID",
      `${file} is larger than ${limits.itemsBytesMax / 2 ** 20} MiB.`,
    );
  }
  return readItemFile(await readWhole(found.read(), found.sizeBytes), formatOfPath(file), file);
}
