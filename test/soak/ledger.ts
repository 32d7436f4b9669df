import type { Api } from "./api.ts";
import {
  createDataLedger,
  type DataCounts,
  type DataLedger,
  type DataWriter,
} from "./data-ledger.ts";
import { createGroupLedger, type GroupCounts, type GroupLedger } from "./group-ledger.ts";
import { repeatedStarts, type Starts } from "./start-log.ts";
import { countUnexpired } from "./steady-state.ts";
import { createTaskLedger, type TaskCounts, type TaskLedger } from "./task-ledger.ts";
import { createTickLedger, type Period, type TickCounts, type TickLedger } from "./tick-ledger.ts";
import { dataArray, packedArray, plainArray, schedules, workflow } from "./workload.ts";

/** Combines the ledgers of all kinds of work. */
export interface Ledger {
  readonly tasks: TaskLedger;
  readonly plainArrays: GroupLedger;
  readonly packedArrays: GroupLedger;
  readonly workflows: GroupLedger;
  readonly data: DataLedger;
  readonly dataArrays: GroupLedger;
  readonly ticks: readonly TickLedger[];
  /** All nodes must be up, and the first must be one that is never restarted. */
  audit(nodes: readonly Api[], now: number): Promise<void>;
  counts(): Counts;
}

export interface Counts {
  readonly tasks: TaskCounts;
  readonly groups: readonly GroupCounts[];
  readonly data: DataCounts;
  readonly schedules: readonly TickCounts[];
  /** The number of different items, steps and ticks in the start log. */
  readonly started: number;
  readonly repeated: readonly string[];
  /** The tasks, groups and ticks that have no verdict yet. */
  readonly open: number;
  /** A line for each failed check. */
  readonly problems: readonly string[];
}

/** The schedules tick during `period`. */
export function createLedger(period: Period, readStarts: () => Starts, writer: DataWriter): Ledger {
  const tasks = createTaskLedger();
  const plainArrays = createGroupLedger(plainArray, readStarts);
  const packedArrays = createGroupLedger(packedArray, readStarts);
  const workflows = createGroupLedger(workflow, readStarts);
  const data = createDataLedger(writer);
  const dataArrays = createGroupLedger(dataArray, readStarts);
  const groups = [plainArrays, packedArrays, workflows, dataArrays];
  const ticks = schedules.map((job) => createTickLedger(job, period, readStarts));
  let unexpiredMax = 0;

  return {
    tasks,
    plainArrays,
    packedArrays,
    workflows,
    data,
    dataArrays,
    ticks,
    async audit(nodes, now) {
      for (const ledger of [tasks, data, ...groups, ...ticks]) await ledger.audit(nodes, now);
      unexpiredMax = Math.max(unexpiredMax, await countUnexpired(nodes[0] as Api, now));
    },
    counts() {
      const starts = readStarts();
      const counts = {
        tasks: tasks.counts(),
        groups: groups.map((ledger) => ledger.counts()),
        data: data.counts(),
        schedules: ticks.map((ledger) => ledger.counts()),
        started: starts.size,
        repeated: repeatedStarts(starts),
      };
      const others = [...counts.groups, ...counts.schedules];
      const problems = [
        ...counts.repeated,
        ...counts.data.problems,
        ...others.flatMap((each) => each.problems),
        ...(unexpiredMax > 0 ? [`${unexpiredMax} tasks were kept beyond their retention`] : []),
        ...counts.tasks.lost.map((id) => `task ${id} is lost`),
      ];
      const open = others.reduce((sum, each) => sum + each.open, counts.tasks.open);
      return { ...counts, open, problems };
    },
  };
}
