import { BlanketError, errnoOf, undefinedIf } from "../../core/errors.ts";

const advice: Readonly<Record<string, string>> = {
  ENOSPC: "the disk is full; free some space (running tasks continue)",
  EDQUOT: "the disk quota is exceeded; free some space (running tasks continue)",
  EROFS: "the file system is read-only; remount it as writable",
  EACCES: "permission denied; give the node's user write access",
  EPERM: "permission denied; give the node's user write access",
  EIO: "the disk reported an I/O error; check the system log",
  EMFILE: "too many open files; raise the limit with ulimit -n",
  ENFILE: "too many open files on this machine; raise the system-wide limit",
};

/** Wraps a file system error. A `BlanketError` is returned unchanged. */
export function diskFault(error: unknown, path: string): BlanketError {
  if (error instanceof BlanketError) return error;
  const errno = errnoOf(error);
  const why = advice[errno] ?? `the operation failed with ${errno}`;
  return new BlanketError("STORE_UNAVAILABLE", `${path}: ${why}.`, { path, errno }, error);
}

/** True if the path is missing or inaccessible, as opposed to a disk failure. */
export function isAbsence(error: unknown): boolean {
  return absences.has(errnoOf(error));
}

/** ELOOP: a link opened with O_NOFOLLOW; ENXIO: a socket; ENODEV: a device without a driver. */
const absences: ReadonlySet<string> = new Set([
  "ENOENT",
  "ENOTDIR",
  "ELOOP",
  "ENXIO",
  "ENODEV",
  "EACCES",
  "ENAMETOOLONG",
]);

/** For a file of the node's own: undefined only if it does not exist. */
export function ifExists<T>(path: string, read: Promise<T>): Promise<T | undefined> {
  return guarded(path, () => read.catch(undefinedIf("ENOENT", "ENOTDIR")));
}

/** For a path that a task controls: undefined unless the disk has failed. */
export function ifAccessible<T>(path: string, read: Promise<T>): Promise<T | undefined> {
  return read.catch((error: unknown) => {
    if (!isAbsence(error)) throw diskFault(error, path);
    return undefined;
  });
}

/** Runs a file system operation, and wraps its error. */
export async function guarded<T>(path: string, act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    throw diskFault(error, path);
  }
}
