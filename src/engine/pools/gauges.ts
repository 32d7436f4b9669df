import { validTypes } from "../../core/pool/membership.ts";
import type { PoolView } from "../../core/pool/view.ts";
import { isPoolOfFile } from "../../core/spec/submitted-file.ts";
import type { NamedGaugeName } from "../../ports/metrics.ts";
import { poolNames, type PoolViewDeps, showPool } from "./views.ts";

/** Declares the gauges that have one value for each pool. */
export function declarePoolGauges(deps: PoolViewDeps): void {
  function declare(gauge: NamedGaugeName, read: (pool: PoolView) => number | null): void {
    deps.ports.metrics.namedGauge(gauge, () => {
      const types = validTypes(deps.ports.types.all());
      const values = poolNames(deps, types).flatMap((name) => {
        // Callers choose these names, so there is no bound on them.
        if (isPoolOfFile(name)) return [];
        const value = read(showPool(deps, name, types));
        return value === null ? [] : [[name, value] as const];
      });
      return new Map(values);
    });
  }

  declare("pool_limit", ({ limit }) => limit);
  declare("pool_holders", ({ holders }) => holders.length);
  declare("pool_waiting", ({ waiting }) => waiting);
}
