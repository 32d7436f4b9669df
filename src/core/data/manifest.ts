// The list of a version's files. @see docs/data-reference.md#the-manifest

import { BlanketError, orUndefined } from "../errors.ts";
import { hasNul, hasRawText, shownName } from "../file-name.ts";
import { exceedsBytes } from "../input/text.ts";
import { limits } from "../limits.ts";
import { partBytesMax } from "../output/upload-path.ts";
import { firstPassing } from "../sorted-list.ts";

/** A file, or an empty directory, whose path ends with `/` and whose content is empty. */
export interface DataFile {
  /** See `core/file-name.ts` for names that are not UTF-8. */
  readonly path: string;
  readonly sizeBytes: number;
  readonly isExecutable: boolean;
  readonly sha256: string;
}

/** Decodes a line only when it is asked for, so that millions of files fit in memory. */
export interface Manifest {
  /** The number of entries, which are sorted by path. */
  readonly length: number;
  /** Without directories. */
  readonly files: number;
  readonly bytes: number;
  at(index: number): DataFile;
  /** The index of the first entry whose path does not sort before this one. */
  indexFrom(path: string): number;
  /** The indexes of the entries that have this content. */
  withContent(sha256: string): Iterable<number>;
}

/** The one entry that stands for all with this content in a transfer. */
export function leaderOf(manifest: Manifest, sha256: string): number | undefined {
  const [index] = manifest.withContent(sha256);
  return index;
}

export const manifestHeader = "blanket-manifest 1\n";

export function manifestLine({ sha256, sizeBytes, isExecutable, path }: DataFile): string {
  return `${sha256} ${sizeBytes} ${isExecutable ? 755 : 644} ${JSON.stringify(path)}\n`;
}

export function isDirectory({ path }: DataFile): boolean {
  return path.endsWith("/");
}

/** The index of the entry with exactly this path. */
export function indexOfPath(manifest: Manifest, path: string): number | undefined {
  const index = manifest.indexFrom(path);
  return index < manifest.length && manifest.at(index).path === path ? index : undefined;
}

/** @throws UPLOAD_TOO_LARGE */
export function assertFileCount(entries: number): void {
  const filesMax = limits.dataFilesMax;
  if (entries <= filesMax) return;
  const message = `a data set can have at most ${filesMax.toLocaleString("en-US")} files; split it, or pack small files into archives.`;
  throw new BlanketError("UPLOAD_TOO_LARGE", message, { filesMax });
}

const newline = 10;
const linePattern = /^([0-9a-f]{64}) (0|[1-9]\d{0,14}) (644|755) (".*")$/s;
/** About 20 ms of work. */
const linesPerPause = 10_000;
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * Checks every line, and calls `pause` now and then.
 * @throws UPLOAD_INVALID, UPLOAD_TOO_LARGE
 */
export async function parseManifest(
  text: Uint8Array,
  pause: () => Promise<void>,
): Promise<Manifest> {
  const starts = lineStarts(text);
  const length = starts.length - 1;
  const at = (index: number): DataFile =>
    parseLine(text.subarray(starts[index], (starts[index + 1] ?? 0) - 1), index);
  const contents = createContentIndex(text, starts);
  const checkOrder = createOrderCheck();
  let files = 0;
  let bytes = 0;
  for (let index = 0; index < length; index += 1) {
    if (index % linesPerPause === linesPerPause - 1) await pause();
    const file = at(index);
    const twin = contents.add(file.sha256, index);
    const problem =
      pathProblem(file) ??
      checkOrder(file.path) ??
      (twin !== undefined && at(twin).sizeBytes !== file.sizeBytes
        ? "has the hash of a file of another size"
        : undefined);
    if (problem !== undefined)
      throw invalid(`the path ${JSON.stringify(shownName(file.path).slice(0, 200))} ${problem}`);
    if (!isDirectory(file)) files += 1;
    bytes += file.sizeBytes;
  }
  return {
    length,
    files,
    bytes,
    at,
    indexFrom: (path) => firstPassing(0, length, (index) => at(index).path >= path),
    withContent: contents.find,
  };
}

