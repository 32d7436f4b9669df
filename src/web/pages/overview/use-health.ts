import { useEffect } from "preact/hooks";

import type { Answer } from "../../../client/api/endpoint.ts";
import type { Finding } from "../../../core/health/finding.ts";
import type { NodeView } from "../../../core/membership/node-view.ts";
import type { CurrentStatsView } from "../../../core/stats/view.ts";
import { onNodes, onTasks, type Query, useQuery } from "../../api/use-query.ts";
import { useReport } from "../../api/use-report.ts";

export interface LiveHealth {
  readonly nodes: readonly NodeView[];
  readonly status: Answer<"GET /ops/status/"> | undefined;
  readonly current: CurrentStatsView | undefined;
  readonly findings: readonly Finding[] | undefined;
  /** Every request has a result, or has failed. */
  readonly isLoaded: boolean;
  /** Set if a request failed, so that the lack of problems proves nothing. */
  readonly error: Error | undefined;
}

export function useHealth(): LiveHealth {
  const nodes = useQuery("GET /node/", {}, { on: onNodes, everyMs: 2_000 });
  const status = useQuery("GET /ops/status/", {}, { everyMs: 30_000 });
  const current = useQuery(
    "GET /stats/current",
    {},
    { on: (event) => onTasks(event) || onNodes(event) },
  );
  const report = useReport();
  // No event says that a task is stuck, and these counts cost much less than the report.
  const stuck = current.data && `${current.data.held} ${current.data.unrunnable}`;
  useEffect(() => {
    if (report.data !== undefined) report.refresh();
  }, [stuck]);
  const queries: readonly Query<unknown>[] = [nodes, status, current, report];
  return {
    nodes: nodes.data ?? [],
    status: status.data,
    current: current.data,
    findings: report.data?.findings,
    isLoaded: queries.every(({ data, error }) => (data ?? error) !== undefined),
    error: queries.find(({ error }) => error !== undefined)?.error,
  };
}
