// Finds the local job script that a command runs. The node reads its directives.

import { closeSync, openSync, readSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { join, posix, resolve } from "node:path";

import { orUndefined } from "../../core/errors.ts";
import { type ScriptPath, scriptsRunBy } from "../../core/job-script/find.ts";
import { limits } from "../../core/limits.ts";
import { pathBelow } from "../../core/spec/spec.ts";
import { directivePattern } from "../../core/task-type/directives.ts";
import type { UploadFile } from "../multipart.ts";

/** The text of the first such script, among the uploads or in `cwd`. */
export function findJobScript(
  command: string,
  uploads: readonly UploadFile[],
  cwd: string | undefined,
): string | undefined {
  return localScriptsOf(command, uploads, cwd)
    .map(readIfJobScript)
    .find((text) => text !== undefined);
}

/** The local paths at which the scripts of a command may be. */
export function localScriptsOf(
  command: string,
  uploads: readonly UploadFile[],
  cwd: string | undefined,
): IteratorObject<string> {
  return scriptsRunBy(command)
    .values()
    .flatMap((script) => localPathsOf(script, uploads, cwd));
}

function localPathsOf(
  { path, isUpload }: ScriptPath,
  uploads: readonly UploadFile[],
  cwd: string | undefined,
): readonly string[] {
  if (path.startsWith("~/")) return [join(homedir(), path.slice(2))];
  if (path.startsWith("/")) return [path];
  if (cwd && !isUpload) return [resolve(cwd, path)];
  const wanted = posix.normalize(path);
  const single = uploads.findLast(({ destination }) => destination === wanted);
  if (single !== undefined) return [single.path];
  return uploads.flatMap((upload) => {
    const inner = pathBelow(upload.destination, wanted);
    return inner === undefined ? [] : [join(upload.path, inner)];
  });
}

/** Undefined also if the file cannot be read, which its upload or its task then reports. */
export function readIfJobScript(path: string): string | undefined {
  return orUndefined(() => {
    // Reading a pipe would take its content away.
    if (!statSync(path).isFile()) return undefined;
    const file = openSync(path, "r");
    try {
      const bytes = Buffer.allocUnsafe(limits.jobScriptBytesMax);
      const text = bytes.toString("utf8", 0, readSync(file, bytes));
      return directivePattern.test(text) ? text.replace(/\0.*/s, "") : undefined;
    } finally {
      closeSync(file);
    }
  });
}
