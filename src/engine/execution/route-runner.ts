import type { Runner } from "../../ports/runner.ts";
import type { ExternalRuns } from "./external-runs.ts";

/** The runner of a node whose tasks run in part elsewhere: each attempt is asked where it is. */
export function routeRunner(runner: Runner, external: ExternalRuns): Runner {
  const of = (...name: Parameters<ExternalRuns["has"]>): Runner | ExternalRuns =>
    external.has(...name) ? external : runner;
  return {
    ...runner,
    listen(listener) {
      external.listen(listener);
      runner.listen(listener);
    },
    stop: (id, attempt, graceMs) => of(id, attempt).stop(id, attempt, graceMs),
    extend: (id, attempt, leaseMs) => of(id, attempt).extend(id, attempt, leaseMs),
    acknowledge: (id, attempt) => of(id, attempt).acknowledge(id, attempt),
  };
}
