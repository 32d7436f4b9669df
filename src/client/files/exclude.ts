import { innerPath } from "../../archive/local-name.ts";
import { createOmissionList } from "../../archive/omissions.ts";
import type { TarEntry } from "../../archive/read-tar.ts";
import { limits } from "../../core/limits.ts";
import {
  excludeMatcher,
  fitsInRequest,
  omissionOf,
  patternProblem,
} from "../../core/output/exclude.ts";
import { invalidFlag } from "../../present/invalid-flag.ts";

/** @throws COMMAND_INVALID */
export function checkExclude(patterns: readonly string[] = []): void {
  if (!Array.isArray(patterns) || patterns.some((one) => typeof one !== "string"))
    throw invalidFlag("exclude", String(patterns), "pass an array of strings");
  for (const pattern of patterns) {
    const advice = patternProblem(pattern);
    if (advice !== undefined) throw invalidFlag("--exclude", pattern, advice);
  }
  if (fitsInRequest(patterns)) return;
  const advice = `use wildcards, because all patterns must fit in ${limits.excludeBytesMax} bytes`;
  throw invalidFlag("--exclude", patterns.join(" "), advice);
}

/** Leaves out and names what the node did not: it sent stored outputs, or got long patterns. */
export function withoutExcluded(
  entries: AsyncIterable<TarEntry>,
  patterns: readonly string[] = [],
): AsyncIterable<TarEntry> {
  const matches = excludeMatcher(patterns);

  function outermostMatch(name: string, kind: TarEntry["kind"]) {
    const names = innerPath(name)?.split("/") ?? [];
    return names
      .map((_name, depth) => ({
        path: names.slice(0, depth + 1).join("/"),
        isDirectory: depth < names.length - 1 || kind === "directory",
      }))
      .find(({ path, isDirectory }) => matches(path, isDirectory));
  }

  async function* filtered(): AsyncGenerator<TarEntry> {
    const excluded = new Map<string, { path: string; isDirectory: boolean; bytes: number }>();
    for await (const entry of entries) {
      const match = entry.kind === "omissions" ? undefined : outermostMatch(entry.name, entry.kind);
      if (match === undefined) {
        yield entry;
        continue;
      }
      const sum = excluded.get(match.path) ?? { ...match, bytes: 0 };
      if (entry.kind === "file") sum.bytes += entry.sizeBytes;
      excluded.set(match.path, sum);
    }
    const omitted = createOmissionList();
    for (const one of excluded.values()) omitted.add(omissionOf({ ...one, cause: "pattern" }));
    const omissions = omitted.result();
    if (omissions !== undefined) yield { kind: "omissions", omissions };
  }

  return patterns.length === 0 ? entries : filtered();
}
