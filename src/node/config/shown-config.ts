import type { NodeConfig, ShownConfig } from "../../contract/config/config.ts";

/** The configuration for `/config/` and `blanket config`. */
export function shownConfig({ join, secret, notes: _notes, ...rest }: NodeConfig): ShownConfig {
  const hasSecret = join.secret !== undefined || secret !== undefined;
  return { ...rest, join: join.addresses, secret: hasSecret ? "***" : null };
}
