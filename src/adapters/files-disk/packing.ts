import { lstat, readFile } from "node:fs/promises";

import { createOmissionList, parseOmissions, type Omissions } from "../../archive/omissions.ts";
import { limits } from "../../core/limits.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Files } from "../../ports/files.ts";
import type { Log } from "../../ports/log.ts";
import { archiveEntries } from "./archive-entries.ts";
import { diskFault, isAbsence } from "./fault.ts";
import { hasLiveLog, omissionsPath } from "./live-files.ts";
import { withLiveEntries } from "./live-results.ts";
import { tarBytesOf } from "./tar-bytes.ts";
import type { TaskDirectories } from "./task-directories.ts";

/** Packs and unpacks task directories. Both are rare, so their code is loaded on first use. */
export function createPacking(
  { clock, log }: { readonly clock: Clock; readonly log: Log },
  directories: TaskDirectories,
): Pick<Files, "pack" | "tarBytes" | "unpack"> {
  return {
    async pack(id, attempt) {
      const path = directories.pathOf(id, attempt);
      if (!hasLiveLog(path) && !(await isDirectory(path))) return undefined;
      const { packArchive } = await import("../../archive/pack.ts");
      const omitted = createOmissionList();
      const notCopied = parseOmissions(await readFile(omissionsPath(path), "utf8").catch(() => ""));
      if (notCopied !== undefined) omitted.addAll(notCopied);
      return packArchive(withLiveEntries(path, archiveEntries(path, omitted.add)), () =>
        logged(log, id, omitted.result()),
      );
    },
    async tarBytes(id, attempt) {
      const until = clock.monotonic() + limits.archiveMeasureMsMax;
      const isLate = () => clock.monotonic() >= until;
      // Packing reports read errors.
      return tarBytesOf(directories.pathOf(id, attempt), isLate).catch(() => undefined);
    },
    async unpack(id, archive, quota) {
      const { unpackEntries } = await import("../../archive/unpack.ts");
      const { readBoundedTarball } = await import("../../archive/bounded.ts");
      const path = directories.pathOf(id);
      try {
        await unpackEntries(readBoundedTarball(archive, quota), path, { isStrict: true });
      } catch (error) {
        throw diskFault(error, path);
      }
    },
  };
}

/** A tarball for the node's own archive has no client that could report its omissions. */
function logged(log: Log, task: string, omissions: Omissions | undefined): Omissions | undefined {
  if (omissions === undefined) return undefined;
  const { count, lost, named } = omissions;
  const paths = named.slice(0, pathsLoggedMax).map(({ path }) => path);
  log[lost > 0 ? "warn" : "info"]("left files out of a tarball", { task, count, lost, paths });
  return omissions;
}

const pathsLoggedMax = 20;

async function isDirectory(path: string): Promise<boolean> {
  try {
    return (await lstat(path)).isDirectory();
  } catch (error) {
    if (isAbsence(error)) return false;
    throw diskFault(error, path);
  }
}
