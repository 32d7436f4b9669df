// Lists a dropped folder as `-f FOLDER` does on a machine without Git.

import { ignoreFile, parseRules, type Rules } from "../../../client/uploads/patterns.ts";
import {
  enter,
  hasWantedIn,
  judge,
  type Scope,
  topScope,
  type Verdict,
} from "../../../client/uploads/selection.ts";
import { type LeftOut, leftOutText } from "../../../present/left-out.ts";

/** Calls `add` with each file to send, and returns the names of what was left out. */
export async function listFolder(
  folder: FileSystemDirectoryEntry,
  add: (path: string, file: File) => Promise<void>,
): Promise<string> {
  const leftOut: LeftOut[] = [];

  async function list(directory: FileSystemDirectoryEntry, outer: Scope, own: Verdict) {
    const prefix = `${directory.fullPath.slice(1)}/`;
    const entries = await entriesOf(directory);
    const rules = await rulesIn(directory, prefix);
    const listed = {
      prefix,
      hasGit: entries.some(({ name }) => name === ".git"),
      rulesOf: (name: string) => rules.get(name) ?? [],
      askGit: () => undefined,
      tracker: () => () => false,
    };
    const scope = enter(outer, listed, own);
    for (const entry of entries) {
      const path = prefix + entry.name + (entry.isDirectory ? "/" : "");
      const verdict = judge(scope, path);
      const isSearched = verdict === "ignored" && entry.isDirectory && hasWantedIn(scope, path);
      if (verdict !== "sent" && verdict !== "wanted" && !isSearched)
        leftOut.push({ path, cause: verdict });
      else if (entry.isDirectory) await list(entry as FileSystemDirectoryEntry, scope, verdict);
      else await add(path, await fileOf(entry));
    }
  }

  await list(folder, topScope(), "sent");
  return leftOutText(leftOut);
}

async function entriesOf(directory: FileSystemDirectoryEntry): Promise<FileSystemEntry[]> {
  const reader = directory.createReader();
  const next = () =>
    new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject));
  const entries: FileSystemEntry[] = [];
  for (let batch = await next(); batch.length > 0; batch = await next()) entries.push(...batch);
  return entries.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

async function rulesIn(directory: FileSystemDirectoryEntry, prefix: string) {
  const rules = new Map<string, readonly Rules[]>();
  for (const name of [ignoreFile, ".gitignore", ".git/info/exclude"]) {
    const entry = await new Promise<FileSystemEntry | undefined>((resolve) =>
      directory.getFile(name, {}, resolve, () => resolve(undefined)),
    );
    if (entry === undefined) continue;
    const bytes = new Uint8Array(await (await fileOf(entry)).arrayBuffer());
    rules.set(name, [parseRules(prefix + name, bytes, (path) => path.slice(prefix.length))]);
  }
  return rules;
}

function fileOf(entry: FileSystemEntry): Promise<File> {
  return new Promise((resolve, reject) => (entry as FileSystemFileEntry).file(resolve, reject));
}
