import type { Bugs } from "./bug.ts";

const file = "src/core/placement/plan.ts";
const keepingNodes = "input.now)].slice(0, count)";

/** Flaws that leave machines idle, let a large task starve, or choose the wrong machine. */
export const placementBugs: Bugs = {
  "all-keep-room": {
    what: "every node keeps room for a large task (F98)",
    changes: [
      { file, text: keepingNodes, fault: "input.now)]" },
      { file, text: "chosen.length < count", fault: "true" },
    ],
  },
  "no-room-kept": {
    what: "no node keeps room for a large task (F99)",
    changes: [{ file, text: keepingNodes, fault: "input.now)].slice(0, 0)" }],
  },
  "kept-room-moves": {
    what: "each plan chooses the keeping node anew (F100)",
    changes: [{ file, text: "now < choice.dueAt", fault: "false" }],
  },
  "any-copy-will-do": {
    what: "a task of --here runs in another machine's copy of its directory (F109)",
    mode: "directories",
    changes: [
      {
        file: "src/engine/execution/absent-directories.ts",
        text: "isOtherCopy(bound, options.nodeId, found.localId)",
        fault: "false",
      },
    ],
  },
  "cwd-ignored": {
    what: "a node takes a task although only other nodes have its directory (F109)",
    mode: "directories",
    changes: [
      {
        file: "src/core/placement/local-directory.ts",
        text: "return others.length >= nodesNeeded(spec);",
        fault: "return false;",
      },
    ],
  },
};
