import { isTable } from "../core/input/is-table.ts";
import { readGpuKeys, withImpliedGpu } from "../core/resources/gpu-options.ts";
import { readResources } from "../core/resources/parse-resources.ts";
import {
  inOrder,
  quantityText,
  type Resources,
  type ResourcesView,
} from "../core/resources/resources.ts";

const sizeUnits = [
  ["TB", 1e12],
  ["TiB", 2 ** 40],
  ["GB", 1e9],
  ["GiB", 2 ** 30],
  ["MB", 1e6],
  ["MiB", 2 ** 20],
] as const;

/** Each amount as a user would type it. Nothing is rounded, so it parses to the same amount. */
export function resourceInputs(resources: ResourcesView): readonly (readonly [string, string])[] {
  return inOrder(resources).map(([name, amount]) => [
    name,
    name === "memory" ? sizeInput(amount) : String(amount),
  ]);
}

export function sizeInput(amount: number): string {
  const unit = amount > 0 && sizeUnits.find(([, bytes]) => amount % bytes === 0);
  return unit ? `${amount / unit[1]}${unit[0]}` : String(amount);
}

/** `h100 or l40s, at least 20 GB`, or "" if any GPU will do. */
export function gpuChoiceText({
  gpuMemory,
  gpuModel = [],
}: {
  readonly gpuMemory?: number | null | undefined;
  readonly gpuModel?: readonly string[] | undefined;
}): string {
  const size = gpuMemory && `at least ${quantityText("memory", gpuMemory)}`;
  return [gpuModel.join(" or "), size].filter(Boolean).join(", ");
}

/** The valid amounts in a type's file, which may be invalid. */
export function declaredResources(file: object): Resources {
  const table = "resources" in file && isTable(file.resources) ? file.resources : {};
  const resources = readResources(table, "task", () => undefined);
  return withImpliedGpu({ ...readGpuKeys(file), resources }).resources;
}

/** The pool that a type's file puts its tasks in, or "". */
export function declaredPool(file: { readonly name: string }): string {
  if (!("concurrency" in file && isTable(file.concurrency))) return "";
  const { pool } = file.concurrency;
  return typeof pool === "string" ? pool : file.name;
}
