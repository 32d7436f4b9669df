/** Keeps V8's compiled code between runs. Every failure here only makes the next start slower. */
import { absolute, homeOf } from "../../config/places.ts";
import { orUndefined } from "../../core/errors.ts";

const fs = process.getBuiltinModule("node:fs");
const { dirname } = process.getBuiltinModule("node:path");

interface Entry {
  /** The modules in `source`, in order. */
  readonly ids: readonly string[];
  readonly source: string;
  /** The indexes of the modules that had run when `code` was taken. */
  readonly compiled: readonly number[];
  readonly code?: Uint8Array | undefined;
}

export interface CodeCache {
  /** Ignores a file that is damaged, or that another user could have written. */
  read(name: string): Entry | undefined;
  write(name: string, entry: Entry): void;
}

/** Enough for every command of one build. Older builds leave their files behind. */
const filesMax = 100;
/** Windows reports the owner 0 and an open mode for every file. Its profiles are private. */
const isWindows = process.platform === "win32";
const ownId = process.geteuid?.() ?? 0;

/** Creates the directory. Returns undefined if there is none that belongs to this user. */
export function cacheDirectory(environment: NodeJS.ProcessEnv): string | undefined {
  const { XDG_CACHE_HOME, NODE_DISABLE_COMPILE_CACHE } = environment;
  if (NODE_DISABLE_COMPILE_CACHE) return undefined;
  const home = homeOf(environment);
  const cache = (!isWindows && XDG_CACHE_HOME) || (home ? `${home}/.cache` : "");
  const directory = `${cache}/blanket/compiled`;
  // Under sudo, HOME may be that of another user.
  const isOwn = () => [cache, `${cache}/blanket`, directory].every(makeOwn);
  return absolute(cache) && orUndefined(isOwn) ? directory : undefined;
}

function makeOwn(path: string): boolean {
  const found = fs.statSync(path, { throwIfNoEntry: false });
  if (found !== undefined) return found.uid === ownId;
  if (!makeOwn(dirname(path)) && fs.statSync(dirname(path)).uid !== 0) return false;
  // With `recursive`, Node.js retries forever where mkdir fails with ENOENT, as in /proc.
  fs.mkdirSync(path, { mode: 0o700 });
  return true;
}

/** `build` must change with the image and with Node.js. V8 checks its own flags. */
export function createCodeCache(directory: string | undefined, build: string): CodeCache {
  if (directory === undefined) return { read: () => undefined, write: () => undefined };
  const pathOf = (name: string) => `${directory}/${name}-${build}.code`;
  return {
    read: (name) => orUndefined(() => decode(readPrivate(pathOf(name)), build)),
    write(name, entry) {
      const temporary = `${pathOf(name)}.${process.pid}`;
      try {
        fs.writeFileSync(temporary, encode(entry, build), { flag: "wx", mode: 0o600 });
        fs.renameSync(temporary, pathOf(name));
        removeOld(directory);
      } catch {
        orUndefined(() => fs.unlinkSync(temporary));
      }
    },
  };
}

function readPrivate(path: string): Buffer {
  const file = fs.openSync(path, fs.constants.O_NOFOLLOW | fs.constants.O_NONBLOCK);
  try {
    const { uid, mode, size } = fs.fstatSync(file);
    if (uid !== ownId || (!isWindows && (mode & 0o077) !== 0)) throw new Error("not private");
    const bytes = Buffer.allocUnsafe(size);
    return bytes.subarray(0, fs.readSync(file, bytes, 0, size, 0));
  } finally {
    fs.closeSync(file);
  }
}

function removeOld(directory: string): void {
  const files = fs
    .readdirSync(directory)
    .filter((name) => /\.code(?:\.\d+)?$/.test(name))
    .map((name) => `${directory}/${name}`);
  if (files.length <= filesMax) return;
  const newestFirst = files
    .map((path) => ({ path, at: fs.lstatSync(path).mtimeMs }))
    .toSorted((a, b) => b.at - a.at);
  for (const { path } of newestFirst.slice(filesMax)) fs.unlinkSync(path);
}

interface Head extends Pick<Entry, "ids" | "compiled"> {
  readonly build: string;
  readonly sourceBytes: number;
}

/**
 * A line of JSON, the source and the code, all twice. V8 may crash on damaged code, and comparing
 * two copies is faster than loading Node's modules for a checksum.
 */
function encode({ ids, compiled, source, code = Buffer.of() }: Entry, build: string): Buffer {
  const head: Head = { build, ids, compiled, sourceBytes: Buffer.byteLength(source) };
  const text = Buffer.from(`${JSON.stringify(head)}\n${source}`);
  return Buffer.concat([text, code, text, code]);
}

function decode(bytes: Buffer, build: string): Entry | undefined {
  const half = bytes.length >> 1;
  if (!bytes.subarray(0, half).equals(bytes.subarray(half))) return undefined;
  const start = bytes.indexOf(10) + 1;
  const head = JSON.parse(bytes.toString("utf8", 0, start)) as Head;
  if (head.build !== build) return undefined;
  const end = start + head.sourceBytes;
  const code = end < half ? bytes.subarray(end, half) : undefined;
  return {
    ids: head.ids,
    compiled: head.compiled,
    source: bytes.toString("utf8", start, end),
    code,
  };
}
