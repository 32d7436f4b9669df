import { realpathSync } from "node:fs";
import { dirname } from "node:path";

import { ownDirectory, readRecord, readRelease } from "../config/installed.ts";
import { machineKey, thisMachine } from "../config/machine.ts";
import { orUndefined } from "../core/errors.ts";
import { limits } from "../core/limits.ts";
import type { Build, Installation } from "../core/membership/build.ts";
import { commit } from "../core/version.ts";

export function ownBuild(): Build {
  const release = readRelease(ownDirectory);
  return {
    commit: isShortText(release?.commit) ? release.commit : commit,
    arch: process.arch,
    ...(isShortText(release?.build) && { hash: release.build }),
  };
}

/**
 * Undefined unless `blanket add` manages the node with this data directory. Read it anew for each
 * use, because the installer changes the record while the node runs.
 */
export function readInstallation(
  dataDirectory: string,
  prefix = dirname(ownDirectory),
): Installation | undefined {
  const record = readRecord(prefix);
  if (!record || realPath(record.dataDirectory) !== realPath(dataDirectory)) return undefined;
  const { destination, previous } = record;
  return {
    machine: machineKey(thisMachine()),
    ...(isShortText(destination) && { destination }),
    ...(isShortText(previous) && { previous }),
  };
}

function realPath(path: string): string {
  return orUndefined(() => realpathSync.native(path)) ?? path;
}

/** A person may have edited the file, and peers reject a member with a malformed field. */
function isShortText(value: unknown): value is string {
  return typeof value === "string" && value.length <= limits.memberTextMax;
}
