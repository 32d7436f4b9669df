import { bytesText } from "../bytes.ts";
import { isPortResource } from "./ports.ts";

/**
 * Amounts by name, in whole numbers: `cpus` in millicores, `memory` in bytes, and `gpus`, `pids`
 * and named resources as counts. It is what a task needs, or what a node has.
 */
export type Resources = Readonly<Record<string, number>>;

/** The same amounts as users write them and REST returns them: `cpus` and `gpus` have decimals. */
export type ResourcesView = Readonly<Record<string, number>>;

export const builtInResources: readonly string[] = ["cpus", "memory", "gpus", "pids"];

export const millicoresPerCpu = 1_000;

/**
 * A quarter of a GPU is `{ gpus: 1, "gpus:share": 250 }`, because specs hold only whole
 * numbers. Users cannot write this name.
 */
export const gpuShareKey = "gpus:share";

/** Shares are in thousandths, so that their sums are exact. */
export const wholeGpu = 1_000;

/** Users choose the names, so one can be `constructor`. */
export function amountOf(resources: Resources | undefined, name: string): number {
  const amount = resources?.[name];
  return typeof amount === "number" ? amount : 0;
}

/** The thousandths that a task takes of each of its GPUs. */
export function gpuShareOf(resources: Resources | undefined): number {
  return resources?.[gpuShareKey] ?? wholeGpu;
}

export function sharesGpu(resources: Resources | undefined): boolean {
  return gpuShareOf(resources) < wholeGpu;
}

/** A task's GPUs as users write them: 2, or 0.25. */
export function gpuCountOf(resources: Resources | undefined): number {
  const gpus = amountOf(resources, "gpus");
  return sharesGpu(resources) ? (gpus * gpuShareOf(resources)) / wholeGpu : gpus;
}

export function gpuThousandthsOf(resources: Resources | undefined): number {
  return amountOf(resources, "gpus") * gpuShareOf(resources);
}

export function withoutGpuShare(resources: Resources = {}): Resources {
  const { [gpuShareKey]: _share, ...others } = resources;
  return others;
}

/** The field of a spec or type, with the keys of `top` replacing those of `base`. */
export function mergeResources(
  base: Resources | undefined,
  top: Resources | undefined,
): { readonly resources?: Resources } {
  const resources = { ...(top?.["gpus"] === undefined ? base : withoutGpuShare(base)), ...top };
  return Object.keys(resources).length === 0 ? {} : { resources };
}

export function toResourcesView(resources: Resources = {}): ResourcesView {
  return Object.fromEntries(
    inOrder(resources)
      .filter(([name]) => !isPortResource(name))
      .map(([name, amount]) => [name, name === "cpus" ? amount / millicoresPerCpu : amount]),
  );
}

export function fromResourcesView(view: ResourcesView): Resources {
  const { cpus } = view;
  return cpus === undefined ? view : { ...view, cpus: Math.round(cpus * millicoresPerCpu) };
}

/** The built-in resources first, then the others by name. A share is a fraction in `gpus`. */
export function inOrder(resources: Resources): readonly (readonly [string, number])[] {
  const names = Object.keys(resources).toSorted();
  return [
    ...builtInResources.filter((name) => names.includes(name)),
    ...names.filter((name) => !builtInResources.includes(name) && name !== gpuShareKey),
  ].map((name) => [name, name === "gpus" ? gpuCountOf(resources) : amountOf(resources, name)]);
}

/** An amount without its name: `1.5`, `2 GB`. */
export function quantityText(name: string, amount: number): string {
  if (name === "memory") return bytesText(amount).replace(".0 ", " ");
  return String(name === "cpus" ? amount / millicoresPerCpu : amount);
}

/** `1.5 CPUs`, `2 GB`, `1 GPU`, `500 pids`, `1 license`. */
export function amountText(name: string, amount: number): string {
  const quantity = quantityText(name, amount);
  if (name === "memory") return quantity;
  if (isPortResource(name)) return name.replace(":", " ");
  const unit = name === "cpus" ? "CPU" : name === "gpus" ? "GPU" : undefined;
  return `${quantity} ${unit === undefined ? name : quantity === "1" ? unit : `${unit}s`}`;
}

export function resourcesText(resources: Resources): string {
  return inOrder(resources)
    .map(([name, amount]) => amountText(name, amount))
    .join(", ");
}
