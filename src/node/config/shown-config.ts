import type { NodeConfig, ConfigView } from "../../contract/config/config.ts";
import { channelKinds } from "../../core/notify/channel.ts";

/** The configuration for `/config/` and `blanket config`. */
export function shownConfig({ join, secret, notes: _notes, ...rest }: NodeConfig): ConfigView {
  const hasSecret = join.secret !== undefined || secret !== undefined;
  return {
    ...rest,
    // The JSON always has a number here. 0 means that the limit follows the disk.
    logBytesMax: rest.logBytesMax ?? 0,
    channels: channelKinds(rest.channels),
    plugins: Object.fromEntries(
      Object.entries(rest.plugins).map(([name, { kind }]) => [name, kind]),
    ),
    proxy: rest.proxy.replace(/^(\w+:\/\/)?.*@/s, "$1***@"),
    join: join.addresses,
    secret: hasSecret ? "***" : null,
  };
}
