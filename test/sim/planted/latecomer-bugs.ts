import type { Bugs } from "./bug.ts";

/** Flaws that show on a temporary node which joins after the faults. */
export const latecomerBugs: Bugs = {
  "unfinished-path-forgotten": {
    what: "a node deletes the failed writer of a path without telling the cluster (F114)",
    mode: "directories",
    changes: [
      {
        file: "src/engine/named/unfinished-paths.ts",
        text: "if (writer === undefined) return;",
        fault: "return;",
      },
    ],
  },
  "untimed-at-any-time": {
    what: "a temporary node claims a task without a timeout late in its wall time (F115)",
    mode: "directories",
    changes: [
      {
        file: "src/core/membership/temporary.ts",
        text: "now <= (untimedUntil ?? 0)",
        fault: "now <= closesAt",
      },
    ],
  },
};
