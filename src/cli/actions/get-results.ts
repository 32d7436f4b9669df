import { accessSync, constants, existsSync, statSync } from "node:fs";
import { dirname, posix, resolve } from "node:path";

import { whyUnusable } from "../../archive/make-directory.ts";
import type { Client } from "../../client/client.ts";
import type { Wanted } from "../../client/files/download.ts";
import { isArchiveName } from "../../client/files/save-archive.ts";
import { shownName } from "../../core/file-name.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { shortId } from "../present/short-id.ts";
import { noOrigins, type Origins } from "../results/origins.ts";
import { type Saved, saveResults } from "../results/save-results.ts";
import { say } from "../terminal/terminal.ts";
import { reportOmissions } from "./omissions.ts";
import { savedSentence, untilStopped, saveShown } from "./save.ts";

interface GetOptions {
  readonly quiet?: boolean | undefined;
  readonly changed?: boolean | undefined;
  readonly origins?: (() => Origins) | undefined;
}

/** Checks the directory of `--get` without creating it. @throws COMMAND_INVALID */
export function checkResultDirectory(directory: string): void {
  if (directory === "" || directory === "-" || isArchiveName(directory)) {
    throw invalidFlag("--get", directory, "name a directory; `blanket get` can save a tarball");
  }
  let nearest = resolve(directory);
  while (!existsSync(nearest)) nearest = dirname(nearest);
  if (!statSync(nearest).isDirectory()) {
    throw invalidFlag("--get", directory, "a file is in the way, so choose another path");
  }
  try {
    accessSync(nearest, constants.W_OK | constants.X_OK);
  } catch (error) {
    throw invalidFlag("--get", directory, `${whyUnusable(error)}, so choose another path`);
  }
}

/** Downloads an ended task's directory for `--get`. Reports on stderr, because stdout is taken. */
export async function getResults(
  client: Client,
  task: TaskView,
  directory: string,
  { quiet = false, changed = false, origins: sent = noOrigins }: GetOptions,
): Promise<void> {
  const { id } = task;
  // The members of a group are saved in folders, where no input came from.
  const origins = task.group ? { ...sent(), inPlace: new Map(), treesInPlace: [] } : sent();
  const save = (place: string, wanted: Wanted) => saveShown(client, task, place, wanted);
  const saved = await untilStopped(client, (signal) =>
    saveResults({ client, save, signal }, { id, directory, origins, changed }),
  );
  const { downloaded, edited, others, hadRecord } = saved;
  if (!quiet) say(savedSentence(id, directory, downloaded));
  for (const line of warningsOf(saved, shortId(id), directory)) say(harmless(shownName(line)));
  if (!quiet && edited.length > 0) {
    const line = `${listed(edited)} changed during the run, so the results are dated before it, and make will rebuild them`;
    say(harmless(shownName(line)));
  }
  if (others > 0 && !hadRecord && origins.inPlace.size === 0 && !quiet && !changed)
    say(`${directory} also contains files that are not from this task`);
  reportOmissions(shortId(id), downloaded.omissions);
}

/** The user's own files come first, and repositories after them. */
function* warningsOf(saved: Saved, id: string, directory: string): Generator<string> {
  const { conflicts, backups, unapplied, leftovers } = saved;
  const at = (path: string) => posix.join(directory, path);
  const inOrder = (paths: readonly string[]) =>
    paths.toSorted((a, b) => Number(isRepository(a)) - Number(isRepository(b))).map(at);
  for (const { path, saved: name } of conflicts.slice(0, conflictsNamedMax))
    yield `conflict: both you and the task changed ${at(path)}; kept your version, and saved the task's as ${at(name)}`;
  if (conflicts.length > conflictsNamedMax)
    yield `conflict: ${countText(conflicts.length - conflictsNamedMax)} more, saved as NAME.~task-${id}~`;
  if (unapplied.length > 0)
    yield `conflict: the task's changes to ${listed(unapplied.map(at))} were not applied, because it did not work on the repository as it is now; get them with \`blanket get ${id}\``;
  if (backups.length > 0) yield `kept the replaced files as ${listed(inOrder(backups))}`;
  if (leftovers.length > 0) yield `left from earlier runs: ${listed(inOrder(leftovers))}`;
}

const conflictsNamedMax = 10;
const namedMax = 3;

function isRepository(path: string): boolean {
  return /(?:^|\/)\.git(?:\/|\.~|$)/.test(path);
}

function listed(paths: readonly string[]): string {
  const more = paths.length > namedMax ? ` and ${countText(paths.length - namedMax)} more` : "";
  return paths.slice(0, namedMax).join(", ") + more;
}
