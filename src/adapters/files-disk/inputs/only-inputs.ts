import { lstatSync, readdirSync, readFileSync, statSync } from "node:fs";

import { errnoOf } from "../../../core/errors.ts";
import { logName, logStreams } from "../../../core/log/live.ts";
import { isReservedPath } from "../../../core/output/upload-path.ts";
import { inputListPath } from "../live-files.ts";
import { type InputList, parseInputs } from "./input-list.ts";

/** About a hundred inputs. More would take too long for a synchronous check. */
const listBytesMax = 16_384;

const logNames: ReadonlySet<string> = new Set(logStreams.map(logName));

/** See `Files.hasOnlyLogs`. */
export function hasOnlyLogs(directory: string): boolean {
  try {
    return readdirSync(directory, { withFileTypes: true }).every(
      (entry) => logNames.has(entry.name) && entry.isFile(),
    );
  } catch (error) {
    if (errnoOf(error, "") !== "") return false;
    throw error;
  }
}

/** See `Files.wroteNoFiles`. */
export function hasOnlyInputs(directory: string): boolean {
  try {
    const path = inputListPath(directory);
    const list = statSync(path, { throwIfNoEntry: false });
    if (list === undefined) return isUntouched(directory, "");
    if (list.size > listBytesMax) return false;
    return isUntouched(directory, "", parseInputs(readFileSync(path, "utf8"), list.mtimeMs));
  } catch (error) {
    // Files that cannot be read may be results. A crash can leave a part of the list.
    if (errnoOf(error, "") !== "" || error instanceof SyntaxError) return false;
    throw error;
  }
}

/** Stops at the first new entry. `opendirSync` would cost each task several times as much. */
function isUntouched(root: string, prefix: string, list?: InputList): boolean {
  return readdirSync(`${root}/${prefix}`, { withFileTypes: true }).every((entry) => {
    const path = prefix + entry.name;
    if (isReservedPath(path) && !entry.isDirectory()) return true;
    const input = list?.unchanged(path, lstatSync(`${root}/${path}`));
    if (input === undefined || input.isRestored) return false;
    return !entry.isDirectory() || isUntouched(root, `${path}/`, list);
  });
}
