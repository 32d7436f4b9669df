/** Limits on watching a node's GPUs. */
export const gpuLimits = {
  /** Without persistence mode, each call initialises all cards. A broken driver hangs. */
  gpuQueryMsMax: 60_000,
  /** A viewer waits this long for a reading. With persistence mode, one takes far less. */
  gpuLookWaitMs: 1_000,
  /** Half of Prometheus's default timeout. */
  gpuScrapeWaitMs: 5_000,
  /** A starting node waits this long for its cards. After that, only GPU tasks wait. */
  gpuStartWaitMs: 1_000,
  /** Calls of `nvidia-smi` that have not exited. One that hangs in the driver cannot be killed. */
  gpuQueriesMax: 4,
  /** These three are beyond any real machine. */
  gpuAnswerCharactersMax: 1_000_000,
  gpuProcessesMax: 2_048,
  gpuAncestorsMax: 64,
  /** These three keep gossip and reports small. */
  gpuNameCharactersMax: 64,
  gpuProblemCharactersMax: 200,
  gpuOthersMax: 16,
  /** A driver may take seconds to free the memory of a task that has ended. */
  gpuLingerMs: 15_000,
  /** `gpu_busy_memory`. A CUDA context alone, or a video encoder, takes less. */
  gpuBusyBytesDefault: 1e9,
  /** An idle card has up to several hundred MiB in use, for the driver or a login screen. */
  gpuDriverBytesMax: 2 ** 30,
  /** An idle desktop takes under 1 GiB, and more with large screens and a browser. */
  gpuDesktopBytesMax: 3 * 2 ** 30,
  /** On a desktop, a smaller process only draws a window: a CUDA context takes more. */
  gpuWindowBytesMax: 100 * 2 ** 20,
  /** Longer than most jobs take to load their data or to write a checkpoint. */
  gpuIdleMs: 15 * 60_000,
  /** In percent. A desktop alone causes this much. */
  gpuIdleLoadMax: 2,
} as const;
