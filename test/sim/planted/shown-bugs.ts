import type { Bugs } from "./bug.ts";

/** Flaws in what users are shown of a task that has not ended. */
export const shownBugs: Bugs = {
  "running-unstarted": {
    what: "a task is shown as RUNNING as soon as it is claimed",
    changes: [
      {
        file: "src/core/task/state.ts",
        text: '? "CLAIMED" : "RUNNING"',
        fault: '? "RUNNING" : "RUNNING"',
      },
    ],
  },
  "running-elsewhere": {
    what: "a running task is shown on its origin instead of its owner",
    changes: [
      {
        file: "src/core/task/to-view.ts",
        text: "node: nodeOf(value, started, context),",
        fault: "node: nodeOf(value, started && { ...started, node: record.origin }, context),",
      },
    ],
  },
  "claimed-elsewhere": {
    what: "a claimed task is shown on its origin instead of its owner",
    changes: [
      {
        file: "src/core/task/to-view.ts",
        text: "node: nodeOf(value, started, context),",
        fault: "node: nodeOf({ ...value, owner: record.origin }, started, context),",
      },
    ],
  },
  "paused-by-edit": {
    what: "an edited task is shown as PAUSED",
    changes: [
      {
        file: "src/core/task/state.ts",
        text: "if (value.paused ||",
        fault: "if (value.rev > 0 ||",
      },
    ],
  },
};
