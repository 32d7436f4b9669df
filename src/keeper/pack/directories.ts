import { isUtf8 } from "node:buffer";
import * as fs from "node:fs";

import { limits } from "../../core/limits.ts";
import { maskText } from "../../core/log/masker.ts";
import { modifiedAtOf, utimeOf } from "../../core/output/file-times.ts";
import { isSparse, withoutZeros } from "../../core/output/holes.ts";
import { parseResult, resultFileName, secretInResult } from "../../core/output/result.ts";
import { selectOutputs } from "../../core/output/select.ts";
import type { Manifest } from "../../core/pack/report.ts";
import { codeOf } from "../error-code.ts";
import type { ItemEnd } from "./item-runner.ts";

/** Gives each item a directory of its own, with a copy of the pack's uploads and inputs. */
interface Directories {
  open(index: number, attempt: number): string;
  /** Reads the item's result, checks its outputs, and deletes the other copies if unchanged. */
  collect(directory: string, end: ItemEnd): Promise<ItemEnd>;
  close(): void;
}

interface Copy {
  readonly path: Buffer;
  readonly made: fs.Stats;
}

export function createDirectories(
  root: string,
  manifest: Manifest,
  secrets: readonly string[],
): Directories {
  const originals = Buffer.from(`${root}/blanket.originals`);
  const names = fs.readdirSync(root, "buffer");
  fs.mkdirSync(originals);
  for (const name of names) fs.renameSync(below(Buffer.from(root), name), below(originals, name));
  let copies: readonly Copy[] = [];
  const { mode, gid } = fs.lstatSync(originals);
  /** An empty directory. Renaming it is much cheaper than deleting it and making another. */
  let spare: string | undefined;
  function keepIfEmpty(directory: string): void {
    const found = fs.lstatSync(directory);
    if (found.mode === mode && found.gid === gid && fs.readdirSync(directory).length === 0)
      spare = directory;
  }
  return {
    open(index, attempt) {
      const directory = `${root}/${index}`;
      if (attempt > 1 && spare !== directory)
        codeOf(() => fs.renameSync(directory, `${directory}@${attempt - 1}`));
      const empty = spare;
      spare = undefined;
      if (empty === undefined) fs.mkdirSync(directory);
      else fs.renameSync(empty, directory);
      if (names.length > 0) copies = copyTree(originals, Buffer.from(directory));
      return directory;
    },
    async collect(directory, exit) {
      if (names.length + manifest.outputs.length === 0) codeOf(() => keepIfEmpty(directory));
      if (spare !== undefined) return exit;
      let end = exit;
      let outputs: ReadonlySet<string> | undefined;
      try {
        end = withResult(exit, `${directory}/${resultFileName}`, secrets);
        if (end.kind === "success") outputs = await findOutputs(directory, manifest);
      } catch (error) {
        const reason = `the command succeeded, but ${maskText((error as Error).message, secrets)}`;
        if (exit.kind === "success")
          end = { kind: "error", reason, ...(end.result && { result: end.result }) };
      }
      for (const copy of copies)
        if (!outputs?.has(copy.path.toString())) codeOf(() => removeUnchanged(copy));
      codeOf(() => keepIfEmpty(directory));
      return end;
    },
    close() {
      for (const path of [originals, spare])
        if (path) codeOf(() => fs.rmSync(path, { recursive: true }));
    },
  };
}

/** Paths are bytes, because the name of an upload need not be UTF-8. */
function below(directory: Buffer, name: Buffer): Buffer {
  return Buffer.concat([directory, Buffer.from("/"), name]);
}

/**
 * Lists each directory after its contents. The originals are older than this process, so any write
 * changes the time of a copy.
 */
