import { setImmediate } from "node:timers/promises";

/** Short enough that a node answers its peers and clients in time. */
const busyMsMax = 10;

/**
 * A blocking call on a small file is several times as fast as one through the thread pool. A loop
 * of such calls awaits the result after each file, which lets the rest of the program run.
 */
export function createPace(): () => Promise<void> | undefined {
  let since = performance.now();
  async function pause(): Promise<void> {
    await setImmediate();
    since = performance.now();
  }
  return () => (performance.now() - since < busyMsMax ? undefined : pause());
}
