import type { NodeConfig, ConfigView } from "../../contract/config/config.ts";

/** The configuration for `/config/` and `blanket config`. */
export function shownConfig({ join, secret, notes: _notes, ...rest }: NodeConfig): ConfigView {
  const hasSecret = join.secret !== undefined || secret !== undefined;
  return { ...rest, join: join.addresses, secret: hasSecret ? "***" : null };
}
