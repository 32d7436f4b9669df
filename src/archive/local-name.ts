// A name from a node is a Linux name. Windows reads some of those as a path, a device or a stream
// of another file, so each one is checked before it becomes part of a local path.

import { hasNul } from "../core/file-name.ts";

// oxlint-disable-next-line no-control-regex -- a byte that is not UTF-8 is written with a NUL too.
const forbidden = /[\\:<>"|?*\u0000-\u001F]/;
const device = /^(?:CON|PRN|AUX|NUL|CONIN\$|CONOUT\$|(?:COM|LPT)[\d¹²³]) *(?:\.|$)/i;
/** A component that is empty, `.` or `..`. */
const abnormal = /(?:^|\/)\.{0,2}(?:\/|$)/;

/** Normalizes an entry name. Returns undefined if it escapes the directory. */
export function innerPath(name: string): string | undefined {
  if (name.startsWith("/")) return undefined;
  if (!abnormal.test(name)) return name;
  const parts = name.split("/").filter((part) => part !== "" && part !== ".");
  return parts.includes("..") ? undefined : parts.join("/");
}

/** Why a path from a node cannot be saved below a local directory, or undefined if it can. */
export function whyUnsavable(path: string, platform = process.platform): string | undefined {
  if (innerPath(path) === undefined) return "the path leads outside the directory";
  return whyMisnamed(path, platform);
}

/** Checks each name of a path or of a link's target, which may also have `.` and `..`. */
export function whyMisnamed(path: string, platform: NodeJS.Platform): string | undefined {
  if (hasNul(path)) return "the name contains a NUL byte";
  if (platform !== "win32") return undefined;
  for (const name of path.split("/")) {
    if (name === "." || name === "..") continue;
    const [character] = forbidden.exec(name) ?? [];
    if (character !== undefined) {
      const what = character < " " ? "control characters or invalid UTF-8" : character;
      return `Windows does not allow ${what} in a name`;
    }
    if (/[. ]$/.test(name)) return "Windows does not allow a dot or a space at the end of a name";
    if (device.test(name)) return `Windows reserves the name ${name} for a device`;
  }
  return undefined;
}

/** A path as a node reads it. On Linux, a backslash is part of a name. */
export function withSlashes(path: string, platform = process.platform): string {
  return platform === "win32" ? path.replaceAll("\\", "/") : path;
}
