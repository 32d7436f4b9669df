import { posix } from "node:path";

import { withSlashes } from "../../archive/local-name.ts";
import { BlanketError } from "../../core/errors.ts";
import { type LeftOut, leftOutText } from "../../present/left-out.ts";
import type { Observer } from "../api/observer.ts";
import type { UploadFile } from "../multipart.ts";
import type { TreeEntry } from "./local-file.ts";

interface Tree extends UploadFile {
  readonly entries: readonly TreeEntry[];
  readonly leftOut: readonly LeftOut[];
}

/**
 * Names what was left out, unless another upload sends it.
 * @throws UPLOAD_INVALID if Git has left nothing of a directory, and nobody asked for that
 */
export function reportLeftOut(
  { files, trees }: { readonly files: readonly UploadFile[]; readonly trees: readonly Tree[] },
  { gitignore, onNotice }: Observer & { readonly gitignore: boolean | undefined },
): void {
  const named = new Set([...files, ...trees].map(({ destination }) => `${destination}/`));
  const unsent = trees.flatMap((tree) => {
    const leftOut = tree.leftOut
      .filter(({ path }) => !named.has(posix.join(tree.destination, path, "/")))
      .map(({ path, cause }) => ({ path: posix.join(withSlashes(tree.path), path), cause }));
    const isEmptied =
      leftOut.some(({ cause }) => cause === "ignored") && !tree.entries.some(isWork);
    const hasNamed = leftOut.length < tree.leftOut.length;
    if (isEmptied && !hasNamed && gitignore === undefined) throw allIgnored(tree.path, leftOut);
    return leftOut;
  });
  const names = leftOutText(unsent);
  if (names === "") return;
  const message = `not sending ${names}; to send a path, name it with -f.`;
  onNotice?.({ kind: "skipped", message });
}

/** `.gitignore` and `.gitkeep` often stay in a directory whose contents are ignored. */
function isWork({ kind, path }: TreeEntry): boolean {
  return kind !== "directory" && !/(?:^|\/)\.git(?:ignore|keep)$/.test(path);
}

function allIgnored(path: string, leftOut: readonly LeftOut[]): BlanketError {
  const names = leftOutText(leftOut.filter(({ cause }) => cause === "ignored"));
  const message = `git ignores every file in ${path} (${names}); send them with --no-gitignore, or name some with -f.`;
  return new BlanketError("UPLOAD_INVALID", message, { path });
}
