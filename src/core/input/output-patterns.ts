import { limits } from "../limits.ts";
import { alternativesMax, expandBraces } from "./glob.ts";

/** Why `pattern` cannot name outputs, as the end of a sentence; undefined if it can. */
export function outputPatternProblem(pattern: string): string | undefined {
  if (pattern.trim() === "") return "is empty; name a file, a directory or a glob";
  if (new TextEncoder().encode(pattern).length > limits.uploadPathBytesMax) {
    return `is longer than ${limits.uploadPathBytesMax} bytes; shorten it`;
  }
  if (/\p{Cc}/u.test(pattern)) return "contains a control character; remove it";
  const alternatives = expandBraces(pattern);
  if (alternatives === undefined) {
    return `has braces with more than ${alternativesMax} combinations; use a wildcard`;
  }
  if (alternatives.some((path) => path.startsWith("/") || path.split("/").includes(".."))) {
    return `is outside the task's directory; use a relative path without ".."`;
  }
  return undefined;
}
