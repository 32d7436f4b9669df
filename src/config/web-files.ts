import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** The web UI that ships with the package. The path is the same from `src/` and from `dist/`. */
export const shippedWeb = fileURLToPath(new URL("../../dist/web", import.meta.url));

/** Written by `blanket web install`. It holds the id of the build that was copied. */
export const markerName = ".blanket-build";

export function webDirectory(dataDirectory: string): string {
  return join(dataDirectory, "web");
}

/**
 * Identifies the UI in a directory, or returns undefined if there is none. The index page is
 * enough, because it refers to all other files by the hash of their content.
 */
export async function buildId(directory: string): Promise<string | undefined> {
  const index = await readFile(join(directory, "index.html")).catch(() => undefined);
  return index && createHash("sha256").update(index).digest("hex");
}

/** Undefined for files that were placed by hand. */
export async function installedBuildId(directory: string): Promise<string | undefined> {
  return (await readFile(join(directory, markerName), "utf8").catch(() => undefined))?.trim();
}

/**
 * The directory to serve. A copy that another version installed is bypassed rather than replaced,
 * so that an upgrade needs no write access to it.
 */
export async function servedDirectory(directory: string, shipped: string): Promise<string> {
  const installed = await installedBuildId(directory);
  if (installed === undefined) return directory;
  return installed === ((await buildId(shipped)) ?? installed) ? directory : shipped;
}
