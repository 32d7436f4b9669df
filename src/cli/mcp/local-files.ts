// Which files of this machine an agent can send. @see docs/agents-reference.md#files

import { realpathSync } from "node:fs";
import { homedir, userInfo } from "node:os";
import { dirname, isAbsolute, join, posix, relative, sep, win32 } from "node:path";

import { withSlashes } from "../../archive/local-name.ts";
import type { UploadFile } from "../../client/multipart.ts";
import type { NewTask } from "../../client/submit.ts";
import { localScriptsOf, readIfJobScript } from "../../client/uploads/job-script.ts";
import type { Sources } from "../../client/uploads/sources.ts";
import { readUpload, splitUpload } from "../../client/uploads/upload-word.ts";
import { ignoresDirectives, jobScriptVariable } from "../../core/driver/batch.ts";
import { orUndefined } from "../../core/errors.ts";
import { privateKind } from "../../core/output/private-files.ts";
import { scriptVariable } from "../../core/task-type/command-variables.ts";
import { invalidFlag } from "../../present/invalid-flag.ts";
import { refuse } from "./tool.ts";

/** The names under which programs keep a user's keys. */
const keyStores = new Set([".ssh", ".gnupg", ".aws", ".kube", ".netrc", ".git-credentials"]);

/** The folders of a home in which macOS and Windows keep settings. */
const settingsFolders = new Set(["Library", "AppData"]);

function homes(): readonly string[] {
  const named = [homedir(), orUndefined(() => userInfo().homedir)];
  return named.flatMap((home) => (home && orUndefined(() => realpathSync.native(home))) || []);
}

/** The names that lead from `top` to `path`. Undefined if it is not below. */
function namesBelow(top: string, path: string): readonly string[] | undefined {
  const way = relative(top, path);
  const names = way === "" ? [] : way.split(sep);
  return names[0] === ".." || isAbsolute(way) ? undefined : names;
}

/**
 * Whether a real directory may serve as the agent's. Desktop clients start a server in `/`, in the
 * home or in their own settings, so being there says nothing about what the user wants to share.
 */
export function isProject(directory: string, isChosen: boolean, all = homes()): boolean {
  if (dirname(directory) === directory) return false;
  if (directory.split(sep).some(isKeyStore)) return false;
  return all.every((home) => {
    if (namesBelow(directory, home) !== undefined) return false;
    const [folder = ""] = namesBelow(home, directory) ?? [];
    return isChosen || !(folder.startsWith(".") || settingsFolders.has(folder));
  });
}

/** The current directory, if it may serve. @throws COMMAND_INVALID if a chosen one may not */
export function agentDirectory(isChosen: boolean): string | undefined {
  const directory = orUndefined(() => realpathSync.native("."));
  if (directory !== undefined && isProject(directory, isChosen)) return directory;
  if (!isChosen) return undefined;
  const advice = "an agent could send your keys from there, so pass a project's directory";
  throw invalidFlag("--directory", directory ?? ".", advice);
}

function isKeyStore(name: string): boolean {
  // The file systems of macOS and Windows ignore case.
  return keyStores.has(name.toLowerCase());
}

function isPrivate(names: readonly string[]): boolean {
  return names.some(
    (name, index) =>
      isKeyStore(name) || privateKind(name.toLowerCase(), index < names.length - 1, () => false),
  );
}

/** Reads `PATH[:DEST]`. Without `DEST`, the file keeps its path. @throws FIELD_INVALID */
export function uploadOf(directory: string | undefined, word: string): UploadFile {
  if (directory === undefined) {
    refuse(
      "this server was not started in a project's directory, so it sends no files; ask the user to add --directory PATH to its arguments.",
    );
  }
  const { path, given } = splitUpload(word);
  const names = withSlashes(path).split("/");
  if (path === "" || win32.isAbsolute(path) || names.includes(".."))
    refuse(`cannot send "${path}"; pass a path that is relative to ${directory}, without "..".`);
  // Each step is checked, so that an error never tells what exists outside.
  let real = directory;
  for (const name of names) {
    const next = join(real, name);
    real =
      orUndefined(() => realpathSync.native(next)) ??
      refuse(`there is no file ${path} in ${directory}; check the path.`);
    if (namesBelow(directory, real) === undefined)
      refuse(`${path} is a link that leads outside ${directory}; leave it out.`);
  }
  if (isPrivate(namesBelow(directory, real) ?? [])) refuse(keysText(path));
  const ownPath = posix.normalize(`${names.join("/")}/`).slice(0, -1);
  const destination = given === undefined ? ownPath : readUpload(word).destination;
  return { path: relative(process.cwd(), real) || ".", destination };
}

function keysText(path: string): string {
  return `${path} may hold keys, so an agent cannot send it; name only the files that the task needs.`;
}

/** An upload leaves out dotenv files and `.git`, but not these. @throws FIELD_INVALID */
export function refuseKeyStores({ trees }: Sources): void {
  for (const { path, entries } of trees) {
    const store = entries.find((entry) => isKeyStore(posix.basename(entry.path)));
    if (store !== undefined) refuse(keysText(join(path, store.path)));
  }
}

/**
 * A submission takes along the text of the job script that it runs, which the command and `cwd`
 * can place anywhere on this machine.
 * @throws FIELD_INVALID
 */
export function refuseOuterScript(
  directory: string | undefined,
  { type, command, environment = {}, cwd }: NewTask,
  uploads: readonly UploadFile[],
): void {
  const line = command ?? environment[scriptVariable];
  if (type !== "bash_task" || line === undefined) return;
  if (environment[jobScriptVariable] === ignoresDirectives) return;
  if (typeof line !== "string") refuse(`${scriptVariable} must be a string; pass command instead.`);
  const script = localScriptsOf(line, uploads, cwd ?? undefined).find(readIfJobScript);
  if (script === undefined) return;
  const names = directory && namesBelow(directory, realpathSync.native(script));
  if (names && !isPrivate(names)) return;
  refuse(
    `${script} is a job script that an agent cannot send; to run it without its directives, set ${jobScriptVariable} to "${ignoresDirectives}" in variables, and pass resources and timeout yourself.`,
  );
}
