export const gpuStates = ["free", "reserved", "outside", "busy", "broken"] as const;

/** The latest figures of one of an attempt's cards. A figure is absent if it is unknown. */
export interface GpuUse {
  readonly id: string;
  readonly model?: string;
  /** In percent, of the whole card. */
  readonly load?: number;
  /** The part that the attempt uses. */
  readonly memoryBytes?: number;
  readonly memoryBytesTotal?: number;
}

export interface GpuTaskView {
  readonly id: string;
  readonly name: string;
  readonly owner: string;
  readonly preemptible: boolean;
  /** The part of the card that it has reserved: 0 if it uses the card without a reservation. */
  readonly share: number;
  readonly memoryBytes: number | null;
}

/** A program outside Blanket. Memory that `nvidia-smi` lists for no process has no pid. */
export interface GpuOtherView {
  readonly pid: number | null;
  readonly user: string | null;
  readonly program: string | null;
  readonly memoryBytes: number | null;
}

export interface GpuView {
  readonly node: string;
  readonly id: string;
  readonly model: string | null;
  readonly state: (typeof gpuStates)[number];
  /** In percent. */
  readonly load: number | null;
  readonly memoryBytes: number | null;
  readonly memoryBytesTotal: number | null;
  /** Null unless the card is reserved and has long been idle. */
  readonly idleMs: number | null;
  /** The id of the waiting task or gang for which the node keeps this unreserved card. */
  readonly keptFor?: string;
  /** MIG divides the card, but the node offers it as one GPU. */
  readonly isDivided?: boolean;
  /** The node has no current reading. `state` is from the last one, and the figures are null. */
  readonly isStale?: boolean;
  readonly tasks: readonly GpuTaskView[];
  readonly others: readonly GpuOtherView[];
}

/** Reservations and broken cards hold without a current reading. */
export function currentState({ state, isStale }: GpuView): GpuView["state"] | "unknown" {
  return isStale && state !== "reserved" && state !== "broken" ? "unknown" : state;
}

export interface GpuNodeView {
  readonly name: string;
  /** Why it cannot watch or use some of its cards. */
  readonly problem: string | null;
  /** Its `gpu_busy_memory`. */
  readonly busyMemoryBytes: number | null;
  /** How long `nvidia-smi` last took, if it was slow. */
  readonly readingMs?: number;
}

export interface GpuReport {
  readonly node: GpuNodeView;
  readonly gpus: readonly GpuView[];
}

export interface GpusView {
  readonly gpus: readonly GpuView[];
  readonly nodes: readonly GpuNodeView[];
  /** The nodes with GPUs that are unreachable. */
  readonly missingNodes: readonly string[];
}
