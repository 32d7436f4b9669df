import { didYouMean } from "../did-you-mean.ts";
import { adviseOnSize, parseSize } from "../input/size.ts";
import { limits } from "../limits.ts";
import {
  builtInResources,
  gpuShareKey,
  millicoresPerCpu,
  quantityText,
  type Resources,
  wholeGpu,
} from "./resources.ts";

/** A task needs a positive amount. A node may offer none, to hide what it would detect. */
type Holder = "task" | "node";

type Reading =
  | { readonly kind: "amount"; readonly amount: number }
  | { readonly kind: "share"; readonly thousandths: number }
  | { readonly kind: "problem"; readonly problem: string };

/** The words that other schedulers have for the built-in resources. */
const otherNames: ReadonlyMap<string, string> = new Map([
  ["core", "cpus"],
  ["cores", "cpus"],
  ["ncpus", "cpus"],
  ["vcpu", "cpus"],
  ["vcpus", "cpus"],
  ["num_cpus", "cpus"],
  ["mem", "memory"],
  ["mem_mb", "memory"],
  ["memory_mb", "memory"],
  ["ram", "memory"],
  ["ngpus", "gpus"],
  ["num_gpus", "gpus"],
  ["processes", "pids"],
]);

/**
 * Parses a `[resources]` table, and calls `note` for each invalid key. The result has the valid
 * ones.
 */
export function readResources(
  table: Readonly<Record<string, unknown>>,
  holder: Holder,
  note: (key: string, sentence: string) => void,
): Resources {
  const entries = Object.entries(table);
  if (entries.length > limits.resourcesMax) {
    note("resources", `resources has more than ${limits.resourcesMax} keys; remove some.`);
    return {};
  }
  const amounts = entries.flatMap(([name, given]): [string, number][] => {
    const key = `resources.${name.slice(0, limits.valueCharactersMax)}`;
    const misnamed = resourceNameProblem(name, holder);
    if (misnamed !== undefined) {
      note(key, misnamed);
      return [];
    }
    const reading = readAmount(name, given, holder);
    if (reading.kind === "amount") return [[name, reading.amount]];
    if (reading.kind === "share")
      return Object.entries({ gpus: 1, [gpuShareKey]: reading.thousandths });
    note(key, `${key} is ${shown(given)}; ${reading.problem}.`);
    return [];
  });
  return Object.fromEntries(amounts);
}

/** A whole sentence, or undefined if the name is valid. */
export function resourceNameProblem(name: string, holder: Holder): string | undefined {
  if (name === "pids" && holder === "node") {
    return "pids is a limit for one task, not a capacity; set it in the task or its type.";
  }
  if (builtInResources.includes(name)) return undefined;
  // The first letter must match, so that `tpus` and `npus` are free for named resources.
  const alike = builtInResources.filter((known) => known[0] === name[0]?.toLowerCase());
  const meant = otherNames.get(name.toLowerCase()) ?? didYouMean(name, alike);
  if (meant !== undefined) return `unknown resource ${shown(name)}; did you mean ${meant}?`;
  if (/^[a-z][a-z0-9_-]*$/.test(name) && name.length <= limits.resourceNameBytesMax) {
    return undefined;
  }
  return `${shown(name)} is not a valid resource name; use up to ${limits.resourceNameBytesMax} lowercase letters, digits, _ and -, such as license.`;
}

/** `problem` is advice with an example, to follow the key and the value. */
export function readAmount(name: string, given: unknown, holder: Holder): Reading {
  const text = typeof given === "string" || typeof given === "number" ? String(given).trim() : "";
  const amount = name === "memory" ? parseSize(text) : parseCount(text, name === "cpus" ? 3 : 0);
  const [min, max] = rangeOf(name);
  if (amount !== undefined && amount >= min && amount <= max) return { kind: "amount", amount };
  if (amount === 0 && holder === "node") return { kind: "amount", amount };
  if (name === "gpus" && holder === "task") return readGpuShare(text);
  const misplaced = holder === "task" ? adviseOnOption(name) : undefined;
  return { kind: "problem", problem: misplaced ?? adviseOnAmount(name, text) };
}

/** Advice for an option that is written as a resource. A count may still have its name. */
export function adviseOnOption(name: string): string | undefined {
  const key = name.replace("-", "_");
  if (!["gpu_memory", "gpu_model", "preemptible"].includes(key)) return undefined;
  return `it is a separate option, so use --${key.replace("_", "-")}, or set ${key} above [resources]`;
}

function readGpuShare(text: string): Reading {
  const thousandths = parseCount(text, 3) ?? 0;
  if (thousandths >= limits.gpuThousandthsMin && thousandths < wholeGpu)
    return { kind: "share", thousandths };
  const problem = `use a whole number from 1 to ${limits.gpusMax}, or a share of one GPU from ${limits.gpuThousandthsMin / wholeGpu} to 0.999 with at most three decimals, such as 0.25`;
  return { kind: "problem", problem };
}

function adviseOnAmount(name: string, text: string): string {
  const [min, max] = rangeOf(name);
  const range = `from ${quantityText(name, min)} to ${quantityText(name, max)}`;
  if (name === "cpus") return `use a number ${range} with at most three decimals, such as 1.5`;
  if (name !== "memory") return `use a whole number ${range}, such as ${name === "pids" ? 500 : 1}`;
  const advice = adviseOnSize(text);
  return parseSize(text) === undefined && advice.includes("ambiguous")
    ? advice
    : `use a size ${range} with its unit, such as "512MB" or "2GiB"`;
}

function rangeOf(name: string): readonly [min: number, max: number] {
  if (name === "cpus") return [limits.millicoresMin, limits.cpusMax * millicoresPerCpu];
  if (name === "memory") return [limits.memoryBytesMin, limits.memoryBytesMax];
  if (name === "gpus") return [1, limits.gpusMax];
  return [1, name === "pids" ? limits.pidsMax : limits.resourceCountMax];
}

/** Returns the number times 10 to the power of `decimals`, if that is a whole number. */
function parseCount(text: string, decimals: number): number | undefined {
  const [, whole, fraction = ""] = /^(?=\.?\d)(\d{0,15})(?:\.(\d{1,20}))?$/.exec(text) ?? [];
  if (whole === undefined || /[^0]/.test(fraction.slice(decimals))) return undefined;
  return Number(whole + fraction.slice(0, decimals).padEnd(decimals, "0"));
}

function shown(given: unknown): string {
  if (typeof given === "object" && given !== null) return "not a number";
  const text = typeof given === "string" ? JSON.stringify(given) : String(given);
  return text.slice(0, limits.valueCharactersMax);
}
