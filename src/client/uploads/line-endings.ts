import { isCrlfScript } from "../../archive/local-script.ts";
import { shownName } from "../../core/file-name.ts";
import { firstNames } from "../../present/count.ts";

export interface LocalScript {
  readonly path: string;
  readonly isExecutable: boolean;
}

/** Undefined if none of these files is a script with CRLF. Uploads are never rewritten. */
export function lineEndingsWarning(files: readonly LocalScript[]): string | undefined {
  const paths = files.flatMap(({ path, isExecutable }) =>
    isCrlfScript(path, isExecutable) ? path : [],
  );
  if (paths.length === 0) return undefined;
  const subject = `${shownName(firstNames(paths, 3))} ${paths.length === 1 ? "has" : "have"}`;
  return `${subject} Windows line endings (CRLF), which break a script on Linux; save scripts with LF, or add \`* text=auto eol=lf\` to .gitattributes.`;
}
