import type { Bugs } from "./bug.ts";

const plan = "src/core/placement/preemption.ts";
const overdue = "src/engine/dispatch/overdue.ts";
const preempter = "src/engine/dispatch/preempter.ts";

/** Flaws that preempt the wrong task, or keep a preemption from ending. */
export const preemptionBugs: Bugs = {
  "preempted-unasked": {
    what: "an ordinary task is preempted (F79)",
    changes: [
      {
        file: "src/engine/dispatch/hosts.ts",
        text: "spec.preemptible === true && ",
        fault: "",
      },
    ],
  },
  "preempted-from-below": {
    what: "a task is preempted for one of lower priority (F79)",
    changes: [{ file: plan, text: " && other.priority <= task.priority", fault: "" }],
  },
  "stopped-before-mark": {
    story: "interrupted-preemption",
    what: "the stop is sent before the mark is stored (F80)",
    changes: [
      {
        file: preempter,
        text: "replica.commit(task, ",
        fault: "state.deps.runs.stop(id, preemption.attempt); replica.commit(task, ",
      },
    ],
  },
  "marked-not-stopped": {
    what: "a marked attempt is never stopped (F81)",
    changes: [{ file: preempter, text: "runs.stop(run.id, run.attempt);", fault: "" }],
  },
  "mark-forgotten": {
    story: "interrupted-preemption",
    what: "an attempt that was marked before a restart is not stopped (F81)",
    changes: [{ file: preempter, text: "signal(state);", fault: "" }],
  },
  "victim-returns-first": {
    story: "preempted-cluster",
    what: "a preemptible task takes the place that was freed, and is preempted again (F82)",
    changes: [
      {
        file: "src/core/placement/fair-share.ts",
        text: "if (ofA === precedence.none && ofB === precedence.none) return",
        fault: "return",
      },
      {
        file: "src/engine/dispatch/fair-share.ts",
        text: "return comparePreemptible(a, b);",
        fault: "return 0;",
      },
    ],
  },
  "overdue-stays": {
    story: "overdue-turns",
    what: "an attempt that has outlived timeout_max keeps its permit (I45)",
    changes: [{ file: preempter, text: "state.stopsForPermits()", fault: "[]" }],
  },
  "overdue-at-once": {
    story: "overdue-turns",
    what: "an attempt makes way for everybody before it has outlived timeout_max (F79)",
    changes: [{ file: overdue, text: "endsAt <= deps.ports.clock.now()", fault: "true" }],
  },
  "overdue-for-own": {
    story: "overdue-turns",
    what: "an overdue attempt is stopped for its owner's preemptible task (F79)",
    changes: [{ file: plan, text: " && !sharesAllowance(task, other)", fault: "" }],
  },
  "overdue-returns-first": {
    story: "overdue-turns",
    what: "an overdue attempt's owner takes back the place that was freed (F82)",
    changes: [{ file: overdue, text: ") begin(record);", fault: ");" }],
  },
  "preemption-uses-retry": {
    story: "interrupted-preemption",
    what: "a preempted attempt counts against the retry policy (I45)",
    changes: [{ file: "src/core/task/preemption.ts", text: "ended - preempted", fault: "ended" }],
  },
};
