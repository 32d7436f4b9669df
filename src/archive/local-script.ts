// Scripts from Windows have no execute bit, and often have line endings that a shell cannot read.

import { closeSync, openSync, readSync } from "node:fs";

import { orUndefined } from "../core/errors.ts";
import { accessOf } from "./entry.ts";
import { bytesOf } from "./name-bytes.ts";

/** Enough for the first line of a script. */
const startBytes = 1_024;
const bom = "\u00EF\u00BB\u00BF";
const programMarks = ["#!", "\u007FELF"];

/** Like `accessOf`, for a file of this machine. On Windows, its content says if it is a program. */
export function localAccessOf(path: string, mode: number, platform = process.platform) {
  if (platform !== "win32") return accessOf(mode);
  const start = startOf(path);
  return { isExecutable: programMarks.some((mark) => start.startsWith(mark)), closedBits: 0 };
}

/**
 * Whether it is a script with CRLF or a BOM. Reads only the files that may be scripts, because a
 * tree can have very many others.
 */
export function isWindowsScript(path: string, isExecutable: boolean): boolean {
  const isShellFile = /\.(?:ba)?sh$/.test(path);
  if (!isExecutable && !isShellFile) return false;
  const start = startOf(path);
  if (start.startsWith(bom)) return isShellFile || start.startsWith(`${bom}#!`);
  return (isShellFile || start.startsWith("#!")) && /^[^\n]*\r\n/.test(start);
}

/** Empty if the file cannot be read, which its upload then reports. */
function startOf(path: string): string {
  const start = orUndefined(() => {
    const file = openSync(bytesOf(path), "r");
    try {
      const bytes = Buffer.allocUnsafe(startBytes);
      return bytes.toString("latin1", 0, readSync(file, bytes));
    } finally {
      closeSync(file);
    }
  });
  return start ?? "";
}
