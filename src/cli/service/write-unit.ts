import { lstatSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";

import { BlanketError } from "../../core/errors.ts";
import { replaceFile } from "./replace-file.ts";

export type UnitChange = "created" | "replaced" | "unchanged";

/** @throws COMMAND_INVALID if a different unit exists, or if the file cannot be written */
export function writeUnit(path: string, unit: string, isForced: boolean): UnitChange {
  try {
    const existing = lstatSync(path, { throwIfNoEntry: false });
    if (existing?.isFile() === true && readFileSync(path, "utf8") === unit) return "unchanged";
    if (existing === undefined || isForced) {
      mkdirSync(dirname(path), { recursive: true });
      replaceFile(path, (at) => writeFileSync(at, unit, { mode: 0o644, flush: true }));
      return existing === undefined ? "created" : "replaced";
    }
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const needsRoot = code === "EACCES" && path.startsWith("/etc/");
    const advice = needsRoot ? "run the command as root, or pass --user" : "see it with --print";
    const sentence = `cannot write the unit to ${path} (${code ?? message}); ${advice}.`;
    throw new BlanketError("COMMAND_INVALID", sentence, { path }, error);
  }
  throw new BlanketError(
    "COMMAND_INVALID",
    `${path} already exists with different contents; see the new unit with --print, or replace the file with --force.`,
    { path },
  );
}
