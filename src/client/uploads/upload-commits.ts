// Sends the Git commit of each file and directory with its upload.

import { formatGitHeader, type GitState } from "../../core/spec/git-state.ts";
import type { Observer } from "../api/observer.ts";
import type { Upload } from "../blobs.ts";
import { gitStatesOf } from "./git-status.ts";
import type { Sources } from "./sources.ts";

/** By destination. */
export type Commits = ReadonlyMap<string, GitState | undefined>;

/** Each takes room in the spec, which must still fit with a hundred single files. */
const uploadsPerStateMax = 10;

export async function commitsOf({ files, trees }: Sources, observer: Observer): Promise<Commits> {
  const sources = [
    ...trees.map(({ path, destination, entries }) => ({
      path,
      destination,
      sent: entries.flatMap((entry) => (entry.kind === "directory" ? [] : entry.path)),
    })),
    ...files,
  ];
  const states = await gitStatesOf(sources, observer);
  return new Map(sources.map(({ destination }, at) => [destination, states[at]]));
}

/** One part of a directory is enough. */
export function withCommits(uploads: readonly Upload[], commits: Commits): readonly Upload[] {
  const counts = new Map<string, number>();
  return uploads.map((upload, at) => {
    const git = uploads[at + 1]?.path === upload.path ? undefined : commits.get(upload.path);
    if (git === undefined) return upload;
    const state = formatGitHeader(git);
    const count = counts.get(state) ?? 0;
    counts.set(state, count + 1);
    return count < uploadsPerStateMax ? { ...upload, git } : upload;
  });
}

/** One state for a file and those that it includes, which may be in another checkout or in none. */
export async function commitOfAll(
  paths: readonly string[],
  observer: Observer,
): Promise<GitState | undefined> {
  const [first, ...others] = await gitStatesOf(
    paths.map((path) => ({ path })),
    observer,
  );
  const isSame = others.every((state) => state?.commit === first?.commit && !state?.isModified);
  return first && (isSame ? first : { ...first, isModified: true });
}