function copyTree(from: Buffer, to: Buffer): readonly Copy[] {
  return fs.readdirSync(from, "buffer").flatMap((name) => {
    const [source, path] = [below(from, name), below(to, name)];
    const found = fs.lstatSync(source);
    if (found.isDirectory()) fs.mkdirSync(path, found.mode | 0o700);
    else if (found.isSymbolicLink()) fs.symlinkSync(fs.readlinkSync(source, "buffer"), path);
    else if (isSparse(found)) copyWithHoles(source, path, found);
    else fs.copyFileSync(source, path, fs.constants.COPYFILE_FICLONE);
    const inside = found.isDirectory() ? copyTree(source, path) : [];
    fs.lutimesSync(path, found.atime, utimeOf(modifiedAtOf(found)));
    return inside.concat({ path, made: fs.lstatSync(path) });
  });
}

function copyWithHoles(from: Buffer, to: Buffer, { mode, size }: fs.Stats): void {
  const source = fs.openSync(from, "r");
  let copy: number | undefined;
  try {
    copy = fs.openSync(to, "wx", mode);
    const chunk = Buffer.allocUnsafe(256 * 1024);
    for (let offset = 0, length; (length = fs.readSync(source, chunk)) > 0; offset += length) {
      for (const piece of withoutZeros({ offset, bytes: chunk.subarray(0, length) })) {
        for (let done = 0; done < piece.bytes.length;)
          done += fs.writeSync(copy, piece.bytes, done, undefined, piece.offset + done);
      }
    }
    fs.ftruncateSync(copy, size);
  } finally {
    fs.closeSync(source);
    if (copy !== undefined) fs.closeSync(copy);
  }
}

function removeUnchanged({ path, made }: Copy): void {
  const now = fs.lstatSync(path);
  if (now.ino !== made.ino || now.dev !== made.dev) return;
  if (now.isDirectory()) fs.rmdirSync(path);
  else if (now.mtimeMs === made.mtimeMs && now.ctimeMs === made.ctimeMs) fs.unlinkSync(path);
}

function withResult(end: ItemEnd, path: string, secrets: readonly string[]): ItemEnd {
  const found = fs.lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return end;
  const { resultBytesMax } = limits;
  const bytes = found.isFile() && found.size <= resultBytesMax && fs.readFileSync(path);
  if (!bytes || !isUtf8(bytes)) {
    const rule = `a file with at most ${resultBytesMax} bytes of UTF-8`;
    throw new Error(`$BLANKET_OUTPUT is not ${rule}; pass other data in outputs`);
  }
  const text = new TextDecoder().decode(bytes);
  const masked = maskText(text, secrets);
  const reading = parseResult(masked);
  if (reading.kind === "problem") throw new Error(reading.reason);
  fs.unlinkSync(path);
  const warning = masked !== text && end.kind === "success" && { reason: secretInResult };
  return { ...end, ...warning, result: reading.result };
}

/**
 * The paths of the outputs, and of what they link to. The node packs those of all items at once, so
 * a file that it would refuse must fail its own item here.
 */
async function findOutputs(directory: string, manifest: Manifest): Promise<ReadonlySet<string>> {
  if (manifest.outputs.length === 0) return new Set();
  const { entries, unmatched } = await selectOutputs(manifest.outputs, {
    names: async (path) => fs.readdirSync(`${directory}/${path}`).toSorted(),
    isDirectory: async (path) => fs.lstatSync(`${directory}/${path}`).isDirectory(),
  });
  const missing = unmatched.find((pattern) => !manifest.optionalOutputs.includes(pattern));
  if (missing !== undefined) throw new Error(`no file matches the output "${missing}"`);
  const paths = new Set(entries.map(({ path }) => `${directory}/${path}`));
  for (const { path } of entries) {
    const target = fs.realpathSync.native(`${directory}/${path}`);
    const found = fs.statSync(target);
    const isPackable = found.isFile() || (found.isDirectory() && paths.has(target));
    if (!isPackable || !target.startsWith(`${directory}/`))
      throw new Error(`the output ${path} is not a regular file in the item's directory`);
    paths.add(target);
  }
  return paths;
}
