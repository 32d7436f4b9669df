import { join } from "node:path";

import { createSystemClock } from "../adapters/clock-system/clock-system.ts";
import { createDiskFiles } from "../adapters/files-disk/files-disk.ts";
import { createPinoLog } from "../adapters/log-pino/log-pino.ts";
import { isDiskFull } from "../core/disk-full.ts";
import { BlanketError } from "../core/errors.ts";
import { largestResults } from "../engine/retention/largest-results.ts";

/**
 * Reports a start that failed on a full disk as STORE_UNAVAILABLE. Unlike a wrong setting, a full
 * disk may pass, so the exit code must be one after which a service manager restarts the node.
 */
export async function withFullDisk(cause: unknown, dataDirectory: string): Promise<unknown> {
  if (!isDiskFull(cause)) return cause;
  const deps = { log: createPinoLog({ level: "error" }), clock: createSystemClock() };
  const files = createDiskFiles(deps, { dataDirectory });
  const largest = await largestResults(files, (id) => id).catch(() => "");
  const results = join(dataDirectory, "results");
  const hint = largest === "" ? "" : ` The largest results in ${results} are ${largest}.`;
  return new BlanketError(
    "STORE_UNAVAILABLE",
    `cannot start: the disk of ${dataDirectory} is full, or its quota is exceeded; free some space.${hint}`,
    { path: dataDirectory },
    cause,
  );
}
