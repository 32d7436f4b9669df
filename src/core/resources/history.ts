// An attempt's usage over time. The file has one JSON array for each point, which begins with the
// format's version. A damaged line therefore loses only its own point.

export const historyName = "blanket.usage-history";

const version = 1;
/** The largest time that a `Date` can hold. */
const valueMax = 8.64e15;

/** The usage during one period. Null means that it was not measured. */
export interface UsagePoint {
  /** The end of the period, in Unix milliseconds. */
  readonly at: number;
  readonly durationMs: number;
  /** The average number of cores in use. */
  readonly cpus: number | null;
  /** The highest in the period. */
  readonly memoryBytes: number | null;
  /** In percent: the average over the period and the attempt's cards. */
  readonly gpuLoad: number | null;
  /** The highest sum over the attempt's cards. */
  readonly gpuMemoryBytes: number | null;
}

/** Each point starts a new line, in case a full disk has cut the previous one short. */
export function formatPoint(point: UsagePoint): string {
  const { at, durationMs, cpus, memoryBytes, gpuLoad, gpuMemoryBytes } = rounded(point);
  return `\n${JSON.stringify([version, at, durationMs, cpus, memoryBytes, gpuLoad, gpuMemoryBytes])}`;
}

/** Skips the lines that it cannot read. Sorts by time, because a clock can be set back. */
export function parseHistory(text: string): readonly UsagePoint[] {
  const points = text.split("\n").flatMap((line) => parsePoint(line) ?? []);
  return points.toSorted((a, b) => a.at - b.at);
}

const linePattern = new RegExp(String.raw`^\[${version}(?:,(?:null|\d+(?:\.\d+)?)){6}\]$`);

function parsePoint(line: string): UsagePoint | undefined {
  if (!linePattern.test(line)) return undefined;
  const fields = line.slice(1, -1).split(",");
  const values = fields.map((field) => (Number(field) <= valueMax ? Number(field) : null));
  const [, at, durationMs, ...figures] = values;
  const [cpus = null, memoryBytes = null, gpuLoad = null, gpuMemoryBytes = null] = figures;
  if (!at || !durationMs) return undefined;
  return rounded({ at, durationMs, cpus, memoryBytes, gpuLoad, gpuMemoryBytes });
}

/**
 * Merges sorted points into at most `pointsMax` periods of equal length. The length is a power of
 * two, so thinning again only joins whole periods, and a peak does not drift.
 */
export function thinHistory(
  points: readonly UsagePoint[],
  pointsMax: number,
): readonly UsagePoint[] {
  if (points.length <= pointsMax) return points;
  let periodMs = 1_024;
  const periodOf = ({ at }: UsagePoint): number => Math.floor(at / periodMs);
  while (new Set(points.map(periodOf)).size > Math.max(pointsMax, 1)) periodMs *= 2;
  return [...Map.groupBy(points, periodOf).values()].map(merged);
}

function merged(points: readonly UsagePoint[]): UsagePoint {
  const at = Math.max(...points.map((point) => point.at));
  const from = Math.min(...points.map((point) => point.at - point.durationMs));
  return rounded({
    at,
    durationMs: at - from,
    cpus: average(points, "cpus"),
    memoryBytes: highest(points, "memoryBytes"),
    gpuLoad: average(points, "gpuLoad"),
    gpuMemoryBytes: highest(points, "gpuMemoryBytes"),
  });
}

function average(points: readonly UsagePoint[], figure: keyof UsagePoint): number | null {
  let sum = 0;
  let measuredMs = 0;
  for (const { [figure]: value, durationMs } of points) {
    if (value === null) continue;
    sum += value * durationMs;
    measuredMs += durationMs;
  }
  return measuredMs === 0 ? null : sum / measuredMs;
}

function highest(points: readonly UsagePoint[], figure: keyof UsagePoint): number | null {
  const values = points.flatMap((point) => point[figure] ?? []);
  return values.length === 0 ? null : Math.max(...values);
}

function rounded(point: UsagePoint): UsagePoint {
  const { at, durationMs, cpus, memoryBytes, gpuLoad, gpuMemoryBytes } = point;
  return {
    at: Math.round(at),
    durationMs: Math.ceil(durationMs),
    cpus: cpus && Number(cpus.toFixed(3)),
    memoryBytes: memoryBytes && Math.round(memoryBytes),
    gpuLoad: gpuLoad && Number(gpuLoad.toFixed(1)),
    gpuMemoryBytes: gpuMemoryBytes && Math.round(gpuMemoryBytes),
  };
}
