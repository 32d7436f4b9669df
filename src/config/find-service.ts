import { readFileSync } from "node:fs";
import { basename } from "node:path";

import type { NodeOptions } from "../contract/config/config.ts";
import { orUndefined } from "../core/errors.ts";
import { machineConfigName } from "./find-config-file.ts";
import { commandPlaces, userConfigDirectory } from "./places.ts";

export interface InstalledService {
  /** Undefined if the unit names none. */
  readonly configFile: string | undefined;
  /** Where the node looks for a config file otherwise. */
  readonly configDirectory: string;
  readonly restartCommand: string;
}

/** Finds the unit that `service install` or `add` wrote for this user, or else for the machine. */
export function findService(environment: NodeOptions["environment"]): InstalledService | undefined {
  const places = commandPlaces(environment);
  const managers = [
    { base: userConfigDirectory(environment, places), kind: "user", program: "systemctl --user" },
    { base: places.systemDirectory, kind: "system", program: "sudo systemctl" },
  ];
  for (const { base, kind, program } of managers) {
    for (const name of [basename(machineConfigName(), ".toml"), "blanket"]) {
      const path = `${base}/systemd/${kind}/${name}.service`;
      const unit = orUndefined(() => readFileSync(path, "utf8"));
      if (unit === undefined) continue;
      const escaped = /^Environment="?BLANKET_CONFIG=(.+?)"?$/m.exec(unit)?.[1];
      return {
        configFile: escaped?.replaceAll(/\\(.)/g, "$1").replaceAll("%%", "%"),
        configDirectory: `${base}/blanket`,
        restartCommand: `${program} restart ${name}`,
      };
    }
  }
  return undefined;
}
