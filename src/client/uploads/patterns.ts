// The patterns of `.gitignore` and `.blanketignore`. This file also runs in a browser.

import createIgnore, { type Ignore } from "ignore";

import { nulProblem } from "../../core/decode-text.ts";
import { BlanketError } from "../../core/errors.ts";
import { nameParts } from "../../core/file-name.ts";

export const ignoreFile = ".blanketignore";

/** The rules of one ignore file. */
export interface Rules {
  readonly file: string;
  readonly patterns: Ignore;
  /** The patterns that begin with `!`, without that and a leading slash. */
  readonly negations: readonly string[];
  /** Turns a path in the uploaded tree into one that is relative to the file's directory. */
  pathOf(path: string): string;
}

export function parseRules(file: string, bytes: Uint8Array, pathOf: Rules["pathOf"]): Rules {
  const text = decode(bytes);
  const isOwn = file.endsWith(ignoreFile);
  if (isOwn && text.includes("\0"))
    throw new BlanketError("UPLOAD_INVALID", `${file} ${nulProblem}`);
  // Git would read a file whose lines all end in CR as one pattern that matches nothing.
  const lines = text.split(isOwn && !text.includes("\n") ? "\r" : /\r?\n/);
  const patterns = createIgnore({ ignorecase: false, allowRelativePaths: true }).add(lines);
  const negations = lines.flatMap((line) => /^!\/?(.*)/s.exec(line)?.[1] ?? []);
  return { file, pathOf, patterns, negations };
}

/**
 * Returns one character for each byte, because in Git `?` and `[…]` match a byte. Windows
 * PowerShell writes UTF-16. Misread patterns would upload what they should hide.
 */
function decode(bytes: Uint8Array): string {
  const encoding = bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : undefined;
  const utf8 = encoding ? new TextEncoder().encode(new TextDecoder(encoding).decode(bytes)) : bytes;
  return bytewise(utf8).replace(/^\u00EF\u00BB\u00BF/, "");
}

function bytewise(bytes: Iterable<number>): string {
  return Array.from(bytes, (byte) => String.fromCodePoint(byte)).join("");
}

function asBytes(path: string): string {
  if (/^[ -~]*$/.test(path)) return path;
  return nameParts(path)
    .map((part, index) =>
      bytewise(index % 2 === 0 ? new TextEncoder().encode(part) : [Number.parseInt(part, 16)]),
    )
    .join("");
}

/** As in Git, the innermost ignore file with a matching pattern decides. */
export function matchOf(
  rules: readonly Rules[],
  path: string,
): { readonly file: string; readonly isIgnored: boolean } | undefined {
  for (const [index, { file, patterns, pathOf }] of rules.entries()) {
    const { ignored, unignored } = patterns.test(asBytes(pathOf(path)));
    if (ignored) return { file, isIgnored: true };
    if (!unignored) continue;
    // An outer file that ignores this directory would otherwise ignore everything in it.
    for (const outer of path.endsWith("/") ? rules.slice(index + 1) : [])
      keepDirectory(outer, outer.pathOf(path));
    return { file, isIgnored: false };
  }
  return undefined;
}

/** The ignore file that leaves out this path. */
export function ignoredBy(rules: readonly Rules[], path: string): string | undefined {
  const match = matchOf(rules, path);
  return match?.isIgnored ? match.file : undefined;
}

/** Whether a pattern such as `!data/small.csv` names something in the directory. */
export function hasNegationIn(rules: readonly Rules[], directory: string): boolean {
  return rules.some(({ negations, pathOf }) =>
    negations.some((pattern) => pattern.startsWith(asBytes(pathOf(directory)))),
  );
}

export function keepDirectory({ patterns }: Rules, directory: string): void {
  patterns.add(`!${patternFor(asBytes(directory))}`);
}

/** The pattern that matches only this path. */
export function patternFor(path: string): string {
  return `/${path.replaceAll(/[\\*?[]| $/g, "\\$&")}`;
}
