/** An idle machine whose disk is half full. */
export const hostStatus = {
  pid: 4_242,
  uptimeSeconds: 1,
  memory: { rssBytes: 1, heapUsedBytes: 1 },
  loopDelayMs: { mean: 0, p99: 0, max: 0 },
  load: [0, 0, 0],
  disk: { freeBytes: 2 ** 39, totalBytes: 2 ** 40 },
  openFilesMax: 1_024,
};

/** Each address has an interface of its own, so that the judge can tell them apart. */
export function hostPorts(host: () => typeof hostStatus) {
  return { host, interfaceOf: async (address: string) => `if-${address}` };
}
