import { statSync, type Stats } from "node:fs";
import { join } from "node:path";

import type { NodeOptions } from "../contract/config/config.ts";
import { directoriesOf, type Places } from "./places.ts";
import { readConfigFile, type ConfigText } from "./read-config-file.ts";
import { readOriginalConfig } from "./read-original-config.ts";
import { readPath } from "./read-setting.ts";

/**
 * The file of `--config` or `$BLANKET_CONFIG`, else the first `blanket.toml` in the working
 * directory, the user's and the machine's. In place of it each may have the `blanket.json` of the
 * original Blanket. `note` is told of a file that was found, and of those that are left alone.
 *
 * @throws CONFIG_INVALID where a file can't be read, or does not parse
 */
export function findConfigFile(
  { flags, environment }: NodeOptions,
  places: Places,
  note: (sentence: string) => void,
): ConfigText | undefined {
  const here = places.currentDirectory;
  if (flags.config !== undefined) return readNamed(readPath(flags.config, "--config", here), here);
  const named = environment["BLANKET_CONFIG"] ?? "";
  if (named !== "") return readNamed(readPath(named, "BLANKET_CONFIG", here), here);

  for (const directory of directoriesOf(environment, places)) {
    const isRead = (path: string): boolean => {
      const stats = statsOf(path);
      if (stats?.isFile() !== true) return false;
      if (directory !== here || isOurs(stats, places)) return true;
      note(`${path} belongs to another user and is left alone; to use it, name it with --config`);
      return false;
    };
    const toml = join(directory, "blanket.toml");
    const json = join(directory, "blanket.json");
    const found = isRead(toml)
      ? readConfigFile(toml)
      : isRead(json)
        ? readOriginalConfig(json, here)
        : undefined;
    if (found === undefined) continue;
    note(`settings are read from ${found.path}`);
    return found;
  }
  return undefined;
}

function readNamed(path: string, here: string): ConfigText {
  const original = path.endsWith(".json") ? readOriginalConfig(path, here) : undefined;
  return original ?? readConfigFile(path);
}

/**
 * Of this user or of root. Anybody may put a file into /tmp, and whoever starts a node there would
 * run what it says.
 */
function isOurs({ uid }: Stats, { userId }: Places): boolean {
  return uid === 0 || uid === userId;
}

/** Undefined also where this user may not look. */
function statsOf(path: string): Stats | undefined {
  try {
    return statSync(path, { throwIfNoEntry: false });
  } catch {
    return undefined;
  }
}
