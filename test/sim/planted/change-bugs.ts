import type { Bugs } from "./bug.ts";

/** Flaws that strand tasks although the operator follows the commands' advice. */
export const changeBugs: Bugs = {
  "never-shrunk": {
    story: "drained-away",
    what: "votes move only if three nodes can take them (F42)",
    changes: [
      {
        file: "src/core/placement/target-voters.ts",
        text: "ordered.length >= 3 ? 3 : 1",
        fault: "ordered.length >= 3 ? 3 : 0",
      },
    ],
  },
  "safe-too-early": {
    story: "evacuated-away",
    what: "a node is reported as safe to remove while it still votes (F43)",
    changes: [
      {
        file: "src/engine/evacuation/progress.ts",
        text: "votes: voterSets.length + countUndecided(deps),",
        fault: "votes: countUndecided(deps),",
      },
    ],
  },
};
