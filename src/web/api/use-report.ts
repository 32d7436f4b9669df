import type { HealthReport } from "../../core/health/finding.ts";
import { hasFailed } from "../../core/task/state.ts";
import { onNodes, type Query, useQuery } from "./use-query.ts";

/** The findings of `blanket doctor`. Pages show these, and make no checks of their own. */
export function useReport(): Query<HealthReport> {
  return useQuery(
    "GET /health/report",
    {},
    {
      on: (event) => onNodes(event) || ("state" in event && hasFailed(event.state)),
      everyMs: 10_000,
    },
  );
}
