import { posix } from "node:path";

import { hasNul } from "../core/file-name.ts";
import type { Omission } from "./omissions.ts";

/**
 * Normalizes the target of a link at `path` below the absolute `root`, relative to the link's own
 * directory. Returns undefined if the target is outside `root`.
 */
export function innerLinkTarget(root: string, path: string, target: string): string | undefined {
  const from = posix.join(root, posix.dirname(path));
  const to = posix.resolve(from, target);
  if (hasNul(target) || (to !== root && !to.startsWith(`${root}/`))) return undefined;
  return posix.relative(from, to) || ".";
}

/** Not a loss: the reason gives the target, which is all that a link contains. */
export function outerLink(target: string): Omit<Omission, "path"> {
  return { reason: `it is a link to ${target}, outside the directory`, isLoss: false };
}
