import type { TaskId } from "../../../src/core/ids.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import type { Cluster } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";
import { statePath } from "../host/program.ts";
import type { TaskBook } from "./task-facts.ts";

/** Checks I53 and I62, and the part of I35 about rank 0, by the files that each command finds. */
export function createCheckpointJudge({ history }: Cluster, tasks: TaskBook) {
  /** The last attempt that ran, and whose owner reported its end without a failed save. */
  const saved = new Map<TaskId, number>();
  /** What the first rank of each try has found. */
  const foundIn = new Map<string, number>();
  /** When a node could not prepare a task for the nth time in a row. */
  const failedAt = new Map<string, number>();

  return {
    unprepared({ id, unprepared }: TaskRecord): string | undefined {
      const last = unprepared?.nodes.at(-1);
      if (last === undefined) return undefined;
      if (
        tasks
          .of(id)
          .runs.some(({ attempt, node }) => attempt === unprepared.attempt && node === last.node)
      )
        return `attempt ${unprepared.attempt} of ${id} has run, and is said to be unprepared (I62)`;
      failedAt.set(`${id} ${last.node} ${last.count}`, last.at);
      const pauseMs = last.at - (failedAt.get(`${id} ${last.node} ${last.count - 1}`) ?? Infinity);
      if (pauseMs < 0 || pauseMs >= 1_000) return undefined;
      return `${last.node} fails to prepare ${id} again after ${pauseMs} ms (I62)`;
    },
    stored({ id, ended, decided: { spec, value } }: TaskRecord): undefined {
      const end = ended[value.n];
      if (!spec.checkpointPaths || value.phase !== "OPEN" || end === undefined) return;
      const hasRun = tasks.of(id).runs.some(({ attempt }) => attempt === value.n);
      if (hasRun && end.kind !== "lost" && !end.reason?.includes("checkpoint was not saved"))
        saved.set(id, Math.max(value.n, saved.get(id) ?? 0));
    },
    started(machine: Machine, { id, environment }: RunRequest): string | undefined {
      if (!("SAVES" in environment) || history.disksLost > 0) return undefined;
      const found = Number(machine.files().contents(id)[statePath] ?? 0);
      if (found < (saved.get(id) ?? 0))
        return `it finds the files of attempt ${found}, not those of ${saved.get(id)} (I53)`;
      const { group, gang } = machine.disk().get("task", id)?.decided.spec.member ?? {};
      if (gang === undefined) return undefined;
      const first = foundIn.get(`${group}/${gang.number}`) ?? found;
      foundIn.set(`${group}/${gang.number}`, first);
      if (found === first) return undefined;
      return `it finds the files of try ${found}, and another rank those of ${first} (I35)`;
    },
  };
}
