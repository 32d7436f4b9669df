import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { inject } from "vitest";

/** One built version of Blanket. */
export interface Build {
  readonly directory: string;
  /** Its `bin/blanket`. */
  readonly launcher: string;
}

export const release = buildAt(inject("releaseDirectory"));
export const current = buildAt(fileURLToPath(new URL("../../..", import.meta.url)));

function buildAt(directory: string): Build {
  return { directory, launcher: join(directory, "bin/blanket") };
}
