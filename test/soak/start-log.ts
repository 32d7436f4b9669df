import { readFileSync } from "node:fs";

/** How often each line occurs in the start log. The commands write it, not Blanket. */
export type Starts = ReadonlyMap<string, number>;

export function readStarts(path: string): Starts {
  const starts = new Map<string, number>();
  // The text after the last newline is empty, or is still being written.
  for (const line of readFileSync(path, "utf8").split("\n").slice(0, -1)) {
    starts.set(line, (starts.get(line) ?? 0) + 1);
  }
  return starts;
}

export function repeatedStarts(starts: Starts): readonly string[] {
  return [...starts]
    .filter(([, count]) => count > 1)
    .map(([line, count]) => `${line} started ${count} times`);
}
