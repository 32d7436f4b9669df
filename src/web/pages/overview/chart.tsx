import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";

import { useToggleParameter } from "../../app/parameters.ts";
import { Icon } from "../../ui/icon.tsx";
import { type ChartSpec, formatPeriod, formatValue, isEmpty, type Timeline } from "./chart-data.ts";
import { createPlot, type Hover, type Plot } from "./plot.ts";

import "./chart.css";

interface ChartProps<T extends Timeline = Timeline> {
  readonly spec: ChartSpec<T>;
  readonly stats: T;
}

/** A card with a chart, which can also be read as a table. */
export function Chart<T extends Timeline>({ spec, stats }: ChartProps<T>) {
  const [isTable, toggleTable] = useToggleParameter("table", spec.title);
  const toggle = `Show ${spec.title.toLowerCase()} as a table`;
  return (
    <section class="card overview-chart" data-shape={spec.shape}>
      <div class="overview-chart-header">
        <div class="overview-chart-title">
          <h2>{spec.title}</h2>
          <p class="muted">{spec.caption(stats)}</p>
        </div>
        {spec.series.length > 1 && (
          <ul class="overview-legend">
            {spec.series.map(({ label, color }) => (
              <li key={label}>
                <Swatch color={color} />
                {label}
              </li>
            ))}
          </ul>
        )}
        <button
          type="button"
          class="button quiet icon"
          title={toggle}
          aria-label={toggle}
          aria-pressed={isTable}
          onClick={toggleTable}
        >
          <Icon name="list" />
        </button>
      </div>
      {isTable ? <Values spec={spec} stats={stats} /> : <Canvas spec={spec} stats={stats} />}
    </section>
  );
}

function Swatch({ color }: { readonly color: string }) {
  return <span class="overview-swatch" style={{ background: `var(--${color})` }} />;
}

function Canvas({ spec, stats }: ChartProps) {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<Plot | undefined>(undefined);
  const [hover, setHover] = useState<Hover | undefined>(undefined);
  useLayoutEffect(() => {
    if (host.current !== null) plot.current = createPlot(host.current, spec, stats, setHover);
    return () => plot.current?.destroy();
  }, [spec, stats.range]);
  useEffect(() => plot.current?.show(stats), [stats]);
  const bucket = hover && stats.buckets[hover.index];
  return (
    <div class="overview-plot" role="img" aria-label={`${spec.title}. ${spec.summary(stats)}`}>
      <div class="overview-canvas" ref={host} />
      {isEmpty(spec, stats) && <span class="overview-no-data muted">{spec.empty}</span>}
      {hover && bucket && (
        <div
          class="overview-tooltip"
          data-flipped={hover.isRightHalf}
          style={{ left: `${hover.left}px` }}
        >
          <div class="muted">{formatPeriod(stats, bucket)}</div>
          {bucket.note && <div class="muted">{bucket.note}</div>}
          {spec.series.map((each) => (
            <div key={each.label}>
              <Swatch color={each.color} />
              {each.label}
              <strong class="number">{formatValue(spec, each.valueOf(bucket))}</strong>
            </div>
          ))}
        </div>
      )}
    </div>
  );
}

function Values({ spec, stats }: ChartProps) {
  return (
    <div class="overview-plot overview-values" tabIndex={0} role="group" aria-label={spec.title}>
      <table class="table">
        <thead>
          <tr>
            <th>Time</th>
            {spec.series.map(({ label }) => (
              <th key={label} class="number">
                {label}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {stats.buckets.toReversed().map((bucket) => (
            <tr key={bucket.at}>
              <td>
                <time dateTime={bucket.at}>{formatPeriod(stats, bucket)}</time>
                {bucket.note && <span class="muted"> · {bucket.note}</span>}
              </td>
              {spec.series.map((each) => (
                <td key={each.label} class="number">
                  {formatValue(spec, each.valueOf(bucket))}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
