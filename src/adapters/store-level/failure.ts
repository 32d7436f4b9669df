import { BlanketError } from "../../core/errors.ts";

/** LevelDB reports the `strerror` text instead of the errno. */
const errnoOfSentence: readonly (readonly [sentence: string, errno: string])[] = [
  ["No space left on device", "ENOSPC"],
  ["Disk quota exceeded", "EDQUOT"],
  ["Input/output error", "EIO"],
  ["Read-only file system", "EROFS"],
  ["Permission denied", "EACCES"],
  ["Operation not permitted", "EPERM"],
  ["Too many open files", "EMFILE"],
  ["No such file or directory", "ENOENT"],
  ["Not a directory", "ENOTDIR"],
  ["Is a directory", "EISDIR"],
  ["File too large", "EFBIG"],
  ["Stale file handle", "ESTALE"],
];

const adviceOfErrno: ReadonlyMap<string, string> = new Map([
  ["ENOSPC", "the disk is full, so free some space"],
  ["EDQUOT", "the disk quota is exceeded, so free some space"],
  ["EIO", "check the kernel log for disk errors"],
  ["EROFS", "remount the file system as writable"],
  ["EACCES", "give this user read and write access, or choose another directory with --data"],
  ["EPERM", "give this user read and write access, or choose another directory with --data"],
  ["EMFILE", "raise the open file limit with `ulimit -n`"],
  ["EEXIST", "a file is in the way, so choose another directory with --data"],
  ["ENOTDIR", "a file is in the way, so choose another directory with --data"],
]);

const corruptAdvice =
  "its files are damaged or belong to another program, so restore them from a backup, or move them away to start with an empty database";

const unreadableAdvice =
  "some of its data is unreadable, so restart the node to continue without that data";

const locklessAdvice =
  "locking failed, probably because the file system has no locks, so choose a directory on a local disk with --data, and link only its results/ to a shared file system";

/** Every failure to lock is LEVEL_LOCKED. Only EAGAIN and EACCES mean another owner (fcntl(2)). */
const lockIsHeld =
  /(?:already held by process|Resource temporarily unavailable|Permission denied)$/;

const otherAdvice = "fix the cause, or choose another directory with --data";

export function isCorruption(error: unknown): boolean {
  return rootOf(error).code === "LEVEL_CORRUPTION";
}

/** True if database files are damaged or missing, as they are after an interrupted repair. */
export function isIncomplete(error: unknown): boolean {
  return isCorruption(error) || errnoOf(error) === "ENOENT";
}

export function openFailure(directory: string, error: unknown): BlanketError {
  const { code, message } = rootOf(error);
  const isOfLock = code === "LEVEL_LOCKED";
  if (isOfLock && lockIsHeld.test(message)) return lockedFailure(directory, error);
  const errno = errnoOf(error);
  const advice = isOfLock ? locklessAdvice : adviceOf(errno, error, corruptAdvice);
  return new BlanketError(
    "STORE_UNREADABLE",
    `Cannot open the database in ${directory} (${message}); ${advice}.`,
    { directory, errno },
    error,
  );
}

/** `cause` is undefined if this process itself holds the database. */
export function lockedFailure(directory: string, cause?: unknown): BlanketError {
  return new BlanketError(
    "STORE_LOCKED",
    `The database in ${directory} is in use by another process, probably a running node; stop that process, or choose another directory with --data.`,
    { directory },
    cause,
  );
}

/** The error that all reads and writes get until the database is reopened. */
export function operationFailure(directory: string, error: unknown): BlanketError {
  const errno = errnoOf(error);
  const advice = adviceOf(errno, error, unreadableAdvice);
  return new BlanketError(
    "STORE_UNAVAILABLE",
    `The database in ${directory} failed (${rootOf(error).message}); ${advice}.`,
    { directory, errno },
    error,
  );
}

function adviceOf(errno: string | null, error: unknown, ifCorrupt: string): string {
  const known = errno === null ? undefined : adviceOfErrno.get(errno);
  return known ?? (isCorruption(error) ? ifCorrupt : otherAdvice);
}

/** The errno name, such as `ENOSPC`, or null if the cause is not a system error. */
function errnoOf(error: unknown): string | null {
  const { code, message } = rootOf(error);
  if (code !== undefined && /^E[A-Z0-9]+$/.test(code)) return code;
  return errnoOfSentence.find(([sentence]) => message.includes(sentence))?.[1] ?? null;
}

/** abstract-level wraps open errors, so use the innermost cause. */
function rootOf(error: unknown): { readonly code: string | undefined; readonly message: string } {
  let root = error;
  while (root instanceof Error && root.cause !== undefined) root = root.cause;
  if (!(root instanceof Error)) return { code: undefined, message: String(root) };
  const code = "code" in root && typeof root.code === "string" ? root.code : undefined;
  return { code, message: root.message };
}
