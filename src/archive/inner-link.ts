// A link keeps its text, so it is safe only if the kernel would resolve that text inside the tree.
// `current/../conf` is not `conf` if `current` is a link too.

import { readlinkSync } from "node:fs";

import { orUndefined } from "../core/errors.ts";
import { hasNul } from "../core/file-name.ts";
import { limits } from "../core/limits.ts";
import { bytesOf, nameOf } from "./name-bytes.ts";

/** The text of the link at a path of the tree. Undefined if it is no link, and null if in doubt. */
export type LinkAt = (path: string) => string | undefined | null;

export interface InnerLink {
  /** The exact text, unless it was absolute or came back by the tree's own name. */
  readonly target: string;
  /** The path that it names in the tree. Links after its last `..` are not followed. */
  readonly destination: string;
  /** The links that were followed. Each of them has fewer hops of its own. */
  readonly hops: number;
}

/**
 * Resolves the link at `path` below the absolute `root`. Returns undefined if it cannot be shown to
 * stay inside. The directories above the link must be real, and every link that is kept must pass
 * this check. Names alone then never lead outside, so the walk ends at the last `..`.
 */
export function resolveLink(
  root: string,
  path: string,
  written: string,
  linkAt: LinkAt,
): InnerLink | undefined {
  const at = namesOf(path).slice(0, -1);
  const target = relativeTarget(root, at, written);
  if (target === undefined) return undefined;
  const names = namesOf(target);
  const rest = names.splice(names.lastIndexOf("..") + 1);
  const pending = names.toReversed();
  let hops = 0;
  let lookups = 0;
  for (let name = pending.pop(); name !== undefined; name = pending.pop()) {
    if (name === "..") {
      if (at.pop() === undefined) return undefined;
      continue;
    }
    lookups += 1;
    const text = linkAt([...at, name].join("/"));
    if (text === null || lookups > limits.linkLookupsMax) return undefined;
    if (text === undefined) {
      at.push(name);
      continue;
    }
    hops += 1;
    const next = relativeTarget(root, at, text);
    if (next === undefined || hops > limits.linkHopsMax) return undefined;
    pending.push(...namesOf(next).toReversed());
  }
  return { target, destination: [...at, ...rest].join("/"), hops };
}

/**
 * Makes a target independent of where the tree is. Only its start is read, as long as that stays on
 * the way from `/` to the link's directory, because no link is on that way.
 */
function relativeTarget(
  root: string,
  directory: readonly string[],
  target: string,
): string | undefined {
  if (target === "" || hasNul(target)) return undefined;
  const way = [...namesOf(root), ...directory];
  const rootDepth = way.length - directory.length;
  const parts = target.split("/");
  let hasLeft = target.startsWith("/");
  let depth = hasLeft ? 0 : way.length;
  let read = 0;
  for (const part of parts) {
    if (part === "..") {
      hasLeft ||= depth === rootDepth;
      depth = Math.max(0, depth - 1);
    } else if (part === way[depth]) depth += 1;
    else if (part !== "" && part !== ".") break;
    read += 1;
  }
  if (!hasLeft) return target;
  if (depth < rootDepth) return undefined;
  return [...way.slice(depth).map(() => ".."), ...parts.slice(read)].join("/") || ".";
}

function namesOf(path: string): string[] {
  return path.split("/").filter((name) => name !== "" && name !== ".");
}

/** Looks links up on disk. What cannot be read counts as no link: the unpacker checks again. */
export function linksBelow(root: string): (path: string) => string | undefined {
  return (path) => orUndefined(() => nameOf(readlinkSync(bytesOf(`${root}/${path}`), "buffer")));
}

/** The text to pack for a link that is on disk. Undefined if it may lead outside `root`. */
export function innerLinkTarget(
  root: string,
  path: string,
  written: string,
  linkAt = linksBelow(root),
): string | undefined {
  return resolveLink(root, path, written, linkAt)?.target;
}

/**
 * Looks links up in a list. A name that differs from a link's only in case or in its Unicode form
 * is in doubt, because some file systems take it for that link.
 */
export function linksAmong(links: ReadonlyMap<string, { readonly target: string }>): LinkAt {
  let spellings: ReadonlySet<string> | undefined;
  return (path) => {
    spellings ??= new Set(Array.from(links.keys(), folded));
    return links.get(path)?.target ?? (spellings.has(folded(path)) ? null : undefined);
  };
}

function folded(path: string): string {
  const visible = path.replaceAll(/\p{Default_Ignorable_Code_Point}/gu, "");
  return visible.normalize("NFD").toLowerCase().toUpperCase().normalize("NFD");
}

export function outerLinkText(target: string): string {
  return `a link to ${target}, ${climbs(target) ? "which may lead " : ""}outside the directory`;
}

/** Whether `..` follows a name. The meaning of such a target depends on other links. */
export function climbs(target: string): boolean {
  const names = namesOf(target);
  return names.some((name, index) => name !== ".." && names[index + 1] === "..");
}
