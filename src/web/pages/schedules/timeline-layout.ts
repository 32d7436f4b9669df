// Positions are percentages of the period.

import type { UpcomingTicks, UpcomingView } from "../../../core/schedule/upcoming.ts";

type Period = Pick<UpcomingView, "from" | "to" | "step">;

interface Span {
  readonly at: string;
  readonly left: number;
  readonly width: number;
}

function positionIn({ from, to }: Period, time: number): number {
  return Math.min(100, (100 * (time - Date.parse(from))) / (Date.parse(to) - Date.parse(from)));
}

/** A point for each tick. For a dense schedule, a band for each series of adjacent steps. */
export function spansOf({ ticks, isDense }: UpcomingTicks, period: Period): readonly Span[] {
  const stepMs = period.step * 1_000;
  const spans: { at: string; end: number }[] = [];
  for (const at of ticks) {
    const time = Date.parse(at);
    const stepStart = time - (time % stepMs);
    const last = spans.at(-1);
    if (isDense && last?.end === stepStart) last.end += stepMs;
    else spans.push({ at, end: isDense ? stepStart + stepMs : time });
  }
  return spans.map(({ at, end }) => {
    const left = positionIn(period, Date.parse(at));
    return { at, left, width: positionIn(period, end) - left };
  });
}

/** Every third hour of the browser's clock. */
export function hourMarks(period: Period): readonly { time: number; left: number }[] {
  const marks = [];
  const date = new Date(period.from);
  date.setHours(date.getHours() - (date.getHours() % 3) + 3, 0, 0, 0);
  while (date.getTime() < Date.parse(period.to)) {
    marks.push({ time: date.getTime(), left: positionIn(period, date.getTime()) });
    date.setHours(date.getHours() + 3);
  }
  return marks;
}
