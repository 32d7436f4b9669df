// The files of an import, and what identifies each of them.

import { createHash } from "node:crypto";
import { existsSync, readdirSync } from "node:fs";
import { hostname } from "node:os";
import { basename, dirname, join, resolve } from "node:path";

import { orUndefined } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { harmless } from "../../present/harmless.ts";
import { isLocalFile } from "../present/missing-files.ts";
import { say } from "../terminal/terminal.ts";
import type { ImportOptions } from "./crontab-schedules.ts";

/** Replaces each directory with the files that cron would read in it, and its systemd timers. */
export function filesOf(paths: readonly string[]): readonly string[] {
  const files = paths.flatMap((path) => {
    const names = path === "-" ? undefined : orUndefined(() => readdirSync(path));
    return names === undefined ? path : filesIn(path, names.toSorted());
  });
  return [...new Map(files.map((file) => [resolve(file), file])).values()];
}

/** Whether it is a directory in which cron would read no file. */
export function isEmptyDirectory(path: string): boolean {
  const names = path === "-" ? undefined : orUndefined(() => readdirSync(path));
  return names?.some((name) => isCronFile(path, name)) === false;
}

/** Debian's cron skips names with a dot, such as `backup.dpkg-old`. */
function isCronFile(directory: string, name: string): boolean {
  return /^[\w-]+$/.test(name) && isLocalFile(join(directory, name));
}

function filesIn(directory: string, names: readonly string[]): readonly string[] {
  const withEnding = (ending: string) =>
    names.filter((name) => name.endsWith(ending) && isLocalFile(join(directory, name)));
  const crontabs = names.filter((name) => isCronFile(directory, name));
  const timers = withEnding(".timer");
  const units = timers.length + crontabs.length > 0 ? timers : withEnding(".service");
  const read = [...crontabs, ...units];
  const isUnitDirectory = crontabs.length === 0 && units.length > 0;
  for (const name of isUnitDirectory ? [] : names) {
    if (!read.includes(name) && !name.startsWith("."))
      say(harmless(`skipping ${join(directory, name)}, as cron does`));
  }
  return read.map((name) => join(directory, name));
}

export function identify(file: string, given?: string): Pick<ImportOptions, "origin" | "source"> {
  if (given !== undefined) return { origin: given, source: given };
  if (file === "-") return { origin: "stdin" };
  const isPipe = !isLocalFile(file) || /^\/dev\/(?:stdin$|fd\/)/.test(file);
  const whole = `${hostname()}:${resolve(file)}`;
  const fits = Buffer.byteLength(whole) <= limits.labelBytesMax && !/\p{Cc}/u.test(whole);
  const source = fits ? whole : createHash("sha256").update(whole).digest("hex");
  return { origin: basename(file), ...(!isPipe && { source }) };
}

/** Undefined unless the source is a file of this machine. */
function pathOf(source: string): string | undefined {
  return source.startsWith(`${hostname()}:/`) ? source.slice(hostname().length + 1) : undefined;
}

export function isOwnFile(source = ""): boolean {
  return pathOf(source) !== undefined;
}

/** `known` is a file that exists, or a name. Another machine's file, or a pipe, is `unknown`. */
export function fateOf(source: string | undefined): "known" | "gone" | "unknown" {
  if (source === undefined) return "unknown";
  const path = pathOf(source);
  if (path !== undefined) return existsSync(path) ? "known" : "gone";
  return source.includes(":/") ? "unknown" : "known";
}

/** Whether the source is or was a file in one of these directories. */
export function isFileIn(directories: readonly string[], source = ""): boolean {
  const path = pathOf(source);
  return path !== undefined && directories.some((each) => resolve(each) === dirname(path));
}

export function isDeletedFrom(directories: readonly string[], source?: string): boolean {
  return isFileIn(directories, source) && fateOf(source) === "gone";
}
