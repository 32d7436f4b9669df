import { fileURLToPath } from "node:url";

import type { RunRequest } from "../ports/runner.ts";

/** A program in the same form as this file: source or compiled. */
function entryOf(name: string): string {
  const extension = import.meta.url.endsWith(".ts") ? ".ts" : ".js";
  return fileURLToPath(new URL(`../${name}${extension}`, import.meta.url));
}

export const keeperEntry = entryOf("keeper/main");

/**
 * The runner counts against the pack's limits on memory and processes. A compiler thread could
 * also deadlock its `process.exit` (nodejs/node#54918).
 */
const runnerFlags = [
  "--disable-sigusr1",
  "--no-warnings",
  "--single-threaded",
  "--v8-pool-size=1",
  "--max-semi-space-size=1",
];

export function packRunner(
  libraryPath: string | undefined,
): Pick<RunRequest, "argv" | "environment"> {
  return {
    argv: [process.execPath, ...runnerFlags, entryOf("keeper/pack/main")],
    environment: libraryPath === undefined ? {} : { LD_LIBRARY_PATH: libraryPath },
  };
}
