// V8 frees a dead buffer only in a garbage collection. A transfer allocates little else, so V8
// waits for 64 MB of them and then collects the whole heap, which took 45 % of a transfer's CPU
// time. Collecting only the young generation is cheap, and keeps memory flat.

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

const collectEveryBytes = 3 * 1024 * 1024;

let movedBytes = 0;
let collect: NodeJS.GCFunction | undefined;

/** Call it for each chunk of a transfer. */
export function freeBuffers({ length }: Uint8Array): void {
  movedBytes += length;
  if (movedBytes < collectEveryBytes) return;
  movedBytes = 0;
  (collect ??= globalThis.gc ?? exposedGc())({ type: "minor" });
}

function exposedGc(): NodeJS.GCFunction {
  setFlagsFromString("--expose-gc");
  const gc: NodeJS.GCFunction = runInNewContext("gc");
  // Cached code is valid only for the flags that it was compiled with.
  setFlagsFromString("--no-expose-gc");
  return gc;
}
