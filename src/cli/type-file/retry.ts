import type { Client } from "../../client/client.ts";
import type { RetryChanges } from "../../client/edit.ts";
import { readUploads } from "../../client/uploads/upload-word.ts";
import type { TypeSource } from "../../config/task-type/type-source.ts";
import { formatDuration } from "../../core/duration.ts";
import { undefinedIf } from "../../core/errors.ts";
import { shellWord } from "../../core/shell-word.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { firstNames } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { includedPath } from "../../present/submitted-file.ts";
import { usage } from "../flags/read-flag.ts";
import { shortId } from "../present/short-id.ts";
import { say } from "../terminal/terminal.ts";
import { hasTypeExtension } from "./names.ts";
import type { Replacement } from "./replace.ts";
import { ownUploads, resendFlags } from "./resend.ts";

/** Gives each retried task that came from a file the new version of that file. */
export interface FileRetry {
  /** The arguments that name tasks. */
  readonly ids: readonly string[];
  changesFor(id: string, changes: RetryChanges): Promise<RetryChanges>;
  /** A user who has edited a file must not think that the retry has the edit. */
  sayIfUnchanged(tasks: readonly TaskView[]): void;
}

/** `uploads` are the values of `-f`. */
export async function createFileRetry(
  client: Client,
  words: readonly string[],
  uploads: readonly string[] = [],
): Promise<FileRetry> {
  const named = await trailingFile(client, words);
  const replacements = new Map<string, Promise<Replacement>>();
  const resent = new Map<string, TypeSource>();
  const told = new Set<string>();
  const renewed = new Set(readUploads(uploads).map(({ destination }) => destination));
  let asked: RetryChanges = {};
  return {
    ids: named === undefined ? words : words.slice(0, -1),
    async changesFor(id, changes) {
      asked = changes;
      if (named === undefined && uploads.length === 0) return changes;
      const { type, group, files: all } = await client.task(id);
      if (named === undefined && !isSubmittedType(type)) return changes;
      const { sendReplacement } = await import("./replace.ts");
      const files = all.filter(({ path }) => changes.files?.[path] !== null);
      // `retry all` may select thousands of tasks from one file.
      const key = JSON.stringify([type, files.map(({ path }) => path)]);
      const sent =
        replacements.get(key) ?? sendReplacement(client, { type, files }, uploads, named);
      replacements.set(key, sent);
      const { file, words: rest } = await sent;
      if (file === undefined) return changes;
      if (group?.kind === "workflow") await assertRelated(client, id, file.source);
      resent.set(type, file.source);
      const taken = readUploads(uploads.filter((word) => !rest.includes(word)));
      const others = (changes.uploads ?? []).filter(({ path }) =>
        taken.every(({ destination }) => destination !== path),
      );
      return { ...changes, uploads: [...file.fields.uploads, ...others] };
    },
    sayIfUnchanged(tasks) {
      for (const task of tasks) {
        const { type } = task;
        const hasSentFiles = isSubmittedType(type) || ownUploads(task).length > 0;
        if (!hasSentFiles || told.has(type)) continue;
        told.add(type);
        const files = task.files.filter(({ path }) => asked.files?.[path] !== null);
        const source = resent.get(type);
        sayUnsent({ ...task, files }, source !== undefined || !isSubmittedType(type), renewed);
        if (source && asked.timeout === undefined) sayKeptTimeout(task, source);
      }
    },
  };
}

function sayUnsent(task: TaskView, isFileSent: boolean, renewed: ReadonlySet<string>): void {
  const unsent = isFileSent ? [] : [task.type];
  // With a directory of its own, a command finds the originals instead of the included copies.
  if (!isFileSent && !task.cwd && task.files.some(({ path }) => includedPath(path)))
    unsent.push("its included files");
  const kept = ownUploads(task).flatMap((path) => (renewed.has(path) ? [] : `"${path}"`));
  if (kept.length > 0)
    unsent.push(`the upload${kept.length > 1 ? "s" : ""} ${firstNames(kept, 5)}`);
  if (unsent.length === 0) return;
  const which = unsent.length > 1 || kept.length > 1 ? "them" : "it";
  say(
    `This retry uses ${harmless(unsent.join(" and "))} as last sent. If you edited ${which}: blanket retry ${shortId(task.id)}${resendFlags(task)}`,
  );
}

/** After a timeout, people raise the file's, but an earlier `--timeout` still replaces it. */
function sayKeptTimeout({ id, timeout, timeoutMax }: TaskView, { path, type }: TypeSource): void {
  if (!type || !timeout || timeout === timeoutMax || timeout * 1_000 === type.timeoutMs) return;
  say(
    `${shortId(id)} keeps its own timeout of ${formatDuration(timeout * 1_000)}, in place of any in ${harmless(path)}. To change it, retry with --timeout.`,
  );
}

/** Many projects have a flow.toml, and the wrong one would drop all of the run's steps. */
async function assertRelated(client: Client, id: string, { path, type }: TypeSource) {
  const names = new Set((await client.steps(id)).map(({ name }) => name));
  if (names.size === 0 || type?.steps?.some(({ name }) => names.has(name))) return;
  throw usage(
    `${path} shares no step with this run, which has ${firstNames([...names], 5)}; pass the run's own file, or start a new run with \`blanket submit ${shellWord(path)}\`.`,
  );
}

/** The file in `retry RUN ./flow.toml`, unless a task has that name. */
async function trailingFile(client: Client, words: readonly string[]): Promise<string | undefined> {
  const last = words.slice(1).at(-1);
  if (last === undefined || !hasTypeExtension(last)) return undefined;
  const task = await client.task(last).catch(undefinedIf("TASK_UNKNOWN"));
  return task === undefined ? last : undefined;
}
