import { readFileSync } from "node:fs";
import { isAbsolute, join, relative, sep } from "node:path";

import createIgnore, { type Ignore } from "ignore";

import { bytesOf } from "../../archive/name-bytes.ts";
import { nulProblem } from "../../core/decode-text.ts";
import { BlanketError, orUndefined } from "../../core/errors.ts";

export const ignoreFile = ".blanketignore";

/** The rules of one ignore file. */
export interface Rules {
  readonly file: string;
  readonly patterns: Ignore;
  /** Turns a path in the uploaded tree into one that is relative to the file's directory. */
  pathOf(path: string): string;
}

export function readRules(file: string, pathOf: Rules["pathOf"]): Rules {
  const patterns = createIgnore({ ignorecase: false, allowRelativePaths: true });
  const text = decode(readFileSync(bytesOf(file)));
  const isOwn = file.endsWith(ignoreFile);
  if (isOwn && text.includes("\0"))
    throw new BlanketError("UPLOAD_INVALID", `${file} ${nulProblem}`);
  // Git would read a file whose lines all end in CR as one pattern that matches nothing.
  const hasOnlyCr = isOwn && !text.includes("\n");
  return { file, pathOf, patterns: patterns.add(hasOnlyCr ? text.split("\r") : text) };
}

/**
 * Returns one character for each byte, because in Git `?` and `[…]` match a byte. Windows
 * PowerShell writes UTF-16. Misread patterns would upload what they should hide.
 */
function decode(bytes: Buffer): string {
  const encoding = bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : undefined;
  const utf8 = encoding ? Buffer.from(new TextDecoder(encoding).decode(bytes)) : bytes;
  return utf8.toString("latin1").replace(/^\u00EF\u00BB\u00BF/, "");
}

function asBytes(path: string): string {
  return bytesOf(path).toString("latin1");
}

/** As in Git, the innermost ignore file with a matching pattern decides. Returns that file. */
export function ignoredBy(rules: readonly Rules[], path: string): string | undefined {
  for (const [index, { file, patterns, pathOf }] of rules.entries()) {
    const { ignored, unignored } = patterns.test(asBytes(pathOf(path)));
    if (ignored) return file;
    if (!unignored) continue;
    // An outer file that ignores this directory would otherwise ignore everything in it.
    for (const outer of path.endsWith("/") ? rules.slice(index + 1) : [])
      keepDirectory(outer, outer.pathOf(path));
    return undefined;
  }
  return undefined;
}

function keepDirectory({ patterns }: Rules, directory: string): void {
  patterns.add(`!${patternFor(asBytes(directory))}`);
}

/** The pattern that matches only this path. */
export function patternFor(path: string): string {
  return `/${path.replaceAll(/[\\*?[]| $/g, "\\$&")}`;
}

/**
 * The ignore files from the current directory down to `root`'s parent, innermost first. They do not
 * apply to the upload. A pattern for `root` itself does not count, because the user asked for it.
 */
export function rulesAbove(root: string, current = "."): readonly Rules[] {
  const way = relative(current, root);
  const names = way.split(sep);
  if (way === "" || names[0] === ".." || isAbsolute(way)) return [];
  const found: Rules[] = [];
  for (const depth of names.keys()) {
    const below = names.slice(depth);
    const file = join(current, ...names.slice(0, depth), ignoreFile);
    const rules = orUndefined(() => readRules(file, (path) => [...below, path].join("/")));
    if (rules === undefined) continue;
    for (const last of below.keys()) keepDirectory(rules, `${below.slice(0, last + 1).join("/")}/`);
    found.unshift(rules);
  }
  return found;
}
