import { join, posix, resolve, win32 } from "node:path";

import { linksBelow, resolveLink } from "../../archive/inner-link.ts";
import { withSlashes } from "../../archive/local-name.ts";
import { shownName } from "../../core/file-name.ts";
import { shellWord } from "../../core/shell-word.ts";
import { patternFor } from "./patterns.ts";

interface LocalTree {
  /** As the user wrote it. */
  readonly root: string;
  readonly realRoot: string;
}

/** The text to send for a link of a local tree. Undefined if it may lead outside. */
export function sentTarget(
  { root, realRoot }: LocalTree,
  path: string,
  written: string,
  platform = process.platform,
): string | undefined {
  const isWindows = platform === "win32";
  const slashed = isWindows ? asPosix : (text: string) => text;
  const real = slashed(realRoot);
  const given = slashed(isWindows ? win32.resolve(root) : resolve(root));

  /** An absolute link may spell the root either way. */
  function spelled(text: string): string {
    const target = slashed(text);
    const isBelow = (top: string) => `${target}/`.startsWith(`${top}/`);
    return isBelow(given) && !isBelow(real) ? real + target.slice(given.length) : target;
  }

  const onDisk = linksBelow(realRoot);
  return resolveLink(real, path, spelled(written), (step) => {
    const text = onDisk(step);
    return text === undefined ? undefined : spelled(text);
  })?.target;
}

/** `C:\proj\a` becomes `/C:/proj/a`. */
function asPosix(path: string): string {
  return `${win32.parse(path).root === "" ? "" : "/"}${withSlashes(path, "win32")}`;
}

/** What to do about the link at `path` in a tree that goes to `destination`. */
export function outerLinkAdvice(root: string, destination: string, path: string): string {
  const local = join(root, path);
  const place = posix.join(destination, path);
  const word = local === place && !place.includes("/") ? local : `${local}:${place}`;
  const send = `To send what ${local} points to, add -f ${shellWord(word)}.`;
  const leave = `To leave it out, use the pattern ${patternFor(path)}, because one that ends in / does not match a link.`;
  return shownName(`${send} ${leave}`);
}
