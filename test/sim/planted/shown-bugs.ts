import type { Bugs } from "./bug.ts";

/** Flaws in what users are shown of a task that has not ended. */
export const shownBugs: Bugs = {
  "running-unstarted": {
    what: "a task is shown as running as soon as it is claimed",
    changes: [
      {
        file: "src/core/task/state.ts",
        text: '? "CLAIMED" : "RUNNING"',
        fault: '? "RUNNING" : "RUNNING"',
      },
    ],
  },
  "running-elsewhere": {
    what: "a task is shown as running where it was submitted",
    changes: [
      {
        file: "src/core/task/to-view.ts",
        text: "node: nodeOf(value, started, context),",
        fault: "node: nodeOf(value, started && { ...started, node: record.origin }, context),",
      },
    ],
  },
  "claimed-elsewhere": {
    what: "a task is shown as claimed where it was submitted",
    changes: [
      {
        file: "src/core/task/to-view.ts",
        text: "node: nodeOf(value, started, context),",
        fault: "node: nodeOf({ ...value, owner: record.origin }, started, context),",
      },
    ],
  },
  "paused-by-edit": {
    what: "a task that was edited is shown as paused",
    changes: [
      {
        file: "src/core/task/state.ts",
        text: "if (value.paused) return",
        fault: "if (value.rev > 0) return",
      },
    ],
  },
};
