import type { NodeOptions } from "../contract/config/config.ts";

/** What the search for a file depends on. */
export interface Places {
  readonly homeDirectory: string;
  readonly currentDirectory: string;
  /** Where machine-wide configuration lies: /etc. */
  readonly systemDirectory: string;
  /** Of who runs this; undefined where users have no numbers. */
  readonly userId: number | undefined;
}

type Environment = NodeOptions["environment"];

/** Those of a command, which works also where its directory is gone or its user has no home. */
export function commandPlaces(environment: Environment): Places {
  return {
    homeDirectory: environment["HOME"] ?? "",
    currentDirectory: ".",
    systemDirectory: "/etc",
    userId: process.getuid?.(),
  };
}

/** Where a file is looked for, in this order. Loads nothing, since `blanket ps` asks it. */
export function directoriesOf(environment: Environment, places: Places): readonly string[] {
  const base = environment["XDG_CONFIG_HOME"] ?? "";
  const ofUser = base.startsWith("/") ? base : `${places.homeDirectory}/.config`;
  return [places.currentDirectory, `${ofUser}/blanket`, `${places.systemDirectory}/blanket`];
}
