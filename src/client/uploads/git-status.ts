// Finds the commit that local files come from. If Git cannot say, the user is told why.

import { existsSync, realpathSync, statSync } from "node:fs";
import { dirname, join, relative } from "node:path";

import { checkoutOf, gitInBackground, listedPaths } from "../../archive/git.ts";
import { withSlashes } from "../../archive/local-name.ts";
import { orUndefined } from "../../core/errors.ts";
import type { GitState } from "../../core/spec/git-state.ts";
import type { Observer } from "../api/observer.ts";

/** A local file or directory. */
export interface GitSource {
  readonly path: string;
  /** For a directory: the files and links that are sent. Without it, all but the ignored count. */
  readonly sent?: readonly string[];
}

/** What `git status` lists. Paths start at the top of the checkout, and have no final slash. */
interface GitStatus {
  readonly commit: string;
  /** Changed or untracked. A directory stands for all that is in it. */
  readonly changed: ReadonlySet<string>;
  readonly ignored: ReadonlySet<string>;
  readonly deleted: readonly string[];
}

/** Git may have to hash large files whose times have changed, and a submission must not wait. */
const statusMsMax = 3_000;

/** More might not fit into a command line, so Git then looks at the whole checkout. */
const pathsMax = 100;

/** The state of each source. It reads each checkout once, and never rejects. */
export async function gitStatesOf(
  sources: readonly GitSource[],
  { onNotice }: Observer,
): Promise<readonly (GitState | undefined)[]> {
  const places = sources.map(({ path }) => orUndefined(() => placeOf(path)));
  const byTop = Map.groupBy(
    places.filter((place) => place !== undefined),
    ({ top }) => top,
  );
  const statuses = new Map<string, GitStatus | undefined>();
  await Promise.all(
    Array.from(byTop, async ([top, own]) => {
      const paths = own.length > pathsMax ? ["."] : own.map(({ inner }) => inner || ".");
      try {
        statuses.set(top, await readStatus(top, paths));
      } catch (error) {
        const message = `the Git commit of ${top} is not recorded (${(error as Error).message})`;
        onNotice?.({ kind: "warning", message });
      }
    }),
  );
  return places.map((place, at) => {
    const status = place && statuses.get(place.top);
    if (place === undefined || status === undefined) return undefined;
    const isModified = differs(status, place.inner.normalize(), sources[at]?.sent);
    return { commit: status.commit, ...(isModified && { isModified }) };
  });
}

/** A command that runs in a directory can use any file of its checkout. */
export async function gitStateAround(
  directory: string,
  observer: Observer,
): Promise<GitState | undefined> {
  const top = orUndefined(() => placeOf(directory))?.top;
  return top === undefined ? undefined : (await gitStatesOf([{ path: top }], observer))[0];
}

function placeOf(path: string): { readonly top: string; readonly inner: string } | undefined {
  const real = realpathSync(path);
  const top = checkoutOf(statSync(real).isDirectory() ? real : dirname(real));
  return top === undefined ? undefined : { top, inner: withSlashes(relative(top, real)) };
}

async function readStatus(top: string, paths: readonly string[]): Promise<GitStatus | undefined> {
  const words = [
    // Otherwise Git rewrites the index, which may be one of the files that are being sent.
    "--no-optional-locks",
    "--literal-pathspecs",
    "status",
    "--porcelain=v2",
    "-z",
    "--branch",
    "--no-ahead-behind",
    "--no-renames",
    "--untracked-files=normal",
    "--ignored=matching",
    "--ignore-submodules=none",
  ];
  const run = (command: readonly string[]) =>
    gitInBackground(top, [...command, "--", ...paths], statusMsMax);
  const [output, index] = await Promise.all([
    run(words),
    run(["--literal-pathspecs", "ls-files", "-v", "-z"]),
  ]);
  const status = parseStatus(listedPaths(output));
  const unchecked = overlookedIn(listedPaths(index)).filter((path) => existsSync(join(top, path)));
  return status && { ...status, changed: status.changed.union(new Set(unchecked)) };
}

/** `git status` does not look at files with `skip-worktree` (S) or `assume-unchanged` (a-z). */
function overlookedIn(lines: readonly string[]): readonly string[] {
  return lines.filter((line) => /^[Sa-z] /.test(line)).map((line) => line.slice(2));
}

/** The number of fields before the path, by the kind of the line. See git-status(1). */
const fieldCounts: Readonly<Record<string, number>> = { "1": 8, u: 10, "?": 1, "!": 1 };

/** Undefined before the first commit. */
function parseStatus(lines: readonly string[]): GitStatus | undefined {
  let commit: string | undefined;
  const changed = new Set<string>();
  const ignored = new Set<string>();
  const deleted: string[] = [];
  for (const line of lines) {
    commit ??= /^# branch\.oid ([0-9a-f]{40}|[0-9a-f]{64})$/.exec(line)?.[1];
    const count = fieldCounts[line.charAt(0)];
    if (count === undefined) continue;
    const path = line.split(" ").slice(count).join(" ").replace(/\/$/, "");
    (line.startsWith("!") ? ignored : changed).add(path);
    if (/^[1u] .?D/.test(line)) deleted.push(path);
  }
  return commit === undefined ? undefined : { commit, changed, ignored, deleted };
}

function differs({ changed, ignored, deleted }: GitStatus, inner: string, sent: GitSource["sent"]) {
  if (changed.size + ignored.size === 0) return false;
  const prefix = inner === "" ? "" : `${inner}/`;
  function isListed(path: string): boolean {
    for (let end = path.length; end > 0; end = path.lastIndexOf("/", end - 1)) {
      const part = path.slice(0, end);
      if (changed.has(part) || ignored.has(part)) return true;
    }
    return false;
  }
  if (isListed(inner)) return true;
  if (sent === undefined) return changed.values().some((path) => path.startsWith(prefix));
  if (deleted.some((path) => path.startsWith(prefix))) return true;
  return sent.some((path) => isListed(prefix + path.normalize()));
}
