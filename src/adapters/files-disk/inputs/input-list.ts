// The list of what was placed in an attempt's directory before its command started. It tells which
// inputs are unchanged without reading them. It is only a cache: without it, all count as changed.

import { chmodSync, statSync, type Stats } from "node:fs";
import { open, rename, writeFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";

import { backdateTree } from "../../../archive/backdate.ts";
import { errnoOf } from "../../../core/errors.ts";
import { diskFault, ifExists } from "../fault.ts";
import { exists, inputListPath } from "../live-files.ts";

export interface Input {
  /** The hash of the upload that provided it. Empty for an include or a directory. */
  readonly upload: string;
  readonly stamp: string;
  /** It came from a checkpoint, so it is a result of the task even if it is unchanged. */
  readonly isRestored?: true;
  /** Its own time, if it is now a hard link to another task's file. */
  readonly modifiedAt?: number;
}

/**
 * A `shared` list ignores change times, which a new hard link moves. The inputs of an `entered`
 * directory are never shared.
 */
type Stage = "placed" | "shared" | "entered";

export interface InputList {
  readonly inputs: ReadonlyMap<string, Input>;
  readonly stage: Stage;
  /** Returns the input at `path` if that is still what was placed there. */
  unchanged(path: string, found: Stats): Input | undefined;
}

export function stampOf(found: Stats): string {
  if (found.isDirectory()) return "directory";
  return [found.ino, found.size, found.mode, Math.round(found.mtimeMs)].join(" ");
}

/**
 * Lists a directory that has just been filled. `uploads` names the upload of each file. All times
 * end up in the past, so even the command's first write changes a stamp.
 */
export function listInputs(
  directory: string,
  uploads: ReadonlyMap<string, string>,
  restored: readonly string[] = [],
): Promise<ReadonlyMap<string, Input>> {
  return backdateTree(directory, (found, path) => {
    const upload = uploads.get(path) ?? "";
    const input: Input = { upload, stamp: stampOf(found) };
    return restored.includes(upload) ? { ...input, isRestored: true } : input;
  });
}

export async function saveInputs(
  directory: string,
  inputs: ReadonlyMap<string, Input>,
  stage: Stage = "placed",
): Promise<void> {
  const [path, text] = [inputListPath(directory), JSON.stringify([stage, [...inputs]])];
  await writeFile(stage === "placed" ? path : `${path}.new`, text, { mode: 0o600 });
  if (stage !== "placed") await rename(`${path}.new`, path);
  if (stage !== "shared") await awaitNextTick(path);
}

/** The longest tick of Linux's coarse clock. */
const tickMsMax = 10;

/**
 * Waits until a change gets a later time than the list. Within the same tick, `cp -p` could
 * overwrite an input unnoticed. Since Linux 6.13, the first `chmod` already moves the clock.
 */
async function awaitNextTick(list: string): Promise<void> {
  const { mtimeMs } = statSync(list);
  for (let waitedMs = 0; waitedMs < tickMsMax; waitedMs += 1) {
    chmodSync(list, 0o600);
    if (statSync(list).ctimeMs > mtimeMs) return;
    await sleep(1);
  }
}

export async function readInputs(directory: string): Promise<InputList | undefined> {
  const listPath = inputListPath(directory);
  // Most tasks have no list, and an lstat is cheaper than an exception.
  const handle = exists(listPath) ? await ifExists(listPath, open(listPath)) : undefined;
  if (handle === undefined) return undefined;
  try {
    const text = await handle.readFile("utf8");
    return parseInputs(text, (await handle.stat()).mtimeMs);
  } catch (error) {
    // A crash can leave a part of the list. Only a system error has a code.
    if (errnoOf(error, "") === "") return undefined;
    throw diskFault(error, listPath);
  } finally {
    await handle.close();
  }
}

/** `savedAt` is the modification time of the list. @throws SyntaxError */
export function parseInputs(text: string, savedAt: number): InputList {
  const [stage, entries] = JSON.parse(text) as [Stage, [string, Input][]];
  const inputs = new Map(entries);
  // A program can restore a file's modification time, but not its change time.
  const listedAt = stage === "shared" ? Infinity : savedAt;
  return {
    inputs,
    stage,
    unchanged(path, found) {
      const input = inputs.get(path);
      const isUntouched = found.isDirectory() || found.ctimeMs <= listedAt;
      return isUntouched && input?.stamp === stampOf(found) ? input : undefined;
    },
  };
}
