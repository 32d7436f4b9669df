import { setTimeout as delay } from "node:timers/promises";

import { launcherOf } from "../bench-node.ts";
import type { BenchContext, Budget, Figure, Row } from "../figure.ts";
import { median } from "../statistics.ts";
import { rounded } from "../table.ts";
import { versionOf } from "./shell-tools.ts";
import type { Round, Tool, Workload } from "./tool.ts";

/** One tool against others, with the same tasks in every round. */
export interface Comparison extends Pick<Figure, "id" | "title"> {
  readonly workload: Workload;
  readonly subject: Tool;
  readonly others: readonly Tool[];
  readonly tasks: number;
  readonly warmUpTasks: number;
  readonly rounds: number;
  /** For the ratio of the subject to each other tool. */
  readonly budget?: Budget;
  /** A round returns the time for one task, and the table shows times instead of rates. */
  readonly isLatency?: boolean;
  /** How often all is repeated with fresh tools, which start in reverse order every other time. */
  readonly starts?: number;
}

export const notInstalled = "install it with `sh scripts/bench/peers/install.sh`";

/** Lets a tool finish its background work before the next one is timed. */
const settleMs = 100;

/** The benchmark for a comparison. A tool that is not installed is reported as not measured. */
export function compare(comparison: Comparison): Figure {
  const { id, title, subject, others } = comparison;
  return {
    id,
    title,
    lacking: () => (others.some(isPresent) ? undefined : notInstalled),
    async measure(context) {
      const tools = [subject, ...others.filter(isPresent)];
      const results = new Map<Tool, readonly number[]>();
      for (let start = 0; start < (comparison.starts ?? 1); start += 1) {
        const order = start % 2 === 0 ? tools : tools.toReversed();
        const series = await useAll(order, comparison.workload, new Map(), (started) =>
          alternate(comparison, context, started),
        );
        for (const [tool, values] of series)
          results.set(tool, [...(results.get(tool) ?? []), ...values]);
      }
      return rowsOf(comparison, results);
    },
  };
}

/** Compares the subject with the same setup of the build that `--against` names. */
export function compareBuilds(comparison: Omit<Comparison, "others">): Figure {
  const { id, title, subject } = comparison;
  return {
    id,
    title,
    isOptIn: true,
    measure(context) {
      const { against } = context;
      if (against === undefined) throw new Error("--against must name another checkout.");
      const other: Tool = {
        ...subject,
        name: "other build",
        version: () => versionOf(launcherOf(against), "version"),
        use: (workload, act) => subject.use(workload, act, against),
      };
      return compare({ starts: 2, ...comparison, others: [other] }).measure(context);
    },
  };
}

function isPresent(tool: Tool): boolean {
  return tool.version() !== undefined;
}

function useAll<T>(
  [tool, ...rest]: readonly Tool[],
  workload: Workload,
  started: ReadonlyMap<Tool, Round>,
  act: (started: ReadonlyMap<Tool, Round>) => Promise<T>,
): Promise<T> {
  if (tool === undefined) return act(started);
  return tool.use(workload, (round) =>
    useAll(rest, workload, new Map([...started, [tool, round]]), act),
  );
}

/** Each tool's figure in each round. Every other round reverses the order, to cancel drift. */
async function alternate(
  { tasks, warmUpTasks, rounds, workload, isLatency = false }: Comparison,
  { quick, sizes, say }: BenchContext,
  started: ReadonlyMap<Tool, Round>,
): Promise<ReadonlyMap<Tool, readonly number[]>> {
  const scaled = (count: number) =>
    sizes?.[0] ?? (quick ? Math.max(workload.slots, count / 2) : count);
  const series = [...started].map(([tool, round]) => ({ tool, round, values: [] as number[] }));
  for (const { round } of series) await round(scaled(warmUpTasks));
  for (let index = 0; index < (quick ? 1 : rounds); index += 1) {
    for (const { round, values } of index % 2 === 0 ? series : series.toReversed()) {
      await delay(settleMs);
      const ms = await round(scaled(tasks));
      values.push(isLatency ? ms : (scaled(tasks) * 1000) / ms);
    }
    const figures = series.map(({ tool, values }) => `${tool.name} ${rounded(values[index] ?? 0)}`);
    say(`round ${index + 1}: ${figures.join("; ")}`);
  }
  return new Map(series.map(({ tool, values }) => [tool, values]));
}

function rowsOf(
  { subject, others, budget, isLatency = false }: Comparison,
  results: ReadonlyMap<Tool, readonly number[]>,
): readonly Row[] {
  const unit = isLatency ? "ms" : "/s";
  const absolute = (tool: Tool, values: readonly number[]): Row => ({
    what: tool.name,
    value: median(values),
    unit,
    note: `${tool.version()}; ${tool.durability}`,
  });
  const own = results.get(subject) ?? [];
  const rows = others.flatMap((tool): Row[] => {
    const values = results.get(tool);
    if (values === undefined) {
      return [{ what: tool.name, value: Number.NaN, unit, note: notInstalled }];
    }
    const ratios = values.map((value, index) => Number(own[index]) / value);
    const ratio: Row = {
      what: `${subject.name} / ${tool.name}`,
      value: median(ratios),
      unit: "×",
      ...(budget && { budget }),
      note: `rounds: ${rounded(Math.min(...ratios))} to ${rounded(Math.max(...ratios))}`,
    };
    return [absolute(tool, values), ratio];
  });
  return [absolute(subject, own), ...rows];
}
