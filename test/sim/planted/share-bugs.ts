import type { Bugs } from "./bug.ts";

/** Flaws that let one owner's backlog starve another's. */
export const shareBugs: Bugs = {
  "owners-ignored": {
    story: "shared-cluster",
    what: "a free slot goes to the oldest task, whoever owns it (F71)",
    changes: [
      {
        file: "src/engine/dispatch/waiting-tasks.ts",
        text: "createReadyQueues(deps.fairShare.compare)",
        fault: "createReadyQueues()",
      },
    ],
  },
  "busiest-first": {
    machines: 1,
    what: "a free slot goes to the owner who has had the latest one (F71, F72)",
    changes: [
      {
        file: "src/engine/dispatch/fair-share.ts",
        text: "compareShares(current, a, b)",
        fault: "compareShares(current, b, a)",
      },
    ],
  },
  "ties-by-age": {
    story: "shared-slot",
    what: "age decides between owners that run equally many tasks (F72)",
    changes: [
      {
        file: "src/core/placement/fair-share.ts",
        text: "return more || (lastTurn.get(a.owner) ?? 0) - (lastTurn.get(b.owner) ?? 0);",
        fault: "return more;",
      },
    ],
  },
};
