import { join } from "node:path";

import type { Sources } from "../../client/uploads/sources.ts";
import { bytesText } from "../../core/bytes.ts";
import { limits } from "../../core/limits.ts";
import { bytesOfAll } from "../../core/output/large-files.ts";
import { shellWord } from "../../core/shell-word.ts";
import { harmless } from "../../present/harmless.ts";

interface Sized {
  readonly path: string;
  readonly sizeBytes: number;
}

/** Suggests a data set for the largest upload, if it is too large to be code. */
export function dataHint({ files, trees, declared }: Sources): string | undefined {
  // With a placeholder in `uses`, each member of a step gets only its own files.
  if (declared.patterns.some((pattern) => pattern.includes("{{"))) return undefined;
  // The CLI itself writes the undated files, for `--stdin` and `--each`.
  const named = files.filter(({ isUndated }) => !isUndated);
  const large = largest([
    ...named.map(({ path, stats }) => ({ path, sizeBytes: stats.size })),
    ...trees.map(dataIn),
  ]);
  if (large === undefined) return undefined;
  const path = harmless(shellWord(large.path));
  return `hint: every task gets its own copy of ${path} (${bytesText(large.sizeBytes)}); store it once with \`blanket data put NAME ${path}\`, and use \`--data NAME\`.`;
}

/** `-f .` also has the code, so its data is a large file or folder at its top, if there is one. */
function dataIn({ path, destination, entries }: Sources["trees"][number]): Sized {
  const files = entries.filter((entry) => entry.kind === "file");
  const whole = { path, sizeBytes: bytesOfAll(files) };
  if (destination !== "." || whole.sizeBytes < limits.dataHintBytes) return whole;
  const tops = [...Map.groupBy(files, topOf).values()].map((group) => ({
    path: join(path, topOf(group[0] ?? whole)),
    sizeBytes: bytesOfAll(group),
  }));
  return largest(tops) ?? whole;
}

function topOf({ path }: Sized): string {
  return path.split("/", 1)[0] ?? path;
}

function largest(all: readonly Sized[]): Sized | undefined {
  const large = all.filter(({ sizeBytes }) => sizeBytes >= limits.dataHintBytes);
  return large.toSorted((a, b) => b.sizeBytes - a.sizeBytes)[0];
}
