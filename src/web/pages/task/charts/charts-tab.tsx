import { useMemo } from "preact/hooks";

import type { TaskView } from "../../../../core/task/task-view.ts";
import type { UsageHistoryView } from "../../../../core/task/usage-view.ts";
import { useQuery } from "../../../api/use-query.ts";
import { useParameter } from "../../../app/parameters.ts";
import { Empty, Loaded } from "../../../ui/states.tsx";
import { Chart } from "../../overview/chart.tsx";
import { chartsOf, timelineOf } from "./series.ts";

export function ChartsTab({ task }: { readonly task: TaskView }) {
  const query = useQuery("GET /task/:id/usage", { id: task.id }, { everyMs: 3_000 });
  return <Loaded query={query}>{({ attempts }) => <Charts attempts={attempts} />}</Loaded>;
}

function Charts({ attempts }: UsageHistoryView) {
  const [named, setOnly] = useParameter("attempt");
  const only = attempts.some(({ attempt }) => String(attempt) === named) ? named : "";
  const shown = attempts.filter(({ attempt }) => only === "" || String(attempt) === only);
  const timeline = useMemo(() => timelineOf(shown), [attempts, only]);
  const lacking = Map.groupBy(
    shown.filter(({ missing }) => missing),
    ({ missing }) => missing?.message,
  );
  return (
    <div class="stack task-charts">
      {attempts.length > 1 && (
        <div class="row">
          <select
            class="task-attempt"
            aria-label="Attempt"
            value={only}
            onChange={(event) => setOnly(event.currentTarget.value)}
          >
            <option value="">All attempts</option>
            {attempts.map(({ attempt, node }) => (
              <option key={attempt} value={attempt}>
                Attempt {attempt} on {node}
              </option>
            ))}
          </select>
        </div>
      )}
      {[...lacking].map(([message, some]) => (
        <p key={message} class="notice" data-tone="neutral">
          For {some.length > 1 ? "attempts" : "attempt"}{" "}
          {some.map(({ attempt }) => attempt).join(", ")}, {message}
        </p>
      ))}
      {timeline.buckets.length === 0 && lacking.size === 0 && (
        <Empty icon="clock" title="No usage was recorded">
          A task has no charts in its first two seconds, and some drivers provide none.
        </Empty>
      )}
      <div class="task-chart-grid">
        {chartsOf(timeline).map((spec) => (
          <Chart key={spec.title} spec={spec} stats={timeline} />
        ))}
      </div>
    </div>
  );
}
