import { isShortened } from "../../src/core/record/chain.ts";
import type { TaskRecord } from "../../src/core/record/record.ts";
import { isAlwaysRun } from "../../src/core/schedule/always.ts";
import { permitRule } from "../../src/core/task/permit-rule.ts";
import { damageIfDue, dataWatchOf } from "./data/data-watch.ts";
import type { Machine, MachineWatch } from "./host/machine.ts";
import { savedBy, statePath } from "./host/program.ts";
import { largeBytes } from "./host/sim-transfers.ts";
import { Finding } from "./judge/finding.ts";
import type { Judge } from "./judge/judge.ts";
import { wasPreempted } from "./judge/preemption-rules.ts";
import type { Trace } from "./trace.ts";
import { output } from "./workflows.ts";

/** The kinds of tasks whose starts are counted separately. */
function kindsOf(record: TaskRecord | undefined): readonly string[] {
  if (record === undefined) return [];
  const { spec } = record.decided;
  return [
    ...(spec.member?.pack ? ["pack"] : []),
    ...(spec.owner === "bob" || spec.owner === "cy" ? ["task of another owner"] : []),
    ...(spec.account ? ["task of a person"] : []),
    ...(spec.cwd ? [spec.environment["HERE"] ? "task of --here" : "task with a cwd"] : []),
    ...(isAlwaysRun(spec) ? ["@always run"] : []),
    ...(spec.data ? [`${readerOf(record)} with data`] : []),
  ];
}

function readerOf({ decided: { spec } }: TaskRecord): string {
  if (spec.member) return spec.member.gang ? "gang member" : "array member";
  return spec.schedule ? "scheduled run" : "task";
}

/** The counts to which the preemption of this task adds. */
function preemptionCounts(record: TaskRecord | undefined): readonly string[] {
  if (record === undefined) return [];
  const { spec, value } = record.decided;
  return [
    "preempted",
    ...(record.preemption?.drain ? ["preempted by a drain"] : []),
    ...(spec.member ? ["preempted in a group"] : []),
    ...(permitRule(spec) ? ["preempted in a pool"] : []),
    ...(spec.retry.attempts > 1 ? ["preempted with retries"] : []),
    ...(value.stop ? ["preempted and cancelled"] : []),
  ];
}

/** Tells the judge, and the trace, what happens to a machine that is there by then. */
export function watchOf(
  judge: Judge,
  trace: Trace,
  machine: () => Machine,
  hasLargeFiles: boolean,
): MachineWatch {
  function count(what: string, more: () => string): void {
    trace.count(machine().name, what, more);
  }

  function isLastPreempted(id: string): boolean {
    return judge.tasks.of(id).runs.slice(-1).some(wasPreempted);
  }

  return {
    data: dataWatchOf(judge, trace, machine),
    started(request) {
      count("command starts", () => `${request.id}/${request.attempt}`);
      if (request.sparesDescendants) count("crontab job starts", () => request.id);
      for (const kind of kindsOf(machine().disk().get("task", request.id)))
        count(`${kind} starts`, () => request.id);
      if ("OUTPUT" in request.environment) {
        // Blank lines make no items.
        const padding = hasLargeFiles ? "\n".repeat(largeBytes) : "";
        if (hasLargeFiles) count("large output", () => request.id);
        machine()
          .files()
          .write(request.id, output.path, output.content + padding);
      }
      if (isLastPreempted(request.id)) count("start after a preemption", () => request.id);
      judge.started(machine(), request);
      damageIfDue(judge, trace, machine(), request, "start");
      if ("SAVES" in request.environment) {
        const files = machine().files();
        if (statePath in files.contents(request.id))
          count("start from saved paths", () => request.id);
        files.write(request.id, ...savedBy(request));
      }
      if (judge.tasks.of(request.id).runs.at(-1).isAfterQuorum)
        count("start after a lost quorum", () => request.id);
    },
    ended(request, end) {
      count("command ends", () => {
        const how = end === undefined ? "cut" : `${end.cause} ${end.exitCode ?? end.signal}`;
        return `${request.id}/${request.attempt} ${how}`;
      });
      damageIfDue(judge, trace, machine(), request, "end");
      judge.ended(machine(), request, end);
      if (!isLastPreempted(request.id)) return;
      for (const what of preemptionCounts(machine().disk().get("task", request.id)))
        count(what, () => request.id);
    },
    synced(operations) {
      count("batch synced", () =>
        operations.map(({ kind, table, key }) => `${kind} ${table}/${key}`).join(),
      );
      for (const { table, key, value } of operations) {
        if (table === "task" && value && isShortened(value.chain)) count("short chain", () => key);
      }
      judge.synced(machine(), operations);
    },
    crashed(error) {
      judge.find(new Finding("crash", `${machine().name} crashes: ${String(error)}`, error));
    },
  };
}
