import type { Bugs } from "./bug.ts";

const plan = "src/core/placement/plan.ts";

/** Flaws in how gangs, kept room, preemption and the GPU cap work together. */
export const labBugs: Bugs = {
  "gang-room-closed": {
    what: "preemptible tasks do not use the room that is kept for a gang (F116)",
    mode: "lab",
    changes: [
      {
        file: "src/core/placement/kept-room.ts",
        text: "if (kept.canPreempt && mayPreempt(",
        fault: "if (!kept.task.gang && kept.canPreempt && mayPreempt(",
      },
    ],
  },
  "gang-preempts-early": {
    what: "a gang stops preemptible tasks before it has all its places (F117)",
    mode: "lab",
    changes: [
      {
        file: plan,
        text: "wait(draft, task, open);",
        fault: `wait(draft, task, open);
          for (const place of places) if (place.victims.length > 0) start(draft, task, place);`,
      },
    ],
  },
  "gang-keeps-nothing": {
    what: "no node keeps room for a gang (F99)",
    mode: "lab",
    changes: [
      {
        file: plan,
        text: "if (isSized(task)) keepFor",
        fault: "if (isSized(task) && !task.gang) keepFor",
      },
    ],
  },
  "members-capped-alone": {
    what: "the GPU cap checks each member of a gang by itself (F85)",
    mode: "lab",
    changes: [
      { file: plan, text: "count * gpuThousandthsOf", fault: "gpuThousandthsOf" },
      {
        file: "src/engine/dispatch/gpu-cap.ts",
        text: "count * gpuThousandthsOf",
        fault: "gpuThousandthsOf",
      },
    ],
  },
  "restart-frees-cap": {
    what: "the tasks of a daemon that restarts do not count toward the GPU cap (F118)",
    mode: "lab",
    changes: [
      {
        file: "src/engine/dispatch/fair-share.ts",
        text: "Math.min(members.expectedForMs(node),",
        fault: "Math.min(members.isAlive(node) ? Infinity : 0,",
      },
    ],
  },
};
