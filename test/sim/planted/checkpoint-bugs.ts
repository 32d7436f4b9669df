import type { Bugs } from "./bug.ts";

/** Flaws in saving the paths of `--checkpoint`. */
export const checkpointBugs: Bugs = {
  "ended-before-save": {
    what: "an attempt's outcome is proposed while its files are being saved (F101)",
    mode: "liveness",
    changes: [
      {
        file: "src/engine/dispatch/complete.ts",
        text: "await savePaths(",
        fault: "void savePaths(",
      },
    ],
  },
  "rank-saves-copy": {
    what: "a rank saves the files that it got from rank 0 as its own (F102)",
    story: "saving-gang",
    changes: [
      {
        file: "src/engine/execution/save-paths.ts",
        text: "only: ownUploads(task.working),",
        fault: "",
      },
    ],
  },
};
