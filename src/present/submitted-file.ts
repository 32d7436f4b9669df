import { submittedFilePath, submittedIncludesDirectory } from "../core/spec/submitted-file.ts";

/** Where an included file goes in the task's directory. Undefined for any other upload. */
export function includedPath(path: string): string | undefined {
  if (!`${path}/`.startsWith(`${submittedIncludesDirectory}/`)) return undefined;
  return path.slice(submittedIncludesDirectory.length + 1) || ".";
}

/** An upload's path as its user knows it. */
export function shownPath(type: string, path: string): string {
  return path === submittedFilePath ? type : (includedPath(path) ?? path);
}
