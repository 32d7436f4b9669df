// What a download must know about the files in a `.git` directory. See gitformat-index(5).

import { orUndefined } from "../../core/errors.ts";

/** The outermost `.git` directory that has this path in it. */
export function repositoryOf(path: string): string | undefined {
  return /^(?:.*?\/)??\.git(?=\/)/s.exec(path)?.[0];
}

/** Such a file is named after its content. Git may renew its time, but never changes it. */
export function isGitObject(path: string): boolean {
  const name = /\/objects\/(?:[\da-f]{2}\/[\da-f]{38,62}|pack\/pack-[\da-f]+\.(?:pack|idx))$/;
  return name.test(path) && repositoryOf(path) !== undefined;
}

export function isGitIndex(path: string): boolean {
  return path.endsWith("/index") && repositoryOf(path) !== undefined;
}

/** The lengths of SHA-1 and SHA-256. An index does not say which one it uses. */
const hashLengths = [20, 32];
const headerBytes = 12;
const statBytes = 40;
const modeOffset = 24;
const extendedFlag = 0x4000;
const cacheExtensions = new Set(["TREE", "UNTR", "FSMN", "EOIE", "IEOT"]);

/**
 * An index without the times and inode numbers that `git status` rewrites. Anything that is not an
 * index is returned as it is.
 */
export function withoutStatCache(index: Buffer): Buffer {
  if (index.toString("latin1", 0, 4) !== "DIRC") return index;
  for (const hashBytes of hashLengths) {
    const parts = orUndefined(() => stagedParts(index, hashBytes));
    if (parts !== undefined) return Buffer.concat(parts);
  }
  return index;
}

/** Returns undefined, or throws, unless the entries and extensions end at the checksum. */
function stagedParts(index: Buffer, hashBytes: number): Buffer[] | undefined {
  const isCompressed = index.readUInt32BE(4) === 4;
  const parts = [index.subarray(0, headerBytes)];
  let at = headerBytes;
  for (let left = index.readUInt32BE(8); left > 0; left -= 1) {
    const flagsAt = at + statBytes + hashBytes;
    let nameAt = flagsAt + (index.readUInt16BE(flagsAt) & extendedFlag ? 4 : 2);
    // Version 4 starts a name with a number of variable length, and has no padding.
    for (let hasMore = isCompressed; hasMore; nameAt += 1) hasMore = index.readUInt8(nameAt) > 127;
    const end = index.indexOf(0, nameAt) + 1;
    if (end === 0) return undefined;
    parts.push(index.subarray(at + modeOffset, at + modeOffset + 4));
    parts.push(index.subarray(at + statBytes, end));
    at = isCompressed ? end : at + Math.ceil((end - at) / 8) * 8;
  }
  const checksumAt = index.length - hashBytes;
  while (at < checksumAt) {
    const end = at + 8 + index.readUInt32BE(at + 4);
    const name = index.toString("latin1", at, at + 4);
    if (!cacheExtensions.has(name)) parts.push(index.subarray(at, end));
    at = end;
  }
  return at === checksumAt ? parts : undefined;
}
