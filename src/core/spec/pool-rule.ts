import { formatDuration, parseDuration, unitsMs } from "../duration.ts";
import { limits } from "../limits.ts";

/** At most `count` starts in any period of this length. */
export type Rate = { readonly count: number; readonly periodMs: number };

/** A `[concurrency]` table. Copied into the spec at submission. */
export type PoolRule = {
  readonly pool: string;
  /** The tasks that may run at once. */
  readonly limit?: number;
  readonly rate?: Rate;
  /** The limit and the rate apply to each value of this variable. */
  readonly per?: string;
  /** The type's default for that variable. */
  readonly perDefault?: string;
};

/** A step's pool is named `WORKFLOW.STEP` by default, so there is room for both. */
const nameLengthMax = limits.typeNameBytesMax + 1 + limits.stepNameBytesMax;

export function isPoolName(text: string): boolean {
  return text.length <= nameLengthMax && /^\w[\w.-]*$/.test(text);
}

export function describeBadPoolName(text: string): string {
  return `${JSON.stringify(text.slice(0, 80))} is not a valid pool name; use at most ${nameLengthMax} letters, digits, "_", "-" and ".", such as "db".`;
}

export function isPoolLimit(given: unknown): given is number {
  return Number.isInteger(given) && Number(given) >= 1 && Number(given) <= limits.poolLimitMax;
}

export const limitAdvice = `use a whole number from 1 to ${limits.poolLimitMax}, such as 2`;

export const rateAdvice = `write up to ${limits.rateCountMax} starts for a period from 1s to ${formatDuration(limits.ratePeriodMsMax)}, such as "10/m" or "100/15m"`;

/** Parses `COUNT/PERIOD`. The period is a duration, whose leading 1 may be left out. */
export function parseRate(text: string): Rate | undefined {
  const [, digits, period = ""] = /^(\d{1,9}) ?\/ ?(.*[a-z])$/i.exec(text.trim()) ?? [];
  const count = Number(digits);
  const periodMs = parseDuration(/^[\d.]/.test(period) ? period : `1${period}`) ?? 0;
  const isValid =
    count >= 1 &&
    count <= limits.rateCountMax &&
    periodMs >= 1_000 &&
    periodMs <= limits.ratePeriodMsMax;
  return isValid ? { count, periodMs } : undefined;
}

/** The exact inverse of {@link parseRate}. */
export function formatRate({ count, periodMs }: Rate): string {
  const unit = (["d", "h", "m", "s"] as const).find((u) => periodMs % unitsMs[u] === 0) ?? "ms";
  return `${count}/${periodMs === unitsMs[unit] ? "" : periodMs / unitsMs[unit]}${unit}`;
}
