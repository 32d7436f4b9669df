import UPlot from "uplot";

import {
  type ChartSpec,
  columnsOf,
  formatTick,
  formatValue,
  type Series,
  type Timeline,
} from "./chart-data.ts";
import { shortCount } from "./numbers.ts";

import "uplot/dist/uPlot.min.css";

/** The bucket under the pointer, and its distance from the chart's left edge in pixels. */
export interface Hover {
  readonly index: number;
  readonly left: number;
  readonly isRightHalf: boolean;
}

export interface Plot {
  show(stats: Timeline): void;
  destroy(): void;
}

/** Draws a chart that fills `host`, and follows its size and the theme. Its range is fixed. */
export function createPlot(
  host: HTMLElement,
  spec: ChartSpec,
  stats: Timeline,
  onHover: (hover: Hover | undefined) => void,
): Plot {
  const size = () => ({ width: host.clientWidth, height: host.clientHeight });
  const paint = painter(host);
  const margin = Math.max(stats.bucketSeconds, 1) / 2;
  const options: UPlot.Options = {
    ...size(),
    padding: [8, isRoomy(stats) ? 24 : 4, 0, 0],
    legend: { show: false },
    ...(stats.range === "days" && {
      tzDate: (seconds) => UPlot.tzDate(new Date(seconds * 1_000), "Etc/UTC"),
    }),
    cursor: { y: false, drag: { x: false, y: false }, points: { show: false } },
    scales: {
      x: { range: (_plot, min, max) => [min - margin, max + margin] },
      y: {
        range: (_plot, _min, max) => [0, Math.max(1.1 * max, axisTopMin[spec.unit])],
      },
    },
    axes: axesOf(spec, stats, paint, `11px ${getComputedStyle(host).fontFamily}`),
    series: [{}, ...spec.series.map((each) => seriesOf(spec, each, paint)).toReversed()],
    hooks: { setCursor: [(plot) => onHover(hoverOf(plot))] },
  };
  const plot = new UPlot(options, columnsOf(spec, stats), host);

  const resizes = new ResizeObserver(() => plot.setSize(size()));
  const themes = new MutationObserver(() => plot.redraw(false, true));
  resizes.observe(host);
  themes.observe(document.documentElement, { attributeFilter: ["data-theme"] });
  return {
    show: (next) => plot.setData(columnsOf(spec, next)),
    destroy() {
      resizes.disconnect();
      themes.disconnect();
      plot.destroy();
    },
  };
}

/** These ranges have longer labels on both axes. */
function isRoomy({ range }: Timeline): boolean {
  return range === "all" || range === "days";
}

type Paint = (token: string, opacity?: number) => string;

/** A canvas cannot resolve `light-dark()`, so an element does. */
function painter(host: HTMLElement): Paint {
  return (token, opacity = 1) => {
    host.style.color = `var(--${token})`;
    return getComputedStyle(host).color.replace(")", `, ${opacity})`);
  };
}

function hoverOf(plot: UPlot): Hover | undefined {
  const index = plot.cursor.idx ?? undefined;
  if (index === undefined) return undefined;
  const left = plot.over.offsetLeft + plot.valToPos(plot.data[0][index] ?? 0, "x");
  return { index, left, isRightHalf: left > plot.width / 2 };
}

const [minute, hour, day] = [60, 3_600, 86_400];
const powers = [1, 10, 100, 1_000, 10_000, 100_000, 1_000_000];
const wholeSteps = powers.flatMap((power) => [power, 2 * power, 5 * power]);
const axisTopMin = {
  tasks: 4,
  seconds: 0.01,
  cores: 1,
  bytes: 1_000_000,
  percent: 100,
  hours: 0.04,
};
const steps = {
  tasks: wholeSteps,
  cores: [0.5, ...wholeSteps],
  bytes: [500_000, ...wholeSteps.map((step) => step * 1_000_000)],
  percent: [25, 50],
  hours: [0.01, 0.02, 0.05, 0.1, 0.2, 0.5, ...wholeSteps],
  seconds: [
    ...[0.001, 0.01, 0.1, 1].flatMap((power) => [power, 2 * power, 5 * power]),
    ...[1, minute].flatMap((unit) => [10, 20, 30, 60, 120, 300].map((each) => each * unit)),
    ...[0.5, 1, 2, 5, 10, 20].map((each) => each * day),
  ],
};
const timeSteps = {
  hour: [5, 10, 15, 30].map((each) => each * minute),
  day: [2, 3, 6, 12].map((each) => each * hour),
  week: [day, 2 * day, 3 * day],
  days: [2, 4, 7, 15, 30, 60, 90, 180].map((each) => each * day),
  all: [
    ...[1, minute].flatMap((unit) => [1, 2, 5, 10, 15, 30].map((each) => each * unit)),
    ...[1, 2, 3, 6, 12].map((each) => each * hour),
    ...[1, 2, 4, 7, 15, 30, 90, 365].map((each) => each * day),
  ],
};

function axesOf({ unit }: ChartSpec, stats: Timeline, paint: Paint, font: string): UPlot.Axis[] {
  const common = { font, stroke: () => paint("muted"), ticks: { show: false } };
  return [
    {
      ...common,
      size: 24,
      gap: 7,
      space: 72,
      incrs: timeSteps[stats.range],
      grid: { show: false },
      values: (_plot, ticks, _axis, _space, step) =>
        ticks.map((tick) => formatTick(stats, tick, step)),
    },
    {
      ...common,
      size: isRoomy(stats) ? 60 : 46,
      gap: 8,
      space: 32,
      incrs: steps[unit],
      grid: { stroke: () => paint("border", 0.8), width: 1 },
      values: (_plot, ticks) =>
        ticks.map(unit === "tasks" ? shortCount : (tick) => formatValue({ unit }, tick)),
    },
  ];
}

function seriesOf({ shape }: ChartSpec, { color }: Series, paint: Paint): UPlot.Series {
  const stroke = () => paint(color);
  if (shape === "bars") {
    const paths = UPlot.paths.bars?.({ size: [0.72, 24] });
    return { fill: stroke, width: 0, points: { show: false }, ...(paths && { paths }) };
  }
  const points = { show: false, filter: lonePoints, size: 4, width: 0, fill: stroke };
  const fill = ({ ctx, bbox: { top, height } }: UPlot) => {
    const gradient = ctx.createLinearGradient(0, top, 0, top + height);
    gradient.addColorStop(0, paint(color, 0.35));
    gradient.addColorStop(1, paint(color, 0.03));
    return gradient;
  };
  return { stroke, width: 1.75, points, ...(shape === "area" && { fill }) };
}

/** A value between two gaps is part of no line, so it is drawn as a point. */
function lonePoints({ data }: UPlot, series: number): number[] {
  const has = Array.from(data[series] ?? [], (value) => typeof value === "number");
  return has.flatMap((isSet, at) => (isSet && !has[at - 1] && !has[at + 1] ? at : []));
}
