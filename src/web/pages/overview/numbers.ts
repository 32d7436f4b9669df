import { endKinds, type PeriodView } from "../../../core/stats/view.ts";

const whole = new Intl.NumberFormat("en");
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

export function count(value: number): string {
  return whole.format(value);
}

/** For an axis: `950`, `1.5K`. */
export function shortCount(value: number): string {
  return compact.format(value);
}

const units = [
  ["d", 86_400],
  ["h", 3_600],
  ["m", 60],
  ["s", 1],
] as const;

/** Two significant digits, which is all that a percentile has. */
export function duration(seconds: number): string {
  if (seconds === 0) return "0s";
  const [unit, size] = units.find(([, each]) => seconds >= each) ?? ["ms", 0.001];
  return `${Number((seconds / size).toPrecision(2))}${unit}`;
}

export function ended(period: PeriodView): number {
  return endKinds.reduce((sum, kind) => sum + period[kind], 0);
}

/** Of the tasks that succeeded or failed. Rounded down, so that one failure never shows as 100%. */
export function successRate({ succeeded, failed }: PeriodView): string {
  if (succeeded + failed === 0) return "–";
  return `${Math.floor((1_000 * succeeded) / (succeeded + failed)) / 10}%`;
}
