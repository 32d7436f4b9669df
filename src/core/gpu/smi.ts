// Reads the answers of `nvidia-smi --format=csv,noheader,nounits`. It quotes nothing, writes a
// missing value in brackets, such as [N/A], and mixes its error messages with the rows.

import { limits } from "../limits.ts";

export const basicCardFields =
  "index,uuid,name,memory.total,memory.used,utilization.gpu,display_active";
/** Drivers from before MIG refuse the last field. */
export const cardFields = `${basicCardFields},mig.mode.current`;
/** The name is last, because it may contain commas. */
export const processFields = "gpu_uuid,pid,used_gpu_memory,process_name";

export interface SmiCard {
  readonly index: string;
  readonly uuid: string;
  readonly model: string | undefined;
  readonly memoryBytesTotal: number | undefined;
  readonly memoryBytes: number | undefined;
  /** In percent. */
  readonly load: number | undefined;
  readonly hasDisplay: boolean;
  readonly isMig: boolean;
  readonly isFaulty: boolean;
  /** The parts into which MIG divides it. Each has this card's index. */
  readonly instances?: readonly SmiCard[];
  /** Set for a MIG instance: the UUID of its card. */
  readonly parentUuid?: string;
}

export interface SmiProcess {
  /** Of its card. */
  readonly uuid: string;
  readonly pid: number;
  readonly memoryBytes: number | undefined;
  /** A path, or a title with arguments. */
  readonly command: string | undefined;
}

/** A card without memory of its own, as in a DGX Spark or a Jetson, has `machineBytes`. */
export function parseCards(text: string, machineBytes?: number): readonly SmiCard[] {
  const cards = rowsOf(text).flatMap((row) => {
    const [index = "", uuidText, model, total, used, load, display, mig] = row;
    const uuid = uuidOf(uuidText);
    if (!/^\d{1,4}$/.test(index) || uuid === undefined) return [];
    const isMig = mig === "Enabled";
    const isFaulty = row.some((value) => /GPU (?:is lost|requires reset)/.test(value));
    const sharesMemory = /N\/A|Not Supported/.test(total ?? "") && !isMig && !isFaulty;
    return {
      index,
      uuid,
      model: textOf(model)?.slice(0, limits.gpuNameCharactersMax),
      memoryBytesTotal: sharesMemory ? machineBytes : bytesOf(total),
      memoryBytes: bytesOf(used),
      load: numberOf(load),
      hasDisplay: display === "Enabled",
      isMig,
      isFaulty,
    };
  });
  return cards.slice(0, limits.gpusMax);
}

/** Adds the MIG instances from `nvidia-smi -L` to the cards that it lists. */
export function withInstances(cards: readonly SmiCard[], list: string): readonly SmiCard[] {
  const sections = list.split(/^GPU /m);
  return cards.map((card) => {
    const section = sections.find((each) => each.includes(`(UUID: ${card.uuid})`));
    if (!card.isMig || section === undefined) return card;
    const lines = section.matchAll(/^ +MIG ([\w.+-]{1,24}) .*\(UUID: (MIG-[\w/-]{1,64})\)/gm);
    const instances = [...lines].map(([, profile = "", uuid = ""]) =>
      instanceOf(card, profile, uuid),
    );
    return { ...card, instances };
  });
}

/**
 * A profile such as `1g.10gb` has the size, rounded to whole gigabytes. `1c.3g.20gb` is one of
 * three compute slices that share those 20 GB, so it gets a third.
 */
function memoryBytesOf(profile: string): number | undefined {
  const gigabytes = numberOf(/\.(\d{1,4})gb/.exec(profile)?.[1]);
  const [, slices = "1", slicesTotal = "1"] = /^([1-9])c\.([1-9])g\./.exec(profile) ?? [];
  return gigabytes && Math.floor((gigabytes * 1e9 * Number(slices)) / Number(slicesTotal));
}

function instanceOf(card: SmiCard, profile: string, uuid: string): SmiCard {
  return {
    ...card,
    uuid,
    parentUuid: card.uuid,
    model: `${card.model ?? "NVIDIA"} MIG ${profile}`.slice(-limits.gpuNameCharactersMax),
    memoryBytesTotal: memoryBytesOf(profile),
    memoryBytes: undefined,
    load: undefined,
    isMig: false,
  };
}

export function parseProcesses(text: string): readonly SmiProcess[] {
  const processes = rowsOf(text).flatMap(([uuidText, pidText, used, ...name]) => {
    const uuid = uuidOf(uuidText);
    const pid = numberOf(pidText);
    if (pid === undefined || uuid === undefined) return [];
    return { uuid, pid, memoryBytes: bytesOf(used), command: textOf(name.join(",")) };
  });
  return processes.slice(0, limits.gpuProcessesMax);
}

/** Without the directory and the arguments, which may be private. */
export function programName(command: string): string {
  const [path = ""] = command.split(" ");
  return path.slice(path.lastIndexOf("/") + 1).slice(0, limits.gpuNameCharactersMax);
}

function rowsOf(text: string): readonly (readonly string[])[] {
  return text.split("\n").map((line) => line.split(",").map((value) => value.trim()));
}

/** A Jetson omits the prefix, by which a mask tells a UUID from an index. */
function uuidOf(value = ""): string | undefined {
  const [, bare] = /^(?:GPU-)?([\w-]{1,64})$/.exec(value) ?? [];
  return bare && `GPU-${bare}`;
}

function textOf(value = ""): string | undefined {
  return /^(?:\[.*\]|N\/A|)$/.test(value) ? undefined : value.replaceAll(/\p{C}/gu, "?");
}

function numberOf(value = ""): number | undefined {
  return /^\d{1,9}$/.test(value) ? Number(value) : undefined;
}

function bytesOf(mebibytes: string | undefined): number | undefined {
  const count = numberOf(mebibytes);
  return count === undefined ? undefined : count * 2 ** 20;
}
