// One copy of a pack's inputs, which passes from item to item. After an item, one `lstat` for each
// entry finds its changes. Those move out, and the originals replace them.
// @see docs/protocol.md#packs

import * as fs from "node:fs";

import { modifiedAtOf, utimeOf } from "../../core/output/file-times.ts";
import { isSparse, withoutZeros } from "../../core/output/holes.ts";
import { changesBytesMax, changesLine, changesName } from "../../core/pack/changes.ts";
import { originalsName } from "../../core/pack/report.ts";
import { codeOf } from "../error-code.ts";

/** These stay with an item even if it has not changed them. */
export interface Outputs {
  readonly paths: readonly string[];
  /** An output may then be reached through any link of the inputs. */
  readonly hasLinks: boolean;
}

interface InputCopies {
  /** Makes the copy the item's directory. */
  lend(index: number, attempt: number): void;
  /** If that fails, the item keeps its whole directory, and the next one gets a new copy. */
  takeBack(outputs: Outputs): void;
  close(): void;
}

/** A string is faster, but only bytes can hold every name. */
type Place = string | Buffer;

type Stamp = Pick<fs.Stats, "ino" | "mode" | "gid" | "size" | "mtimeMs" | "ctimeMs">;

interface Copy {
  /** Relative, with one character for each byte. */
  readonly path: string;
  /** The same for system calls, with the copy as the current directory. */
  readonly place: Place;
  made: Stamp;
  /** Set for a directory, by name. */
  children: ReadonlyMap<string, Copy> | undefined;
}

interface Difference {
  /** What goes to the item's directory. */
  readonly moved: string[];
  readonly hidden: string[];
  readonly same: string[];
  /** The copies to make again. */
  readonly stale: Copy[];
  /** The directories that have changed or are above a change, innermost first. */
  readonly touched: (readonly [Copy, fs.Stats])[];
}

export function createInputCopies(root: string): InputCopies {
  const originals = `${root}/${originalsName}`;
  const spare = `${root}/blanket.spare`;
  const journal = `${root}/${changesName}`;
  let tree: Copy | undefined;
  let lent: Copy | undefined;
  let last: Difference | undefined;
  let borrower = 0;
  let journalBytes = 0;

  function renew(): Copy {
    if (tree && last && codeOf(() => last && repair(originals, spare, last))) tree = undefined;
    last = undefined;
    if (tree !== undefined) return tree;
    // An item may have left a directory that this user cannot empty.
    if (codeOf(() => fs.rmSync(spare, { recursive: true, force: true })))
      fs.renameSync(spare, `${spare}.${performance.now()}`);
    const copy = copyTree(originals, spare, "");
    awaitNextTick(spare);
    return copy;
  }

  function separate(directory: string, outputs: Outputs): void {
    const top = fs.lstatSync(directory);
    if (lent?.made.mode !== top.mode || !isSameDirectory(lent, top)) return;
    process.chdir(directory);
    const difference = compare(lent, outputs);
    if (difference.moved.length + difference.stale.length + difference.touched.length === 0) {
      fs.renameSync(directory, spare);
    } else {
      const line = changesLine(borrower, difference);
      journalBytes += Buffer.byteLength(line);
      if (journalBytes > changesBytesMax) return;
      // The line is also true of the whole directory, in case the rest fails.
      fs.appendFileSync(journal, line);
      moveOut(directory, spare, difference);
      last = difference;
    }
    tree = lent;
  }

  // Early, so that it does not count as the time of the first item. `lend` reports a failure.
  codeOf(() => (tree = renew()));
  return {
    lend(index, attempt) {
      if (attempt > 1 && journalBytes > 0) fs.appendFileSync(journal, changesLine(index));
      lent = renew();
      tree = undefined;
      fs.renameSync(spare, `${root}/${index}`);
      borrower = index;
    },
    takeBack(outputs) {
      const directory = `${root}/${borrower}`;
      // The item may have deleted its directory, and none would mean that it changed nothing.
      if (codeOf(() => separate(directory, outputs)) === "ENOENT")
        codeOf(() => fs.mkdirSync(directory));
    },
    close: () => void codeOf(() => fs.rmSync(spare, { recursive: true })),
  };
}

/** Compares the current directory with what was copied there. */
function compare(tree: Copy, { paths, hasLinks }: Outputs): Difference {
  const found: Difference = { moved: [], hidden: [], same: [], stale: [], touched: [] };
  const outputs = new Set(paths.map((path) => Buffer.from(path).toString("latin1")));

  /** Returns whether the item's directory needs anything for this entry. */
  function visit(copy: Copy): boolean {
    const { path } = copy;
    const now = fs.lstatSync(copy.place, ifPresent);
    const isSame = now !== undefined && isUnchanged(copy.made, now);
    if (now && isSameDirectory(copy, now)) {
      const isTouched = visitInside(copy, isSame) || !isSame || outputs.has(path);
      if (isTouched) found.touched.push([copy, now]);
      return isTouched;
    }
    if (isSame && !outputs.has(path) && !(hasLinks && now.isSymbolicLink())) return false;
    found.stale.push(copy);
    (isSame ? found.same : found.hidden).push(path);
    if (now) found.moved.push(path);
    return true;
  }

  function visitInside({ path, place, children }: Copy, hasSameNames: boolean): boolean {
    for (const name of hasSameNames ? [] : fs.readdirSync(place, "latin1"))
      if (!children?.has(name)) found.moved.push(below(path, name));
    let isTouched = false;
    for (const child of children?.values() ?? []) isTouched = visit(child) || isTouched;
    return isTouched;
  }

  // Each rename changes the stamp of the top directory.
  visitInside(tree, false);
  return found;
}