/** The offset of each entry, and then the end of the text. */
function lineStarts(text: Uint8Array): Uint32Array {
  const header = String.fromCodePoint(...text.subarray(0, manifestHeader.length));
  if (header !== manifestHeader) throw invalid(`its first line is not "${manifestHeader.trim()}"`);
  if (text.at(-1) !== newline) throw invalid("its last line has no end");
  const starts: number[] = [];
  for (let end = text.indexOf(newline); end !== -1; end = text.indexOf(newline, end + 1)) {
    assertFileCount(starts.length);
    starts.push(end + 1);
  }
  return Uint32Array.from(starts);
}

function parseLine(line: Uint8Array, index: number): DataFile {
  const file = orUndefined(() => {
    const [, sha256 = "", size, mode, path = ""] = linePattern.exec(decoder.decode(line)) ?? [];
    const sizeBytes = Number(size);
    return { path: JSON.parse(path) as string, sizeBytes, isExecutable: mode === "755", sha256 };
  });
  if (file === undefined) throw invalid(`line ${index + 2} is not SHA256 SIZE MODE "PATH"`);
  return file;
}

function pathProblem(file: DataFile): string | undefined {
  const { path, sizeBytes } = file;
  if (isDirectory(file) && sizeBytes > 0) return "is a directory, but has a size";
  if (hasNul(path) || hasRawText(path) || /\p{Surrogate}/u.test(path))
    return "has a character that no name can have";
  // A raw byte is written as three characters.
  const sized = path.replaceAll(/\0../g, "_");
  if (exceedsBytes(sized, limits.dataPathBytesMax))
    return `is longer than ${limits.dataPathBytesMax} bytes`;
  for (const name of sized.replace(/\/$/, "").split("/")) {
    if (name === "" || name === "." || name === "..") return "is not a plain relative path";
    if (exceedsBytes(name, partBytesMax)) return `has a name longer than ${partBytesMax} bytes`;
  }
  return undefined;
}

/** Returns what is wrong with each path, given those before it. */
function createOrderCheck(): (path: string) => string | undefined {
  /** The last path, after the earlier ones with which it starts. */
  const prefixes: string[] = [];
  return (path) => {
    const last = prefixes.at(-1);
    if (last !== undefined && path <= last) return "is repeated, or is not in sorted order";
    while (!path.startsWith(prefixes.at(-1) ?? "")) prefixes.pop();
    if (prefixes.some((file) => path[file.length] === "/")) return "is inside a file";
    prefixes.push(path);
    return undefined;
  };
}

/** A hash table with open addressing. A `Map` would take more memory than the text itself. */
function createContentIndex(text: Uint8Array, starts: Uint32Array) {
  const none = -1;
  const slots = new Int32Array(2 * starts.length).fill(none);
  /** For each entry, the one before it with the same content. */
  const earlier = new Int32Array(starts.length);

  function hasContent(index: number, sha256: string): boolean {
    const start = starts[index] ?? 0;
    for (let digit = 0; digit < sha256.length; digit += 1)
      if (text[start + digit] !== sha256.codePointAt(digit)) return false;
    return true;
  }

  function slotOf(sha256: string): number {
    let slot = Number.parseInt(sha256.slice(0, 12), 16) % slots.length;
    while (slots[slot] !== none && !hasContent(slots[slot] ?? 0, sha256))
      slot = (slot + 1) % slots.length;
    return slot;
  }

  return {
    /** Returns an earlier entry with the same content. */
    add(sha256: string, index: number): number | undefined {
      const slot = slotOf(sha256);
      const twin = slots[slot] ?? none;
      earlier[index] = twin;
      slots[slot] = index;
      return twin === none ? undefined : twin;
    },
    *find(sha256: string): Generator<number> {
      for (
        let index = slots[slotOf(sha256)] ?? none;
        index !== none;
        index = earlier[index] ?? none
      )
        yield index;
    },
  };
}

function invalid(problem: string): BlanketError {
  return new BlanketError("UPLOAD_INVALID", `the manifest of the data set is invalid: ${problem}.`);
}
