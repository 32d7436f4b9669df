import { accessSync, constants, existsSync, statSync } from "node:fs";
import { dirname, posix, resolve } from "node:path";

import { withSlashes } from "../../archive/local-name.ts";
import { whyUnusable } from "../../archive/make-directory.ts";
import type { Client } from "../../client/client.ts";
import type { Wanted } from "../../client/files/download.ts";
import { lookAt } from "../../client/files/local-tree.ts";
import { isArchiveName } from "../../client/files/save-archive.ts";
import { BlanketError } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted, countText, firstNames } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { shortId } from "../present/short-id.ts";
import { noOrigins, type Origins } from "../results/origins.ts";
import type { Unapplied } from "../results/repositories.ts";
import { type Saved, saveResults } from "../results/save-results.ts";
import { say } from "../terminal/terminal.ts";
import { reportOmissions } from "./omissions.ts";
import { savedSentence, untilStopped, saveShown, sayWhereItWrote } from "./save.ts";
import { sayNotSaved } from "./wait-for-task.ts";

interface GetOptions {
  readonly quiet?: boolean | undefined;
  readonly changed?: boolean | undefined;
  readonly exclude?: readonly string[] | undefined;
  readonly origins?: (() => Origins) | undefined;
}

/** Checks the directory of `--get` without creating it. @throws COMMAND_INVALID */
export function checkResultDirectory(directory: string): void {
  if (directory === "" || directory === "-" || isArchiveName(directory)) {
    throw invalidFlag("--get", directory, "name a directory; `blanket get` can save a tarball");
  }
  let nearest = resolve(directory);
  for (; !existsSync(nearest); nearest = dirname(nearest)) {
    if (dirname(nearest) === nearest)
      throw invalidFlag("--get", directory, "there is no such drive");
  }
  if (!statSync(nearest).isDirectory()) {
    throw invalidFlag("--get", directory, "a file is in the way, so choose another path");
  }
  try {
    accessSync(nearest, constants.W_OK | constants.X_OK);
  } catch (error) {
    throw invalidFlag("--get", directory, `${whyUnusable(error)}, so choose another path`);
  }
}

/**
 * Downloads an ended task's directory for `--get`. Reports on stderr, because stdout is taken.
 * @throws DOWNLOAD_FAILED also if a result is missing, or was saved under another name
 */
export async function getResults(
  client: Client,
  task: TaskView,
  directory: string,
  { quiet = false, changed = false, exclude, origins: sent = noOrigins }: GetOptions,
): Promise<void> {
  const { id } = task;
  // The members of a group are saved in folders, where no input came from.
  const origins = task.group ? { ...sent(), inPlace: new Map(), treesInPlace: [] } : sent();
  const filter = { exclude, environments: !origins.isSource };
  const save = async (place: string, wanted: Wanted) =>
    (await saveShown(client, task, place, { ...wanted, ...filter })).saved;
  const saving = { id, isGroup: task.group !== null, directory, origins, changed };
  const saved = await untilStopped(client, (signal) =>
    saveResults({ client, save, signal }, saving).catch((error: unknown) => {
      if (signal.aborted) sayNotSaved(id, directory);
      throw error;
    }),
  );
  const { downloaded, others, hadRecord } = saved;
  if (!quiet) say(savedSentence(id, directory, downloaded));
  if (!quiet) sayWhereItWrote(task);
  for (const line of warningsOf(saved, shortId(id), directory)) say(harmless(shownName(line)));
  for (const line of quiet ? [] : remarksOf(saved)) say(harmless(shownName(line)));
  if (others > 0 && !hadRecord && origins.inPlace.size === 0 && !quiet && !changed)
    say(`${directory} also contains files that are not from this task`);
  reportOmissions(shortId(id), downloaded.omissions);
  refuseConflicts(saved, shortId(id), directory);
}

function refuseConflicts({ conflicts, unapplied, unsent }: Saved, id: string, directory: string) {
  const count = conflicts.length + unapplied.length;
  if (count === 0) return;
  const advice = [
    conflicts.length > 0 && `compare each NAME.~task-${id}~ with NAME, and keep the one you want`,
    unapplied.length > 0 && `\`blanket get ${id}\` saves the task's repository`,
    unsent.size > 0 && "next time, send such a file with -f, or delete it before the run",
  ];
  const message = `${counted(count, "result")} of ${id} could not be put in place in ${directory}; ${advice.filter(Boolean).join("; ")}.`;
  throw new BlanketError("DOWNLOAD_FAILED", message, { conflicts, unapplied });
}

function* remarksOf({ edited, deleted, environments }: Saved): Generator<string> {
  yield* environments;
  if (deleted.length > 0) yield `the task deleted ${listed(deleted)}; nothing was deleted here`;
  if (edited.length > 0)
    yield `${listed(edited)} changed during the run, so the results got times from before the run, and your edits stay newer`;
}

/** The user's own files come first, and repositories after them. */
function* warningsOf(saved: Saved, id: string, directory: string): Generator<string> {
  const { conflicts, backups, unapplied, leftovers, setAside } = saved;
  const at = (path: string) => posix.join(withSlashes(directory), path);
  const inOrder = (paths: readonly string[]) =>
    paths.toSorted((a, b) => Number(isRepository(a)) - Number(isRepository(b))).map(at);
  for (const { path, saved: name } of conflicts.slice(0, conflictsNamedMax)) {
    if (lookAt(at(path))?.isSymbolicLink() && lookAt(at(name))?.isDirectory())
      yield `a download does not write through the link ${at(path)}, so the task's changes there are in ${at(name)}`;
    else if (saved.unsent.has(path))
      yield `conflict: the task did not get your ${at(path)}; kept it, and saved the task's as ${at(name)}`;
    else
      yield `conflict: both you and the task changed ${at(path)}; kept your version, and saved the task's as ${at(name)}`;
  }
  if (conflicts.length > conflictsNamedMax)
    yield `conflict: ${countText(conflicts.length - conflictsNamedMax)} more, saved as NAME.~task-${id}~`;
  for (const [cause, repositories] of Map.groupBy(unapplied, (one) => one.cause))
    yield `conflict: the task's changes to ${listed(repositories.map(({ path }) => at(path)))} were not applied, because ${whyUnapplied[cause]}; get them with \`blanket get ${id}\``;
  if (backups.length > 0) yield `kept the replaced files as ${listed(inOrder(backups))}`;
  if (setAside !== undefined)
    yield `moved what an earlier group left in ${listed(setAside.names.map(at))} to ${at(setAside.place)}`;
  if (leftovers.length > 0) yield `left from earlier runs: ${listed(inOrder(leftovers))}`;
}

const whyUnapplied: Readonly<Record<Unapplied["cause"], string>> = {
  unsent: "it did not get your repository",
  differs: "your repository differs from the one that it got",
  incomplete: "the download may lack a part of its repository",
  replaced: "it made another repository in the place of yours",
  rewritten: "it changed a file in .git/objects, which may damage your repository",
};

const conflictsNamedMax = 10;
const namedMax = 3;

function isRepository(path: string): boolean {
  return /(?:^|\/)\.git(?:\/|\.~|$)/.test(path);
}

function listed(paths: readonly string[]): string {
  return firstNames(paths, namedMax);
}
