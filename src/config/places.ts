import type { NodeOptions } from "../contract/config/config.ts";

/** The inputs of the search for a config file. */
export interface Places {
  readonly homeDirectory: string;
  readonly currentDirectory: string;
  /** The directory of machine-wide configuration: /etc. */
  readonly systemDirectory: string;
  /** Undefined on systems without numeric user ids. */
  readonly userId: number | undefined;
}

type Environment = NodeOptions["environment"];

/** Windows has no HOME. Python ignores it there too, so both clients find the same files. */
export function homeOf(environment: Environment, platform = process.platform): string | undefined {
  return environment[platform === "win32" ? "USERPROFILE" : "HOME"] || undefined;
}

/** For client commands, which must work without a working directory or a home directory. */
export function commandPlaces(environment: Environment): Places {
  return {
    homeDirectory: homeOf(environment) ?? "",
    currentDirectory: ".",
    systemDirectory: "/etc",
    userId: process.getuid?.(),
  };
}

/** The directories to search, in order. Imports nothing, because `blanket ps` calls it. */
export function directoriesOf(environment: Environment, places: Places): readonly string[] {
  const ofUser = userConfigDirectory(environment, places);
  return [places.currentDirectory, `${ofUser}/blanket`, `${places.systemDirectory}/blanket`];
}

export function userConfigDirectory(environment: Environment, places: Places): string {
  return absolute(environment["XDG_CONFIG_HOME"]) ?? `${places.homeDirectory}/.config`;
}

export function defaultDataDirectory(environment: Environment, places: Places): string {
  const base = absolute(environment["XDG_DATA_HOME"]) ?? `${places.homeDirectory}/.local/share`;
  return `${base}/blanket`;
}

/** The XDG Base Directory Specification says to ignore relative paths. */
export function absolute(path = "", platform = process.platform): string | undefined {
  return (platform === "win32" ? /^(?:[a-z]:|[\\/])[\\/]/i : /^\//).test(path) ? path : undefined;
}
