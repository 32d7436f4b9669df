import { statSync, type Stats } from "node:fs";
import { join } from "node:path";

import type { NodeOptions } from "../contract/config/config.ts";
import { BlanketError, orUndefined } from "../core/errors.ts";
import { directoriesOf, type Places } from "./places.ts";
import { readConfigFile, type ConfigText } from "./read-config-file.ts";
import { readOriginalConfig } from "./read-original-config.ts";
import { readPath } from "./read-setting.ts";

/**
 * Reads the file named by `--config` or `$BLANKET_CONFIG`. Otherwise reads the first
 * `blanket.toml`, or original Blanket `blanket.json`, in the working, user or system directory.
 * `note` receives a log message for the file that is found and for each one that is ignored.
 *
 * @throws CONFIG_INVALID if the file cannot be read or parsed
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
      note(`ignoring ${path} because it belongs to another user; pass it with --config to use it`);
      return false;
    };
    const own = join(directory, machineConfigName());
    const toml = directory !== here && isRead(own) ? own : join(directory, "blanket.toml");
    const json = join(directory, "blanket.json");
    const found = isRead(toml)
      ? readConfigFile(toml)
      : isRead(json)
        ? readOriginalConfig(json, here)
        : undefined;
    if (typeof found === "string") note(`ignoring ${json} because it ${found}`);
    if (typeof found !== "object") continue;
    note(`loaded configuration from ${found.path}`);
    return found;
  }
  return undefined;
}

/** Machines that share a home each have a file of this name, which wins over `blanket.toml`. */
export function machineConfigName(): string {
  return `blanket-${process.getBuiltinModule("node:os").hostname().split(".")[0]}.toml`;
}

function readNamed(path: string, here: string): ConfigText {
  if (!/\.json$/i.test(path) || statsOf(path) === undefined) return readConfigFile(path);
  const original = readOriginalConfig(path, here);
  if (typeof original !== "string") return original;
  try {
    // The name does not rule out TOML.
    return readConfigFile(path);
  } catch (cause) {
    const sentence = `the configuration file ${path} ${original}; see docs/migration.md#configuration.`;
    throw new BlanketError("CONFIG_INVALID", sentence, { file: path }, cause);
  }
}

/**
 * True if this user or root owns the file. Otherwise anyone could put a file in /tmp and run
 * commands as the next user who starts a node there.
 */
function isOurs({ uid }: Stats, { userId }: Places): boolean {
  return uid === 0 || uid === userId;
}

/** Also returns undefined if permission is denied. */
function statsOf(path: string): Stats | undefined {
  return orUndefined(() => statSync(path, { throwIfNoEntry: false }));
}
