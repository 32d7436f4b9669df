import { isWindowsScript } from "../../archive/local-script.ts";
import { shownName } from "../../core/file-name.ts";
import { firstNames } from "../../present/count.ts";

export interface LocalScript {
  readonly path: string;
  readonly isExecutable: boolean;
}

/** Undefined if none of these files is a script with CRLF or a BOM. Uploads stay as they are. */
export function lineEndingsWarning(files: readonly LocalScript[]): string | undefined {
  const paths = files.flatMap(({ path, isExecutable }) =>
    isWindowsScript(path, isExecutable) ? path : [],
  );
  if (paths.length === 0) return undefined;
  const subject = `${shownName(firstNames(paths, 3))} ${paths.length === 1 ? "has" : "have"}`;
  return `${subject} Windows line endings (CRLF) or a BOM, which break a script on Linux; save scripts as UTF-8 with LF. For Git, put \`* text=auto eol=lf\` in .gitattributes.`;
}
