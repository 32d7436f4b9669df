import { existsSync, realpathSync, statSync } from "node:fs";
import { type FileHandle, mkdir, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { type Contexts, readContexts } from "../../client/connect/contexts.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import { say } from "../terminal/terminal.ts";

const lockTriesMax = 100;
const lockPauseMs = 50;

/**
 * Replaces the file atomically. The new file is also the lock, so two commands cannot drop each
 * other's tokens. @throws CONFIG_INVALID
 */
export async function changeContexts(
  given: string | undefined,
  change: (file: Contexts) => Contexts,
): Promise<void> {
  if (given === undefined) throw failure("HOME is not set; set it, or BLANKET_CONTEXTS_FILE");
  try {
    // A link, such as one into a repository of dotfiles, stays a link.
    const path = existsSync(given) ? realpathSync(given) : given;
    const before = statSync(path, { throwIfNoEntry: false });
    if (before?.isFile() === false) throw failure(`${path} is not a regular file`);
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    const lockPath = `${path}.lock`;
    const next = await lock(lockPath);
    try {
      await next.writeFile(`${JSON.stringify(change(readContexts(path)), undefined, 2)}\n`);
      // Under sudo, the file must stay its user's.
      if (before && process.getuid?.() === 0) await next.chown(before.uid, before.gid);
      await next.sync();
      await rename(lockPath, path);
    } catch (error) {
      await rm(lockPath, { force: true });
      throw error;
    } finally {
      await next.close();
    }
  } catch (error) {
    if (error instanceof BlanketError) throw error;
    throw failure(`${given} cannot be written (${errnoOf(error, "error")})`);
  }
}

async function lock(path: string): Promise<FileHandle> {
  for (let tries = 0; tries < lockTriesMax; tries += 1) {
    try {
      return await open(path, "wx", 0o600);
    } catch (error) {
      if (errnoOf(error, "") !== "EEXIST") throw error;
      await sleep(lockPauseMs);
    }
  }
  throw failure(`${path} exists; remove it if no other command is changing them`);
}

function failure(why: string): BlanketError {
  return new BlanketError("CONFIG_INVALID", `cannot change the contexts, because ${why}.`);
}

/** Call this after the current context has changed. */
export function warnIfOverridden(): void {
  const name = ["BLANKET_URL", "BLANKET_CONTEXT", "BLANKET_TOKEN"].find((one) => process.env[one]);
  if (name) say(`blanket: warning: ${name} is set, and wins over the current context; unset it.`);
}
