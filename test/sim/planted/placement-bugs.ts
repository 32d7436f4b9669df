import type { Bugs } from "./bug.ts";

const file = "src/core/placement/plan.ts";
const keepingNodes = ".slice(0, Math.max(1, lacking))";

/** Flaws that leave machines idle, or let a large task starve. */
export const placementBugs: Bugs = {
  "all-keep-room": {
    what: "every node keeps room for a large task (F98)",
    changes: [
      { file, text: keepingNodes, fault: "" },
      { file, text: "standing.length < lacking", fault: "lacking > 0" },
    ],
  },
  "no-room-kept": {
    what: "no node keeps room for a large task (F99)",
    changes: [{ file, text: keepingNodes, fault: ".slice(0, 0)" }],
  },
  "kept-room-moves": {
    what: "each plan chooses the keeping node anew (F100)",
    changes: [{ file, text: "now < choice.dueAt", fault: "false" }],
  },
};
