import { join } from "node:path";

import type { NodeConfig, NodeOptions } from "../contract/config/config.ts";
import type { PluginConfig, PluginKind, PluginStatus } from "../core/plugin/plugin.ts";
import type { Plugin, PluginListener } from "../plugins/supervisor.ts";
import type { Log } from "../ports/log.ts";
import { baseEnvironment } from "./base-environment.ts";
import { gpuVariablesIn } from "./capacity/gpu-mask.ts";
import { createPluginTypes, type PluginTypes } from "./plugins/types.ts";

export interface ConfiguredPlugin {
  readonly name: string;
  readonly config: PluginConfig;
  /** Starts the process without waiting for it. The caller stops it. */
  start(listener: PluginListener): Plugin;
}

/** The plug-ins in this node's configuration. */
export interface Plugins {
  /** Loads the host only if there is a plug-in of this kind. */
  ofKind(kind: PluginKind): Promise<readonly ConfiguredPlugin[]>;
  /** Those that have been started. */
  statuses(): readonly PluginStatus[];
  readonly types: PluginTypes;
}

export function createPlugins(
  log: Log,
  { plugins, dataDirectory }: NodeConfig,
  environment: NodeOptions["environment"],
): Plugins {
  const started = new Map<string, Plugin>();
  return {
    async ofKind(kind) {
      const entries = Object.entries(plugins).filter(([, config]) => config.kind === kind);
      if (entries.length === 0) return [];
      const { supervise } = await import("../plugins/supervisor.ts");
      return entries.map(([name, config]) => ({
        name,
        config,
        start(listener) {
          const launch = {
            ...config,
            name,
            environment: {
              ...baseEnvironment(environment, []),
              ...gpuVariablesIn(environment),
              ...config.environment,
            },
            dataDirectory: join(dataDirectory, "plugins", name),
          };
          const plugin = supervise(log, launch, listener);
          started.set(name, plugin);
          return plugin;
        },
      }));
    },
    statuses: () => [...started.values()].map((plugin) => plugin.status()),
    types: createPluginTypes(),
  };
}
