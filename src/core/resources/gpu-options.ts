// The task options that choose a kind of GPU. They stand outside `resources`, where any name is a
// count.

import { parseSize } from "../input/size.ts";
import { exceedsBytes, hasControlCharacter } from "../input/text.ts";
import { limits } from "../limits.ts";
import type { Resources } from "./resources.ts";

export type GpuOptions = {
  /** The least total memory of each card, in bytes, also with a share. Never 0 in a spec. */
  readonly gpuMemory?: number;
  /** Parts of names, of which a card must match one. Never empty in a spec. */
  readonly gpuModel?: readonly string[];
};

/** The two options, without the other properties of `source`. */
export function pickGpuOptions({ gpuMemory, gpuModel }: GpuOptions): GpuOptions {
  return { ...(gpuMemory !== undefined && { gpuMemory }), ...(gpuModel && { gpuModel }) };
}

/** The name of the first option that is set. */
export function gpuOptionIn({ gpuMemory, gpuModel }: GpuOptions): keyof GpuOptions | undefined {
  if (gpuMemory) return "gpuMemory";
  return gpuModel?.length ? "gpuModel" : undefined;
}

export function withImpliedGpu<T extends GpuOptions & { readonly resources?: Resources }>(
  task: T,
): T {
  return gpuOptionIn(task) ? { ...task, resources: { gpus: 1, ...task.resources } } : task;
}

/** Reads the keys of a type file or of a step, and calls `note` for each invalid one. */
export function readGpuKeys(
  document: object,
  note?: (key: string, sentence: string) => void,
): GpuOptions {
  function read<T>(
    key: string,
    parse: (text: string, refuse: (advice: string) => undefined) => T | undefined,
  ) {
    const given = (document as Readonly<Record<string, unknown>>)[key];
    if (given === undefined) return undefined;
    const text = [given]
      .flat()
      .filter((each) => typeof each === "string" || typeof each === "number")
      .join();
    const shown = JSON.stringify(text.slice(0, limits.valueCharactersMax));
    return parse(text, (advice) => {
      note?.(key, `${key} is ${shown}; ${advice}.`);
    });
  }
  const gpuMemory = read<number>("gpu_memory", readGpuMemory);
  const gpuModel = read<readonly string[]>("gpu_model", readGpuModels);
  return { ...(gpuMemory !== undefined && { gpuMemory }), ...(gpuModel && { gpuModel }) };
}

/** Returns bytes, or 0 for any size. `refuse` gets advice, to follow the option and its value. */
export function readGpuMemory<T>(
  given: string | number,
  refuse: (advice: string) => T,
): number | T {
  const text = String(given).trim();
  // `24G` is ambiguous, but this is a minimum, and the smaller reading matches a card sold as that.
  const bytes = parseSize(text.replace(/([mgt])b?$/i, "$1B"));
  if (bytes === 0) return bytes;
  if (bytes !== undefined && bytes >= limits.memoryBytesMin && bytes <= limits.memoryBytesMax)
    return bytes;
  if (/^[1-9]\d{0,2}(?:\.\d+)?$/.test(text)) return refuse(`add a unit, such as "${text}GB"`);
  return refuse('use the size of a card with its unit, such as "20GB"');
}

/** Commas separate names, also within an item. An empty result accepts any model. */
export function readGpuModels<T>(
  given: string | readonly string[],
  refuse: (advice: string) => T,
): readonly string[] | T {
  const parts = [given].flat().flatMap((text) => text.split(/[,|]/));
  const models = [...new Set(parts.map((part) => part.trim()))].filter((model) => model !== "");
  if (models.length > limits.gpuModelsMax)
    return refuse(`name at most ${limits.gpuModelsMax} models`);
  if (models.every(isModelName)) return models;
  return refuse(
    `use names of up to ${limits.gpuModelBytesMax} bytes from \`blanket ls gpus\`, such as "h100,l40s"`,
  );
}

function isModelName(text: string): boolean {
  return (
    /[a-z\d]/i.test(text) &&
    !hasControlCharacter(text) &&
    !exceedsBytes(text, limits.gpuModelBytesMax)
  );
}
