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

/** Longer than the time between a node's checks of its disk. */
const noticeMs = 2_500;
/** As docs/monitoring.md has it for a disk of this size. */
const shortBytes = 2 ** 30;

export function createSimHost({ now }: { now(): number }, dataBytes: () => number) {
  let totalBytes: number | undefined;
  let status = hostStatus;
  let shortage: { readonly since: number; isNoticed: boolean } | undefined;
  return {
    read(diskAgeMsMax?: number) {
      // A daemon that is frozen reads nothing.
      if (shortage && diskAgeMsMax === 0) shortage.isNoticed ||= now() > shortage.since + noticeMs;
      if (totalBytes === undefined) return status;
      const freeBytes = shortage ? 0 : Math.max(0, totalBytes - dataBytes());
      return { ...status, disk: { freeBytes, totalBytes } };
    },
    setDiskBytes(bytes: number | undefined): void {
      totalBytes = bytes;
    },
    setFreeBytes(freeBytes: number): void {
      status = { ...status, disk: { ...status.disk, freeBytes } };
      shortage =
        freeBytes < shortBytes ? (shortage ?? { since: now(), isNoticed: false }) : undefined;
    },
    noticedShortage: () => (shortage?.isNoticed ? shortage : undefined),
  };
}

/** Each address has an interface of its own, so that the judge can tell them apart. */
export function hostPorts(host: () => typeof hostStatus) {
  return { host, interfaceOf: async (address: string) => `if-${address}` };
}
