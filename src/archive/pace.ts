import { setImmediate } from "node:timers/promises";

/**
 * A blocking call on a small file is several times as fast as one through the thread pool. A loop
 * of such calls awaits the result after each file, which lets the rest of the program run. The
 * default is short enough that a node answers its peers and clients in time.
 */
export function createPace(busyMsMax = 10): () => Promise<void> | undefined {
  let since = performance.now();
  async function pause(): Promise<void> {
    await setImmediate();
    since = performance.now();
  }
  return () => (performance.now() - since < busyMsMax ? undefined : pause());
}
