import type { GpuProcess } from "../core/gpu/attribute.ts";
import type { SmiCard } from "../core/gpu/smi.ts";

export type GpuReading =
  | {
      readonly kind: "listed";
      readonly cards: readonly SmiCard[];
      readonly processes: readonly GpuProcess[];
      /** No program that computes is missing from `processes`, as some are in a container. */
      readonly isComplete?: boolean;
    }
  | { readonly kind: "failed"; readonly problem: string };

/** The NVIDIA cards of this machine, including those that the node may not use. */
export interface Gpus {
  /** Never rejects, and gives up on a driver that hangs, at the latest after `withinMs`. */
  read(withinMs?: number): Promise<GpuReading>;
}
