import type { Runner } from "../../ports/runner.ts";
import type { ExternalRuns } from "./external-runs.ts";

/** Routes each call to the runner that has the attempt: the keeper or the external workers. */
export function routeRunner(runner: Runner, external: ExternalRuns): Runner {
  const runnerOf = (...key: Parameters<ExternalRuns["has"]>): Runner | ExternalRuns =>
    external.has(...key) ? external : runner;
  return {
    ...runner,
    listen(listener) {
      external.listen(listener);
      runner.listen(listener);
    },
    stop: (id, attempt, graceMs) => runnerOf(id, attempt).stop(id, attempt, graceMs),
    extend: (id, attempt, leaseMs) => runnerOf(id, attempt).extend(id, attempt, leaseMs),
    acknowledge: (id, attempt) => runnerOf(id, attempt).acknowledge(id, attempt),
  };
}
