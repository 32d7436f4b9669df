// The search, the filters and the sort orders of the list.

import type { ScheduleView } from "../../../core/schedule/view.ts";
import {
  conditionOf,
  conditions,
  expectedTicks,
  isInTrouble,
  scheduledText,
} from "../../../present/schedule.ts";

const timeOf = (at: string | undefined) => (at === undefined ? null : Date.parse(at));

/** Null comes last in both directions. Equal values are ordered by title or name. */
const sortValues = {
  name: () => 0,
  trouble: (schedule) => (isInTrouble(schedule) ? 0 : 1),
  state: (schedule) => conditions.indexOf(conditionOf(schedule)),
  last: ({ recentRuns }) => timeOf(recentRuns[0]?.scheduledAt),
  takes: ({ typicalDuration }) => typicalDuration,
  next: (schedule) => timeOf(expectedTicks(schedule)[0]),
} satisfies Record<string, (schedule: ScheduleView) => number | null>;

export interface Order {
  readonly key: keyof typeof sortValues;
  readonly isDescending: boolean;
}

/** Reads `next` or `-next`. Without a key, trouble comes first. An unknown key sorts by name. */
export function parseOrder(text: string): Order {
  if (text === "") return { key: "trouble", isDescending: false };
  const key = text.replace(/^-/, "");
  if (!Object.hasOwn(sortValues, key)) return { key: "name", isDescending: false };
  return { key: key as Order["key"], isDescending: key !== text };
}

const collator = new Intl.Collator(undefined, { numeric: true });

export function sorted(
  schedules: readonly ScheduleView[],
  { key, isDescending }: Order,
): readonly ScheduleView[] {
  const sign = isDescending ? -1 : 1;
  return schedules
    .map((schedule) => ({
      schedule,
      label: schedule.title ?? schedule.name,
      value: sortValues[key](schedule),
    }))
    .toSorted((a, b) => {
      const byPresence = Number(a.value === null) - Number(b.value === null);
      const byValue = (a.value ?? 0) - (b.value ?? 0);
      return byPresence || sign * (byValue || collator.compare(a.label, b.label));
    })
    .map(({ schedule }) => schedule);
}

/** The schedules that contain every word of the search, in any case. */
export function matching(
  schedules: readonly ScheduleView[],
  search: string,
): readonly ScheduleView[] {
  const words = search.toLowerCase().match(/\S+/g);
  if (words === null) return schedules;
  return schedules.filter((schedule) => {
    const { name, title, when, description, owner } = schedule;
    const fields = [name, title, when, description, owner, scheduledText(schedule)];
    const text = fields.join(" ").toLowerCase();
    return words.every((word) => text.includes(word));
  });
}

export interface StateFilter {
  /** The value of the parameter `state`. */
  readonly state: string;
  readonly label: string;
  readonly matches: (schedule: ScheduleView) => boolean;
}

const everyState: StateFilter = { state: "", label: "All", matches: () => true };

export const stateFilters: readonly StateFilter[] = [
  everyState,
  { state: "trouble", label: "In trouble", matches: isInTrouble },
  { state: "active", label: "Active", matches: (each) => conditionOf(each) === "active" },
  { state: "paused", label: "Paused", matches: (each) => conditionOf(each) === "paused" },
  { state: "finished", label: "Finished", matches: (each) => conditionOf(each) === "finished" },
];

/** An unknown state does not filter. */
export function parseStateFilter(text: string): StateFilter {
  return stateFilters.find(({ state }) => state === text) ?? everyState;
}
