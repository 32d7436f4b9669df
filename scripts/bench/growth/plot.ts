/** The table's rows, in order. The first six are also the panels of the plot. */
export const measures = [
  { key: "rate", title: "throughput", unit: "/s" },
  { key: "latencyMs", title: "latency p50", unit: "ms" },
  { key: "listMs", title: "list p99", unit: "ms" },
  { key: "rssMb", title: "RSS", unit: "MB" },
  { key: "diskMb", title: "store on disk", unit: "MB" },
  { key: "startS", title: "start", unit: "s" },
  { key: "rebuildS", title: "start that rebuilds the summaries", unit: "s" },
] as const;

export type Measure = (typeof measures)[number]["key"];
export type Point = { readonly tasks: number } & Partial<Record<Measure, number>>;

export interface Curve {
  readonly name: string;
  readonly points: readonly Point[];
}

const panel = { width: 250, height: 170, left: 48, top: 28, right: 228, bottom: 140 };
const legendHeight = 28;
const styles = ['stroke="#0969da"', 'stroke="#bc4c00" stroke-dasharray="5 3"'];

/** An SVG with one panel for each measure, over the number of tasks on a logarithmic axis. */
export function plot(curves: readonly Curve[]): string {
  const [width, height] = [panel.width * 3, panel.height * 2 + legendHeight];
  const legend = curves.flatMap(({ name }, index) => [
    `<path d="M${panel.left + index * 140} 16h24" stroke-width="2" ${styles[index]}/>`,
    text(panel.left + index * 140 + 30, 20, "start", `${name} tasks`),
  ]);
  const panels = measures.slice(0, 6).flatMap((measure, index) => {
    const [x, y] = [(index % 3) * panel.width, Math.floor(index / 3) * panel.height + legendHeight];
    return [`<g transform="translate(${x} ${y})">`, ...panelOf(curves, measure), "</g>"];
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="12">`,
    "<title>Speed and size of one node by its number of tasks</title>",
    '<rect width="100%" height="100%" fill="#fff"/>',
    ...legend,
    ...panels,
    "</svg>\n",
  ].join("\n");
}

function panelOf(curves: readonly Curve[], { key, title, unit }: (typeof measures)[number]) {
  const { left, top, right, bottom } = panel;
  const all = curves.flatMap(({ points }) => points);
  const powers = all.map(({ tasks }) => Math.log10(tasks));
  const first = Math.floor(Math.min(...powers));
  const decades = Math.max(1, Math.ceil(Math.max(...powers)) - first);
  const most = roundedUp(Math.max(...all.map((point) => point[key] ?? 0)));
  const xOf = (tasks: number) =>
    Math.round(left + ((Math.log10(tasks) - first) / decades) * (right - left));
  const yOf = (value: number) => Math.round(bottom - (value / most) * (bottom - top));
  const grid = [0, most / 2, most].flatMap((value) => [
    `<path d="M${left} ${yOf(value)}H${right}" stroke="#d0d7de"/>`,
    text(left - 6, yOf(value) + 4, "end", value.toLocaleString("en")),
  ]);
  const ticks = Array.from({ length: decades + 1 }, (_, index) => {
    const tasks = 10 ** (first + index);
    return text(
      xOf(tasks),
      bottom + 16,
      "middle",
      tasks.toLocaleString("en", { notation: "compact" }),
    );
  });
  const lines = curves.flatMap(({ points }, index) => {
    const places = points.flatMap(({ tasks, [key]: value }) =>
      value === undefined ? [] : `${xOf(tasks)},${yOf(value)}`,
    );
    const line = `<polyline points="${places.join(" ")}" fill="none" stroke-width="2" ${styles[index]}/>`;
    return places.length === 0 ? [] : line;
  });
  const heading = `<tspan font-weight="bold">${title}</tspan> (${unit.replace(/^\//, "tasks/")})`;
  return [text(left, top - 10, "start", heading), ...grid, ...ticks, ...lines];
}

function text(x: number, y: number, anchor: string, content: string): string {
  return `<text x="${x}" y="${y}" text-anchor="${anchor}">${content}</text>`;
}

function roundedUp(value: number): number {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 4, 6, 8].find((step) => step * power >= value) ?? 10);
}
