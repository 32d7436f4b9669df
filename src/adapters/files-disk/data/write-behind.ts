// Syncs a tree while its files arrive. The kernel would start only after half a minute, and the
// `put` would then wait for all that is left.

export interface WriteBehind {
  /** Call it after each write. */
  wrote(bytes: number): void;
  /** Makes all writes durable. It fails if any sync did, because only one may see an error. */
  finish(): Promise<void>;
}

/** A disk writes this much in a fraction of a second. */
const unsyncedBytesMax = 16 * 2 ** 20;

export function createWriteBehind(sync: () => Promise<void>): WriteBehind {
  let unsyncedBytes = 0;
  let running: Promise<void> | undefined;
  return {
    wrote(bytes) {
      unsyncedBytes += bytes;
      if (unsyncedBytes < unsyncedBytesMax || running !== undefined) return;
      unsyncedBytes = 0;
      running = sync();
      // One that has failed stays, for `finish`.
      running.then(
        () => (running = undefined),
        () => {},
      );
    },
    async finish() {
      await Promise.all([running, sync()]);
    },
  };
}
