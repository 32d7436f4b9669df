import { posix } from "node:path";

import { isWindowsScript } from "../../archive/local-script.ts";
import { BlanketError } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { firstNames } from "../../present/count.ts";

export interface LocalScript {
  readonly path: string;
  readonly isExecutable: boolean;
}

export interface SentScript extends LocalScript {
  /** Its path in the task's directory. */
  readonly destination: string;
}

/** `bash go.sh` or `source go.sh`. Python's `_windows.py` has the same pattern. */
const shellCall = /(?:^|[\n;&|("'])[ \t]*(?:(?:ba|da|z)?sh|source|\.) +(?:-\w+ +)*["']?([\w./-]+)/g;
const conversion = /dos2unix|\\r/;

/** Undefined if none of these files is a script with CRLF or a BOM. Uploads stay as they are. */
export function lineEndingsWarning(files: readonly LocalScript[]): string | undefined {
  const paths = files.flatMap(({ path, isExecutable }) =>
    isWindowsScript(path, isExecutable) ? path : [],
  );
  if (paths.length === 0) return undefined;
  const subject = `${shownName(firstNames(paths, 3))} ${paths.length === 1 ? "has" : "have"}`;
  return `${subject} Windows line endings (CRLF) or a BOM, which break a script on Linux; save scripts as UTF-8 with LF. For Git, put \`* text=auto eol=lf\` in .gitattributes.`;
}

/**
 * A shell takes each CR for a part of a word, and can succeed with wrong names and values.
 * @throws UPLOAD_INVALID if `commands` runs such a script without converting it
 */
export function assertShellCanRead(files: readonly SentScript[], commands: string): void {
  if (conversion.test(commands)) return;
  const called = new Set(
    Array.from(commands.matchAll(shellCall), ([, path = ""]) => posix.normalize(path)),
  );
  const message = lineEndingsWarning(files.filter(({ destination }) => called.has(destination)));
  if (message !== undefined) throw new BlanketError("UPLOAD_INVALID", message);
}

/** `includes` has the local paths of a type's included files, by destination. */
export function includedScripts(includes: ReadonlyMap<string, string>): readonly SentScript[] {
  return Array.from(includes, ([destination, path]) => ({ destination, path, isExecutable: true }));
}
