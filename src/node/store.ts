// Opens the configured database, and refuses one that is not this data directory's own.
// @see docs/plugins-reference.md#changing-the-database

import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";

import { readIfThere, unusable, writeSynced } from "../adapters/identity-libp2p/data-file.ts";
import type { LevelStoreDeps } from "../adapters/store-level/level-store.ts";
import { openLevelStore } from "../adapters/store-level/store-level.ts";
import { syncPath } from "../archive/sync-path.ts";
import type { NodeConfig } from "../contract/config/config.ts";
import { BlanketError } from "../core/errors.ts";
import type { Store } from "../ports/store.ts";
import type { Plugins } from "./plugins.ts";
import { openPluginStore } from "./plugins/store.ts";

/** The file `store.driver`: the store's name, and for a plug-in a second line with `databaseId`. */
interface Binding {
  readonly driver: string;
  readonly databaseId?: string | undefined;
}

/** @throws CONFIG_INVALID, STORE_LOCKED, STORE_NEWER, STORE_UNREADABLE */
export async function openStore(
  deps: LevelStoreDeps,
  { dataDirectory, storeModule: module }: Pick<NodeConfig, "dataDirectory" | "storeModule">,
  plugins: Pick<Plugins, "ofKind">,
): Promise<Store> {
  const [plugin, second] = await plugins.ofKind("store");
  if (plugin !== undefined && (second !== undefined || module !== "level")) {
    const other = second === undefined ? "store_module" : `[plugins.${second.name}]`;
    const message = `a node has one database, but both [plugins.${plugin.name}] and ${other} name one; remove one of them.`;
    throw new BlanketError("CONFIG_INVALID", message, { setting: "plugins" });
  }
  const driver = plugin === undefined ? module : `plugin:${plugin.name}`;
  const kept = await readBinding(dataDirectory);
  // Before opening: one database may convert or overwrite the files of another.
  if (kept !== undefined && kept.driver !== driver) throw changed(dataDirectory, kept, driver);
  const directory = join(dataDirectory, "store");
  const hadLevelFiles = existsSync(join(directory, "CURRENT"));
  const store = await (plugin === undefined
    ? openLevelStore(deps, { directory, module })
    : openPluginStore(deps, plugin, dataDirectory));
  try {
    if (plugin !== undefined) return await bindPlugin(store, dataDirectory, kept ?? { driver });
    if (kept !== undefined) return store;
    // Files without a binding are those of the default store.
    if (hadLevelFiles && module !== "level") await assertOwn(store, dataDirectory, driver);
    await writeBinding(dataDirectory, { driver });
    return store;
  } catch (error) {
    await store.close();
    throw error;
  }
}

/** A plug-in's options can name any database, and it can come back from a restart with another. */
async function bindPlugin(store: Store, dataDirectory: string, kept: Binding): Promise<Store> {
  const { driver, databaseId = randomBytes(16).toString("hex") } = kept;
  if (kept.databaseId === undefined) {
    await assertOwn(store, dataDirectory, driver);
    await store.write([{ kind: "put", table: "meta", key: "databaseId", value: databaseId }]);
    await writeBinding(dataDirectory, { driver, databaseId });
  }
  async function assertSame(): Promise<void> {
    const [found, cluster] = await store.getMany("meta", ["databaseId", "cluster"]);
    if (found !== databaseId) throw notOwn(dataDirectory, driver, cluster === undefined);
  }
  await assertSame();
  return { ...store, reopen: () => store.reopen().then(assertSame) };
}

/** Accepts the database of this directory's identity, or an unused one if there is no identity. */
async function assertOwn(store: Store, dataDirectory: string, driver: string): Promise<void> {
  const own = (await readIfThere(join(dataDirectory, "store.id")))?.toString().trim();
  const [storeId, cluster] = await store.getMany("meta", ["storeId", "cluster"]);
  const isUnused = storeId === undefined && cluster === undefined;
  if (own === undefined ? !isUnused : own !== storeId) {
    throw notOwn(dataDirectory, driver, isUnused);
  }
}

async function readBinding(dataDirectory: string): Promise<Binding | undefined> {
  const bytes = await readIfThere(bindingPath(dataDirectory));
  const [driver, databaseId] = bytes?.toString().trim().split(/\r?\n/) ?? [];
  return driver ? { driver, databaseId } : undefined;
}

async function writeBinding(dataDirectory: string, binding: Binding): Promise<void> {
  const path = bindingPath(dataDirectory);
  try {
    await writeSynced(path, `${Object.values(binding).join("\n")}\n`);
    await syncPath(dataDirectory);
  } catch (error) {
    throw unusable(path, "written", error);
  }
}

function bindingPath(dataDirectory: string): string {
  return join(dataDirectory, "store.driver");
}

function changed(dataDirectory: string, kept: Binding, driver: string): BlanketError {
  return new BlanketError(
    "CONFIG_INVALID",
    `${dataDirectory} was written with the store ${kept.driver}, but the configuration names ${driver}; change it back, or use a new --data directory. If both are the same database, delete ${bindingPath(dataDirectory)}.`,
    { dataDirectory, before: kept.driver, now: driver },
  );
}

function notOwn(dataDirectory: string, driver: string, isEmpty: boolean): BlanketError {
  const why = isEmpty
    ? `is empty, but ${dataDirectory} was written with another one; point the store at that database, or use a new --data directory`
    : `belongs to another data directory than ${dataDirectory}; give each node a database of its own`;
  const message = `the database of the store ${driver} ${why}.`;
  return new BlanketError("CONFIG_INVALID", message, { dataDirectory, store: driver });
}