const ifPresent = { throwIfNoEntry: false } as const;

/** A program can restore a file's modification time, but not its change time. */
function isUnchanged(made: Stamp, now: fs.Stats): boolean {
  const hasSameTimes = now.ctimeMs === made.ctimeMs && now.mtimeMs === made.mtimeMs;
  return hasSameTimes && now.ino === made.ino && now.size === made.size && now.mode === made.mode;
}

/** Its entries are compared one by one, and its mode and time can be restored. */
function isSameDirectory({ children, made }: Copy, now: fs.Stats): boolean {
  return children !== undefined && now.isDirectory() && now.gid === made.gid;
}

/** Leaves only the difference in `directory`, and the rest in `spare`. It does all or nothing. */
function moveOut(directory: string, spare: string, { moved, touched }: Difference): void {
  const done: string[] = [];
  fs.renameSync(directory, spare);
  try {
    fs.mkdirSync(directory);
    for (const [{ path }] of touched.toReversed()) fs.mkdirSync(placeOf(directory, path));
    for (const path of moved) {
      fs.renameSync(placeOf(spare, path), placeOf(directory, path));
      done.push(path);
    }
    for (const [{ path }, now] of touched) {
      fs.chmodSync(placeOf(directory, path), now.mode);
      setTimes(placeOf(directory, path), now);
    }
  } catch (error) {
    // Only root can move a read-only directory, for example.
    for (const path of done) fs.renameSync(placeOf(directory, path), placeOf(spare, path));
    fs.rmSync(directory, { recursive: true, force: true });
    fs.renameSync(spare, directory);
    throw error;
  }
}

function repair(originals: string, spare: string, { stale, touched }: Difference): void {
  for (const [{ path, made }] of touched) fs.chmodSync(placeOf(spare, path), made.mode);
  for (const copy of stale) Object.assign(copy, copyTree(originals, spare, copy.path));
  for (const [copy] of touched)
    copy.made = setTimes(placeOf(spare, copy.path), fs.lstatSync(placeOf(originals, copy.path)));
  if (stale.length + touched.length > 0) awaitNextTick(spare);
}

function copyTree(from: string, to: string, path: string): Copy {
  const source = placeOf(from, path);
  const target = placeOf(to, path);
  const found = fs.lstatSync(source);
  let children: Copy["children"];
  if (found.isDirectory()) {
    fs.mkdirSync(target, found.mode | 0o700);
    const names = fs.readdirSync(source, "latin1");
    children = new Map(names.map((name) => [name, copyTree(from, to, below(path, name))]));
  } else if (found.isSymbolicLink()) fs.symlinkSync(fs.readlinkSync(source, "buffer"), target);
  else if (isSparse(found)) copyWithHoles(source, target, found);
  else fs.copyFileSync(source, target, fs.constants.COPYFILE_FICLONE);
  return { path, place: placeOf(".", path), made: setTimes(target, found), children };
}

function setTimes(place: Place, model: fs.Stats): Stamp {
  fs.lutimesSync(place, model.atime, utimeOf(modifiedAtOf(model)));
  const { ino, mode, gid, size, mtimeMs, ctimeMs } = fs.lstatSync(place);
  return { ino, mode, gid, size, mtimeMs, ctimeMs };
}

/** The longest tick of Linux's coarse clock. */
const tickMsMax = 10;
const sleeper = new Int32Array(new SharedArrayBuffer(4));

/** Within the tick in which a copy was made, `cp -p` could overwrite it unnoticed. */
function awaitNextTick(directory: string): void {
  function changeTime(): number {
    const now = new Date();
    fs.utimesSync(directory, now, now);
    return fs.lstatSync(directory).ctimeMs;
  }
  const first = changeTime();
  for (let waitedMs = 0; waitedMs < tickMsMax && changeTime() === first; waitedMs += 1)
    Atomics.wait(sleeper, 0, 0, 1);
}

function below(directory: string, name: string): string {
  return directory === "" ? name : `${directory}/${name}`;
}

function placeOf(directory: string, path: string): Place {
  if (!/[\u0080-\u00ff]/.test(path)) return `${directory}/${path}`;
  return Buffer.concat([Buffer.from(`${directory}/`), Buffer.from(path, "latin1")]);
}

function copyWithHoles(from: Place, to: Place, { mode, size }: fs.Stats): void {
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
