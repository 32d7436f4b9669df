// Writes type files for `blanket apply`.

import { mkdir, readFile, writeFile } from "node:fs/promises";
import { basename, dirname, join, posix } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";

import { readTar, type TarEntry } from "../../archive/read-tar.ts";
import { unpackEntries } from "../../archive/unpack.ts";
import type { Client } from "../../client/client.ts";
import { makeEmptyDirectory, removeDownload } from "../../client/files/save-archive.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import { type ScheduleFile, uploadsFolderOf } from "../../core/named/applied-type.ts";

type Result = "created" | "unchanged";

/** It never overwrites a file, which may have been edited since. */
export async function saveTypeFile(
  path: string,
  text: string,
  isSame = (before: string) => before === text,
): Promise<Result> {
  const before = await readFile(path, "utf8").catch(() => undefined);
  if (before !== undefined) {
    if (isSame(before)) return "unchanged";
    throw new BlanketError(
      "FIELD_INVALID",
      `${path} exists and differs; edit it, or delete it and try again.`,
    );
  }
  try {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text, { flag: "wx" });
  } catch (error) {
    throw new BlanketError(
      "COMMAND_INVALID",
      `cannot write ${path} (${errnoOf(error)}).`,
      {},
      error,
    );
  }
  return "created";
}

/** Downloads the uploads that a printed file includes. Their folder must be new or empty. */
export async function saveUploads(
  client: Client,
  { file, uploads }: ScheduleFile,
  directory: string,
): Promise<void> {
  if (uploads.length === 0) return;
  const folder = join(directory, uploadsFolderOf(basename(file)));
  const wasThere = await makeEmptyDirectory(folder);
  try {
    await unpackEntries(entriesOf(client, uploads), folder, { isStrict: true });
  } catch (error) {
    await removeDownload(folder, wasThere);
    throw error;
  }
}

async function* entriesOf(
  client: Client,
  uploads: ScheduleFile["uploads"],
): AsyncGenerator<TarEntry> {
  for (const { path, sha256, unpack, executable = false } of uploads) {
    const content = await client.exportDefinitionUpload(sha256);
    if (unpack) {
      for await (const entry of readTar(content)) yield below(path, entry);
    } else {
      const bytes = await buffer(content);
      const pieces = Readable.from([{ offset: 0, bytes }]);
      yield { kind: "file", name: path, isExecutable: executable, sizeBytes: bytes.length, pieces };
    }
  }
}

function below(path: string, entry: TarEntry): TarEntry {
  if (entry.kind === "omissions") return entry;
  const name = posix.join(path, entry.name);
  if (entry.kind === "hard-link") return { ...entry, name, target: posix.join(path, entry.target) };
  return { ...entry, name };
}
