// Compares what the task left, and what is in the directory now, with what was sent.

import { statSync, type Stats } from "node:fs";
import { posix } from "node:path";

import { localAccessOf } from "../../archive/local-script.ts";
import { bytesOf } from "../../archive/name-bytes.ts";
import type { Client } from "../../client/client.ts";
import { isGitIndex, isGitObject } from "../../client/files/git-files.ts";
import { hashOf, hashOfStream, linkText } from "../../client/files/local-tree.ts";
import { isExecutable, readUnchanged } from "../../client/uploads/local-file.ts";
import { orUndefined } from "../../core/errors.ts";
import { modifiedAtOf } from "../../core/output/file-times.ts";
import type { Change } from "../../core/output/merge-action.ts";
import type { Arrival } from "./local-copies.ts";
import { type InputFile, isAsSeen, isUnchanged, type Origins } from "./origins.ts";

export interface Comparer {
  /** Whether the file at `place` has the content that was sent as `path`. False if unknown. */
  hasSentContent(path: string, place: string, found: Stats): Promise<boolean>;
  /** What the task did to an input that has arrived at `place`. */
  byTask(path: string, arrival: Arrival, place: string, found: Stats): Promise<Change>;
  /** What has happened to a path in the directory since the inputs were listed. */
  byUser(path: string, found: Stats | undefined): Promise<Change>;
}

export function createComparer(
  client: Pick<Client, "uploadedFile">,
  id: string,
  directory: string,
  origins: Origins,
): Comparer {
  const { inputs, inPlace, treesInPlace, scannedAt } = origins;
  const hashes = new Map<string, string | undefined>();

  /** Once the user has changed the local file, only the cluster has what was sent. */
  async function sentHash(path: string, { local }: InputFile): Promise<string | undefined> {
    const read = async () =>
      isUnchanged(local) ? readUnchanged(local.path, local.seen) : client.uploadedFile(id, path);
    if (!hashes.has(path)) {
      // For any reason that it is unavailable, the file counts as changed, which loses nothing.
      const hash = read().then((chunks) => hashOfStream(path, chunks));
      hashes.set(path, await hash.catch(() => undefined));
    }
    return hashes.get(path);
  }

  async function hasSentContent(path: string, place: string, found: Stats): Promise<boolean> {
    const input = inputs.get(path);
    if (input?.kind !== "file" || !found.isFile()) return false;
    if (found.size !== input.local.seen.size && !isGitIndex(path)) return false;
    if (isGitObject(path)) return true;
    const hash = await sentHash(path, input);
    return hash !== undefined && hash === (await hashOf(place, found).catch(() => undefined));
  }

  async function byTask(path: string, arrival: Arrival, place: string, found: Stats) {
    const input = inputs.get(path);
    if (input?.kind === "link" && found.isSymbolicLink())
      return isSentLink(path, input.target, linkText(place)) ? "untouched" : "changed";
    if (input?.kind !== "file" || hasOtherMode(input, arrival)) return "changed";
    if (!(await hasSentContent(path, place, found))) return "changed";
    return isTouched(input, arrival) ? "touched" : "untouched";
  }

  async function fileByUser(path: string, input: InputFile, found: Stats): Promise<Change> {
    const place = `${directory}/${path}`;
    // `-f LINK` sends the file behind the link.
    const behind = found.isSymbolicLink() ? orUndefined(() => statSync(bytesOf(place))) : found;
    if (isAsSeen(behind, input.local.seen)) return "untouched";
    const access = localAccessOf(place, found.mode);
    if (access.isExecutable !== input.isExecutable || access.closedBits !== input.closedBits)
      return "changed";
    return (await hasSentContent(path, place, found)) ? "touched" : "changed";
  }

  async function byUser(path: string, found: Stats | undefined): Promise<Change> {
    const input = inPlace.get(path);
    if (found === undefined) return changedIf(input !== undefined);
    const isRecent = isAfter(found, scannedAt);
    switch (input?.kind) {
      case undefined:
        return changedIf(isRecent && treesInPlace.some((tree) => isBelow(path, tree)));
      case "directory":
        return changedIf(!found.isDirectory());
      case "link":
        if (!found.isSymbolicLink()) return "changed";
        return changedIf(isRecent && linkText(`${directory}/${path}`) !== input.target);
      case "file":
        return fileByUser(path, input, found);
    }
  }

  return { hasSentContent, byTask, byUser };
}

/** Whether something was written, created or renamed after a time in whole milliseconds. */
export function isAfter({ ctimeMs }: Pick<Stats, "ctimeMs">, time: number): boolean {
  return Math.floor(ctimeMs) > time;
}

function changedIf(isChanged: boolean): Change {
  return isChanged ? "changed" : "untouched";
}

/** Results that were stored without times may also have lost the executable bit. */
function hasOtherMode(input: InputFile, { isExecutable: hasBit, modifiedAt }: Arrival): boolean {
  return input.isExecutable ? !hasBit && modifiedAt !== undefined : hasBit === true;
}

/** An earlier time is no sign, because a node moves back those that are ahead of its clock. */
function isTouched(input: InputFile, { closedBits = 0, modifiedAt = 0 }: Arrival): boolean {
  return (closedBits & ~input.closedBits) !== 0 || modifiedAt > modifiedAtOf(input.local.seen);
}

export function isBelow(path: string, directory: string): boolean {
  return directory === "." || path.startsWith(`${directory}/`);
}

/** A task's directory may have the shortened text of a link, so that `./a` comes back as `a`. */
function isSentLink(path: string, sent: string, target: string): boolean {
  const from = posix.join("/", posix.dirname(path));
  return target === sent || target === (posix.relative(from, posix.resolve(from, sent)) || ".");
}

/** Whether two files or two links have the same content. */
export async function isSame(a: string, aStats: Stats, b: string, bStats: Stats): Promise<boolean> {
  if (aStats.isSymbolicLink() && bStats.isSymbolicLink()) return linkText(a) === linkText(b);
  if (!aStats.isFile() || !bStats.isFile()) return false;
  if (aStats.size !== bStats.size && !isGitIndex(a)) return false;
  if (isExecutable(aStats) !== isExecutable(bStats)) return false;
  if (isGitObject(a)) return true;
  // The user may be removing it, or may have made it unreadable.
  return (await hashOf(a, aStats)) === (await hashOf(b, bStats).catch(() => undefined));
}
