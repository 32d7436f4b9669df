import type { Outlines } from "./outline.ts";

/**
 * Reads the outlines that the build wrote next to this file, which is ten times faster than loading
 * every command. Loads the commands when running from source.
 */
export async function readOutlines(): Promise<Outlines> {
  const { existsSync, readFileSync } = process.getBuiltinModule("node:fs");
  const file = new URL("outlines.json", import.meta.url);
  if (existsSync(file)) return JSON.parse(readFileSync(file, "utf8")) as Outlines;
  const { makeOutlines } = await import("./make-outlines.ts");
  return makeOutlines();
}
