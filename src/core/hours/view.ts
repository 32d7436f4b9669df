import { BlanketError } from "../errors.ts";
import { adviseOnTime, parseTime } from "../parse-time.ts";
import { rfc3339 } from "../rfc3339.ts";
import { dayMs, dayOf, type Gap, type GapCause, type Sheet } from "./sheet.ts";

/** Times as `parseTime` reads them. The period is widened to whole days in UTC. */
export interface HoursQuery {
  readonly since?: string | undefined;
  /** Exclusive. */
  readonly until?: string | undefined;
}

export interface Hours {
  readonly cpuHours: number;
  readonly gpuHours: number;
}

export interface OwnerHours extends Hours {
  readonly name: string;
  /** Oldest first, without the days on which nothing of theirs ran. */
  readonly days: readonly (Hours & { readonly day: string })[];
}

/** All gaps of one cause in the period. */
interface GapView {
  readonly cause: string;
  readonly nodes: readonly string[];
  readonly lastDay: string;
  readonly message: string;
}

export interface HoursView {
  /** Dates in UTC, both inclusive. Null if the period is open at that end. */
  readonly firstDay: string | null;
  readonly lastDay: string | null;
  /** Sorted by name. */
  readonly owners: readonly OwnerHours[];
  readonly gaps: readonly GapView[];
}

/** Both inclusive, and infinite at an open end. */
interface Period {
  readonly first: number;
  readonly last: number;
}

const hourMs = 3_600_000;
const namedNodesMax = 5;

/** @throws QUERY_INVALID */
export function periodOf({ since, until }: HoursQuery): Period {
  const from = since === undefined ? -Infinity : readTime("since", since);
  const to = until === undefined ? Infinity : readTime("until", until);
  if (to <= from) throw invalid("until", `until must be after since, but is ${until}.`);
  return { first: since === undefined ? -Infinity : dayOf(from), last: dayOf(to - 1) };
}

function readTime(name: string, text: string): number {
  const time = parseTime(text);
  if (time !== undefined) return time;
  throw invalid(name, `${name} cannot be ${JSON.stringify(text)}; ${adviseOnTime(text)}.`);
}

function invalid(field: string, message: string): BlanketError {
  return new BlanketError("QUERY_INVALID", message, { field });
}

function dateOf(day: number): string {
  return rfc3339(day * dayMs).replace(/T.*/, "");
}

export function toHoursView(sheets: readonly Sheet[], { first, last }: Period): HoursView {
  const gaps = sheets
    .flatMap(({ gap }) => gap ?? [])
    .filter(({ firstDay, lastDay }) => lastDay >= first && firstDay <= last);
  const byCause = Map.groupBy(gaps, ({ cause }) => cause);
  return {
    firstDay: Number.isFinite(first) ? dateOf(first) : null,
    lastDay: Number.isFinite(last) ? dateOf(last) : null,
    owners: sumSheets(sheets.filter(({ day }) => day >= first && day <= last)),
    gaps: [...byCause.keys()].toSorted().map((cause) => toGapView(cause, byCause.get(cause) ?? [])),
  };
}

interface DaySum {
  readonly day: string;
  cpuMs: number;
  gpuMs: number;
}

function sumSheets(sheets: readonly Sheet[]): readonly OwnerHours[] {
  const sums = new Map<string, DaySum[]>();
  function sumOf(owner: string, day: string): DaySum {
    const days = sums.get(owner) ?? [];
    const latest = days.at(-1);
    if (latest?.day === day) return latest;
    const sum = { day, cpuMs: 0, gpuMs: 0 };
    days.push(sum);
    sums.set(owner, days);
    return sum;
  }
  for (const { day, owners, cpuMs, gpuMs } of sheets.toSorted((a, b) => a.day - b.day)) {
    const date = dateOf(day);
    for (const [at, owner] of owners.entries()) {
      const sum = sumOf(owner, date);
      sum.cpuMs += cpuMs[at] ?? 0;
      sum.gpuMs += gpuMs[at] ?? 0;
    }
  }
  return Array.from(sums, ([name, days]) => ({
    name,
    ...hoursOf(days),
    days: days.map((sum) => ({ day: sum.day, ...hoursOf([sum]) })),
  })).toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

function hoursOf(days: readonly DaySum[]): Hours {
  return {
    cpuHours: days.reduce((total, { cpuMs }) => total + cpuMs, 0) / hourMs,
    gpuHours: days.reduce((total, { gpuMs }) => total + gpuMs, 0) / hourMs,
  };
}

const gapReasons: Readonly<Partial<Record<string, string>>> = {
  older: "an older version of Blanket did not count them",
  lost: "attempts were lost without a known end, as in a power cut",
  removed: "a node was removed before it had handed them over",
  unreachable: "a node could not be asked for its running and latest attempts",
  damaged: "some stored totals are damaged",
  expired: "they are too old to be kept",
} satisfies Record<GapCause, string>;

function toGapView(cause: string, gaps: readonly Gap[]): GapView {
  const nodes = [...new Set(gaps.map(({ node }) => node).filter((node) => node !== ""))].toSorted();
  const lastDay = dateOf(gaps.reduce((latest, gap) => Math.max(latest, gap.lastDay), 0));
  const more = nodes.length > namedNodesMax ? ` and ${nodes.length - namedNodesMax} more` : "";
  const where = nodes.length === 0 ? "" : ` on ${nodes.slice(0, namedNodesMax).join(", ")}${more}`;
  const message = `Hours${where} up to ${lastDay} may be missing: ${gapReasons[cause] ?? cause}.`;
  return { cause, nodes, lastDay, message };
}
