import { useMemo } from "preact/hooks";

import { dayMs } from "../../../core/hours/sheet.ts";
import type { OwnerHours } from "../../../core/hours/view.ts";
import { useQuery } from "../../api/use-query.ts";
import { useNumberParameter, useParameter } from "../../app/parameters.ts";
import { Loaded } from "../../ui/states.tsx";
import { Chart } from "./chart.tsx";
import { dateOf, hoursData, hoursSpec, type Measure } from "./hours-data.ts";

const periods = [30, 90, 365] as const;

/** With `isOptional`, it shows nothing unless there are hours. */
export function HoursByDay({ isOptional = false }: { readonly isOptional?: boolean }) {
  const [asked, setDays] = useNumberParameter("days", periods[0]);
  const days = periods.find((each) => each === asked) ?? periods[0];
  const [owner, setOwner] = useParameter("owner");
  const since = dateOf(Date.now() - days * dayMs);
  const query = useQuery("GET /owner/hours", { since }, { everyMs: 60_000, keepsPrevious: true });
  const names = query.data?.owners.map(({ name }) => name) ?? [];
  if (isOptional && names.length === 0) return null;
  const chosen = names.includes(owner) ? owner : "";
  return (
    <>
      <div class="row overview-hours">
        <h2>Hours by day</h2>
        <select
          aria-label="Whose hours"
          value={chosen}
          onChange={(event) => setOwner(event.currentTarget.value)}
        >
          <option value="">All owners</option>
          {names.map((name) => (
            <option key={name} value={name}>
              {name}
            </option>
          ))}
        </select>
        <select
          aria-label="Period of the hours"
          value={days}
          onChange={(event) => setDays(Number(event.currentTarget.value))}
        >
          {periods.map((each) => (
            <option key={each} value={each}>
              {each} days
            </option>
          ))}
        </select>
      </div>
      <Loaded query={query}>
        {({ owners: all, gaps, firstDay }) => {
          const owners = all.filter(({ name }) => chosen === "" || name === chosen);
          const shown = { owners, firstDay: firstDay ?? since };
          return (
            <>
              <HoursChart measure="cpuHours" {...shown} />
              {owners.some(({ gpuHours }) => gpuHours > 0) && (
                <HoursChart measure="gpuHours" {...shown} />
              )}
              {gaps.map(({ cause, message }) => (
                <p key={cause} class="overview-note muted">
                  {message}
                </p>
              ))}
            </>
          );
        }}
      </Loaded>
    </>
  );
}

interface HoursChartProps {
  readonly owners: readonly OwnerHours[];
  readonly measure: Measure;
  readonly firstDay: string;
}

function HoursChart({ owners, measure, firstDay }: HoursChartProps) {
  const { legends, stats } = hoursData(owners, measure, firstDay);
  // A new spec would rebuild the plot.
  const spec = useMemo(() => hoursSpec(measure, legends), [measure, JSON.stringify(legends)]);
  return <Chart spec={spec} stats={stats} />;
}
