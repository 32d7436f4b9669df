// The config file of a host, and the account and the directories that it calls for.

import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { ownDirectory } from "../../../config/installed.ts";
import { orUndefined } from "../../../core/errors.ts";
import { stateDirectory } from "../../service/unit-file.ts";
import { failure, type Place, type Settings } from "../request.ts";
import { createTaskUser, defaultTaskUser } from "./accounts.ts";
import type { Changes } from "./changes.ts";
import {
  configFileOf,
  configOf,
  type Installation,
  readInstallation,
  run,
} from "./installation.ts";
import type { Choice } from "./layout.ts";
import { documentOf, withSettings } from "./settings.ts";

export interface Draft {
  /** As it would be with that text. */
  readonly site: Installation;
  readonly text: string;
  /** A copy may hold secrets. */
  readonly mode: number;
}

const newConfig = "# The settings of this machine's node; see docs/config.md.\n";

/** Tries the settings without changing the config file. @throws INSTALL_FAILED */
export async function draftConfig(
  place: Place,
  { layout, seed }: Choice,
  settings: Settings,
): Promise<Draft> {
  const configFile = layout.configFile ?? configFileOf(place);
  const before = orUndefined(() => readFileSync(configFile, "utf8"));
  const base = before ?? seed ?? newConfig;
  const needsTaskUser = "accounts" in settings && documentOf(base)?.["task_user"] === undefined;
  const text = withSettings(base, {
    ...(needsTaskUser && { task_user: defaultTaskUser }),
    ...settings,
  });
  if (text === undefined)
    throw failure(
      `cannot change ${configFile}; set ${Object.keys(settings).join(", ")} there yourself.`,
    );
  const mode = seed === undefined ? 0o644 : 0o600;
  if (text === before) return { site: await readInstallation(place, layout), text, mode };
  // Paths in the file are relative to its directory.
  const directory = existsSync(dirname(configFile)) ? dirname(configFile) : tmpdir();
  const trial = join(directory, `.blanket-${crypto.randomUUID()}.toml`);
  try {
    writeFileSync(trial, text, { mode: 0o600, flag: "wx" });
    const site = await readInstallation(place, { ...layout, configFile: trial });
    // An installed unit names the file as it still is.
    const config =
      site.variables["BLANKET_CONFIG"] === configFile
        ? await configOf(ownDirectory, { ...site.variables, BLANKET_CONFIG: trial })
        : site.config;
    return { site: { ...site, layout, configFile, config }, text, mode };
  } catch (error) {
    throw failure((error as Error).message.replaceAll(trial, configFile), error);
  } finally {
    rmSync(trial, { force: true });
  }
}

export async function configure(
  { site: draft, text, mode }: Draft,
  changes: Changes,
): Promise<Installation> {
  const { configFile, isSystem } = draft;
  const { account: name = "" } = draft.service;
  changes.file(configFile, text, mode);
  if (draft.isAccountMissing) {
    await run("useradd", ["--system", "--home-dir", stateDirectory, name]);
    changes.made(() => run("userdel", [name]));
  }
  await createTaskUser(draft, changes);
  const site = await readInstallation(draft, { ...draft.layout, configFile });
  if (isSystem) changes.directory(stateDirectory, site.account, name === "root" ? 0o711 : 0o700);
  changes.directory(site.config.dataDirectory, site.account, 0o700);
  if (!isSystem) changes.directory(site.cache);
  return site;
}
